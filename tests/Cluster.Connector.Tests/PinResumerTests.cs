using System.Globalization;
using System.Security.Cryptography;
using Cluster.Connector.Blocks;
using Cluster.Connector.Deletion;
using Cluster.Connector.Healing;
using Cluster.Connector.Resuming;
using Cluster.Connector.Uploads;
using Cluster.Hosting.Stores;
using Cluster.Testing.LocalIpfs;
using Ipld;
using KuboRpc;
using Microsoft.Extensions.Logging.Abstractions;

namespace Cluster.Connector.Tests;

/// <summary>A peer's own Kubo receives a DAG from another Kubo. The first attempt ends when it has a quarter of the blocks.</summary>
public sealed class PinResumerTests : IAsyncLifetime, IResumingKubo, IProgress<KuboPinProgress>
{
    private const int Files = 8;
    private const int LeavesPerFile = 50;

    private static readonly HttpClient Http = new();
    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(2);

    private readonly string _folder = Directory.CreateTempSubdirectory("resumer-").FullName;
    private readonly List<KuboBlock> _blocks = [];
    private readonly List<IDisposable> _parts = [];
    private IpfsDaemon? _source;
    private IpfsDaemon? _daemon;
    private KuboClient _kubo = null!;
    private BlockFolder _files = null!;
    private ResumingKubo _own = null!;
    private PinResumer _resumer = null!;
    private PinKeeper _keeper = null!;
    private Cid _root;
    private KuboPinProgress _progress;
    private bool _peersHaveBlocks = true;
    private Func<Task> _onFetch = static () => Task.CompletedTask;
    private Func<Task> _beforeAnchor = static () => Task.CompletedTask;
    private Action _afterAnchor = static () => { };

    private string ListPath => Path.Combine(_folder, "long-fetches");

    public ValueTask InitializeAsync() => ValueTask.CompletedTask;

    public async ValueTask DisposeAsync()
    {
        _parts.ForEach(static part => part.Dispose());
        foreach (var part in new IAsyncDisposable?[] { _kubo, _daemon, _source }.OfType<IAsyncDisposable>())
            await part.DisposeAsync();
        Directory.Delete(_folder, recursive: true);
    }

    [KuboTheory]
    [InlineData(0)]
    [InlineData(1)]
    public async Task A_pin_arrives_across_restarts_and_no_run_reads_the_blocks_of_the_earlier_ones(int version)
    {
        await InterruptFirstAttemptAsync(version);
        for (var night = 0; night < 2; night++)
        {
            using var evening = new CancellationTokenSource();
            var fetched = 0;
            _onFetch = () => Interlocked.Increment(ref fetched) > 130 ? evening.CancelAsync() : Task.CompletedTask;
            await Assert.ThrowsAnyAsync<OperationCanceledException>(() => PinAsync(evening.Token));
            Assert.Empty(await ListPinsAsync());
            await RestartAsync();
        }

        var missing = _blocks.Count(block => !File.Exists(GetFile(block)));
        var before = await CountReadsAsync();
        _onFetch = static () => Task.CompletedTask;
        await PinAsync();

        // Kubo looks for a block before it fetches it, and it is then read for its row. Some were on their way at the last stop.
        Assert.InRange(missing, 1, 100);
        Assert.InRange(await CountReadsAsync() - before, missing, (2 * missing) + 50);
        await AssertOnlyPinIsWholeAsync();
        Assert.Equal(new(_blocks.Count, _blocks.Sum(static block => block.Data.Length)), _progress);
        Assert.False(File.Exists(ListPath));
    }

    [KuboFact]
    public async Task Blocks_that_a_collection_by_hand_deletes_behind_the_walk_are_fetched_again()
    {
        await InterruptFirstAttemptAsync();
        _beforeAnchor = async () =>
        {
            await CallAsync("repo/gc");
            Assert.DoesNotContain(_blocks, block => File.Exists(GetFile(block)));
        };

        await PinAsync();

        await AssertOnlyPinIsWholeAsync();
    }

    [KuboTheory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task The_anchor_of_an_attempt_that_ends_early_is_temporary_and_is_swept(bool restarts)
    {
        await InterruptFirstAttemptAsync();
        using var ended = new CancellationTokenSource();
        _afterAnchor = ended.Cancel;

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => PinAsync(ended.Token));
        if (restarts)
            await RestartAsync();

        var anchor = Assert.Single(await ListPinsAsync());
        Assert.True(anchor != _root && _keeper.IsTemporary(anchor));
        await Eventually.HoldsAsync(async () =>
        {
            await _keeper.Sweeper.SweepAsync(default);
            return (await ListPinsAsync()).Count == 0;
        });
    }

    [KuboFact]
    public async Task A_damaged_block_fails_the_pin_until_it_is_healed()
    {
        await InterruptFirstAttemptAsync();
        await File.WriteAllTextAsync(GetFile(_blocks[0]), "");
        await File.WriteAllBytesAsync(GetFile(_blocks[1]), new byte[_blocks[1].Data.Length]);
        _peersHaveBlocks = false;

        var error = await Assert.ThrowsAsync<InvalidKuboResponseException>(() => PinAsync());
        Assert.Contains("is damaged; not healed: no reachable peer has a good copy", error.Message);
        Assert.Empty(await ListPinsAsync());

        _peersHaveBlocks = true;
        await PinAsync();
        await AssertOnlyPinIsWholeAsync();
    }

    [KuboFact]
    public async Task A_block_that_nobody_has_fails_the_pin_and_is_found_without_reading_the_others()
    {
        await InterruptFirstAttemptAsync();
        var lost = _blocks[^3];
        (await Http.PostAsync(new Uri(_source!.ApiUri, $"block/rm?arg={lost.Cid}"), null)).EnsureSuccessStatusCode().Dispose();
        _own = new(_kubo, _files, null!, TimeSpan.FromSeconds(1));

        var error = await Assert.ThrowsAsync<KuboTimeoutException>(() => PinAsync());
        Assert.Equal(KuboErrorCause.NoProgress, error.Cause);
        Assert.Empty(await ListPinsAsync());

        var before = await CountReadsAsync();
        using var walk = _resumer.TryBeginWalk(new() { Cid = _root })!;
        Assert.Equal(new BlockDamage(lost.Cid, IsMissing: true), await walk.FindNextAsync(default));
        Assert.Null(await walk.FindNextAsync(default));
        Assert.InRange(await CountReadsAsync() - before, 1, 30);
    }

    [KuboFact]
    public async Task A_DAG_with_another_codec_is_left_to_Kubo()
    {
        await InterruptFirstAttemptAsync(hasOtherCodec: true);
        _beforeAnchor = static () => throw new InvalidOperationException("the pin must be made by a walk of Kubo");

        await PinAsync();

        await AssertOnlyPinIsWholeAsync();
    }

    [KuboFact]
    public async Task A_pin_that_is_not_interrupted_is_left_to_Kubo()
    {
        await InterruptFirstAttemptAsync();
        File.Delete(ListPath);
        await RestartAsync();
        _onFetch = _beforeAnchor = static () => throw new InvalidOperationException("the pin must be made by a walk of Kubo");

        await PinAsync();

        await AssertOnlyPinIsWholeAsync();
        Assert.False(File.Exists(ListPath));
    }

    [Fact]
    public void The_list_keeps_the_newest_roots_and_skips_damaged_lines()
    {
        Cid[] roots = [.. Enumerable.Range(0, LongFetches.MaxRoots + 1).Select(i => Add(1, Multicodec.Raw, BitConverter.GetBytes(i)))];
        File.WriteAllLines(ListPath, ["\0\0", .. roots[..^1].Select(static root => $"{root}"), ""]);

        new LongFetches(ListPath, NullLogger.Instance).Add(roots[^1]);

        Assert.Equal(roots[1..], roots.Where(new LongFetches(ListPath, NullLogger.Instance).Contains));
    }

    void IProgress<KuboPinProgress>.Report(KuboPinProgress value) => _progress = value;

    long? IResumingKubo.GetFileSize(Multihash block) => _own.GetFileSize(block);

    async Task<bool> IResumingKubo.TryFetchAsync(Cid block, CancellationToken cancellationToken)
    {
        await _onFetch();
        return await _own.TryFetchAsync(block, cancellationToken);
    }

    Task<string?> IResumingKubo.HealAsync(Cid block, Cid pin, CancellationToken cancellationToken) =>
        _own.HealAsync(block, pin, cancellationToken);

    async Task IResumingKubo.PutPinnedAsync(KuboBlock node, CancellationToken cancellationToken)
    {
        await _beforeAnchor();
        await _own.PutPinnedAsync(node, cancellationToken);
        _afterAnchor();
    }

    private Cid Add(int version, ulong codec, byte[] data)
    {
        _blocks.Add(new((version == 0 ? CidPrefix.V0 : CidPrefix.V1).Sum(codec, data), data));
        return _blocks[^1].Cid;
    }

    private Cid AddNode(int version, IEnumerable<Cid> children)
    {
        DagPbLink[] links = [.. children.Select(static cid => new DagPbLink(cid, "", 0))];
        return Add(version, Multicodec.DagPb, DagPbNode.Encode(links, Guid.NewGuid().ToByteArray()));
    }

    private async Task InterruptFirstAttemptAsync(int version = 1, bool hasOtherCodec = false)
    {
        Cid[] files = [.. Enumerable.Range(0, Files).Select(_ => AddNode(version, Enumerable.Range(0, LeavesPerFile).Select(AddLeaf)))];
        _root = AddNode(version, [.. files, hasOtherCodec ? Add(1, Multicodec.DagCbor, [0xA0]) : files[0]]);
        _source = await IpfsDaemon.StartAsync(new() { Implementation = IpfsImplementation.Kubo });
        _daemon = await IpfsDaemon.StartAsync(new()
        {
            Implementation = IpfsImplementation.Kubo,
            ConfigureKubo = static json =>
            {
                var store = json["Datastore"]!;
                store["BlockKeyCacheSize"] = 0;
                store["WriteThrough"] = false;
                store["HashOnRead"] = true;
            },
        });
        _files = BlockFolder.TryOpen(Path.Combine(_daemon.Repository, "blocks"))!;
        await using var source = new KuboClient(new KuboOptions { Address = KuboEndpoint.Parse(_source.ApiMultiaddress) });
        List<KuboBlock> early = [.. _blocks.Take(2 * (LeavesPerFile + 1)), _blocks[^1]];
        await source.PutBlocksAsync(early.ToAsyncEnumerable()).CountAsync();
        await StartConnectorAsync();
        foreach (var initial in await ListPinsAsync())
            await _kubo.UnpinAsync(initial);

        using var evening = new CancellationTokenSource();
        var pinning = PinAsync(evening.Token);
        await Eventually.HoldsAsync(() => File.Exists(ListPath) && early.TrueForAll(block => File.Exists(GetFile(block))));
        await evening.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => pinning);
        await RestartAsync();
        await source.PutBlocksAsync(_blocks.ToAsyncEnumerable()).CountAsync();

        Cid AddLeaf(int _) => version == 0 ? AddNode(0, []) : Add(1, Multicodec.Raw, RandomNumberGenerator.GetBytes(100));
    }

    private async Task RestartAsync()
    {
        _parts.ForEach(static part => part.Dispose());
        _parts.Clear();
        await _kubo.DisposeAsync();
        await _daemon!.StopAsync();
        await _daemon.RestartAsync();
        await StartConnectorAsync();
    }

    private async Task StartConnectorAsync()
    {
        var time = TimeProvider.System;
        var logger = NullLogger.Instance;
        _kubo = new(new KuboOptions { Address = KuboEndpoint.Parse(_daemon!.ApiMultiaddress) });
        var table = new BlockTable(Path.Combine(_folder, "table"), time, logger);
        var records = new UploadRecords(Path.Combine(_folder, "uploads"), time, logger);
        var deleter = new Deleter(_kubo, new(_kubo, table), records, new(), time, logger);
        var repository = new KuboBlockRepository(_kubo, new(time), deleter, _files);
        var suspender = new PinSuspender(repository, new HealingJournal(Path.Combine(_folder, "healing"), logger));
        var healer = new ContentHealer(repository, suspender, GetFromPeersAsync);
        _parts.AddRange([healer, suspender, records, table]);
        _own = new(_kubo, _files, healer, Patience);
        _resumer = new(_kubo, this, new(ListPath, logger), records, deleter, time, logger) { MinBlocks = 20 };
        _keeper = new(_kubo, records, deleter, new FakePinset(), time, logger, _resumer);
        await CallAsync($"swarm/connect?arg={_source!.SwarmAddresses[0]}");
    }

    private Task<byte[]?> GetFromPeersAsync(Cid block, Cid pin, CancellationToken cancellationToken) =>
        Task.FromResult(_peersHaveBlocks && pin == _root ? _blocks.Single(each => each.Cid == block).Data.ToArray() : null);

    private Task PinAsync(CancellationToken cancellationToken = default) =>
        _keeper.PinAsync(new() { Cid = _root, IsAllocated = true }, this, cancellationToken).WaitAsync(Patience, CancellationToken.None);

    private string GetFile(KuboBlock block) => _files.GetPath(block.Cid.Multihash);

    private async Task CallAsync(string command)
    {
        using var response = await Http.PostAsync(new Uri(_daemon!.ApiUri, command), null);
        response.EnsureSuccessStatusCode();
    }

    private async Task<List<Cid>> ListPinsAsync() => await _kubo.ListPinsAsync("recursive").Select(static pin => pin.Cid).ToListAsync();

    private async Task<int> CountReadsAsync()
    {
        var lines = (await Http.GetStringAsync(new Uri(_daemon!.ApiUri, "/debug/metrics/prometheus"))).Split('\n');
        var line = lines.Single(static line => line.StartsWith("ipfs_fsrepo_datastore_get_total ", StringComparison.Ordinal));
        return int.Parse(line.Split(' ')[1], CultureInfo.InvariantCulture);
    }

    private async Task AssertOnlyPinIsWholeAsync()
    {
        Assert.Equal([_root], await ListPinsAsync());
        Assert.False(_keeper.IsTemporary(_root));
        await CallAsync("repo/gc");
        Assert.All(_blocks, block => Assert.Equal(block.Data.ToArray(), File.ReadAllBytes(GetFile(block))));
    }
}
