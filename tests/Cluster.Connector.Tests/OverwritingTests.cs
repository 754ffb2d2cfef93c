using System.Security.Cryptography;
using Cluster.Connector.Healing;
using Cluster.Connector.Uploads;
using Cluster.Hosting.Stores;
using Cluster.Testing.LocalIpfs;
using Ipld;
using KuboRpc;
using Microsoft.Extensions.Logging.Abstractions;

namespace Cluster.Connector.Tests;

/// <summary>The ways of healing that leave the pins alone, beside Kubos with different settings.</summary>
public sealed class OverwritingTests : IAsyncLifetime
{
    private readonly string _folder = Directory.CreateTempSubdirectory("overwriting-").FullName;
    private readonly Dictionary<Cid, byte[]> _good = [];
    private readonly LongWayNotice _longWay = new(TimeProvider.System);
    private IpfsDaemon? _daemon;
    private KuboClient _kubo = null!;
    private BlockFolder _blocks = null!;
    private Cid _root;

    public ValueTask InitializeAsync() => ValueTask.CompletedTask;

    public async ValueTask DisposeAsync()
    {
        if (_daemon is not null)
        {
            await _kubo.DisposeAsync();
            await _daemon.DisposeAsync();
        }

        Directory.Delete(_folder, recursive: true);
    }

    [KuboTheory]
    [InlineData(true, 65536, false)]
    [InlineData(true, 0, false)]
    [InlineData(false, 0, false)]
    [InlineData(false, 65536, true)]
    public async Task The_long_way_is_taken_only_if_neither_the_file_nor_a_put_can_replace_a_block(bool isOwn, int cache, bool isLong)
    {
        await StartAsync(cache, writesThrough: !isOwn);
        Cid[] blocks = [.. _good.Keys];
        File.Delete(GetFile(blocks[0]));
        await File.WriteAllTextAsync(GetFile(blocks[1]), "");
        await File.WriteAllTextAsync(GetFile(_root), "rotten");

        Assert.Null(await HealAsync(isOwn));

        foreach (var (cid, data) in _good)
            Assert.Equal(data, await _kubo.ReadLocalBlockAsync(cid));
        Assert.True(await _kubo.IsPinnedAsync(_root));
        Assert.Equal(isLong, _longWay.Describe().StartsWith("has had to heal the long way", StringComparison.Ordinal));
        Assert.Empty(Directory.GetFiles(_blocks.Root, ".healing", SearchOption.AllDirectories));
    }

    [KuboFact]
    public async Task A_file_that_cannot_be_replaced_is_reported_and_costs_no_pin()
    {
        await StartAsync(cache: 0, writesThrough: false);
        await File.WriteAllTextAsync(GetFile(_root), "rotten");
        Directory.CreateDirectory(Path.Join(Path.GetDirectoryName(GetFile(_root)), ".healing"));

        Assert.Contains(".healing", await HealAsync(isOwn: true));

        Assert.True(await _kubo.IsPinnedAsync(_root));
        Assert.Equal(("rotten", ""), (await File.ReadAllTextAsync(GetFile(_root)), _longWay.Describe()));
    }

    [KuboFact]
    public async Task Wrong_bytes_replace_no_file()
    {
        await StartAsync(cache: 0, writesThrough: false);

        await Assert.ThrowsAnyAsync<KuboException>(() => CreateRepository(isOwn: true).OverwriteAsync(new(_root, new byte[1]), default));

        Assert.Equal(_good[_root], await File.ReadAllBytesAsync(GetFile(_root)));
    }

    [Fact]
    public void The_long_way_is_told_while_it_runs_and_for_a_week()
    {
        var time = new FakeTimeProvider();
        var notice = new LongWayNotice(time);
        using (notice.Begin())
        {
            time.Advance(TimeSpan.FromDays(8));
            Assert.StartsWith("is healing the long way", notice.Describe());
        }

        time.Advance(TimeSpan.FromDays(6));
        Assert.Contains("BlockKeyCacheSize", notice.Describe());
        time.Advance(TimeSpan.FromDays(1));
        Assert.Empty(notice.Describe());
    }

    private async Task StartAsync(int cache, bool writesThrough)
    {
        _daemon = await IpfsDaemon.StartAsync(new()
        {
            ConfigureKubo = settings =>
            {
                var store = settings["Datastore"]!;
                store["BlockKeyCacheSize"] = cache;
                store["WriteThrough"] = writesThrough;
                store["HashOnRead"] = !writesThrough;
            },
        });
        _kubo = new(new KuboOptions { Address = KuboEndpoint.Parse(_daemon.ApiMultiaddress) });
        _blocks = BlockFolder.TryOpen(Path.Combine(_daemon.Repository, "blocks"))!;
        var leaf = await PutAsync(Multicodec.Raw, RandomNumberGenerator.GetBytes(100));
        var node = await PutAsync(Multicodec.DagPb, DagPbNode.Encode([new(leaf, "", 0)], null));
        _root = await PutAsync(Multicodec.DagPb, DagPbNode.Encode([new(node, "", 0)], null));
        await _kubo.PinAsync(new KuboPinRequest { Cid = _root });
    }

    private async Task<Cid> PutAsync(ulong codec, byte[] data)
    {
        var cid = CidPrefix.V1.Sum(codec, data);
        await _kubo.PutBlockAsync(new(cid, _good[cid] = data));
        return cid;
    }

    private string GetFile(Cid block) => _blocks.GetPath(block.Multihash);

    private KuboBlockRepository CreateRepository(bool isOwn) => new(
        _kubo,
        new UploadTracker(TimeProvider.System),
        new KeeperFixture(_kubo, Path.Combine(_folder, "uploads")).Deleter,
        isOwn ? _blocks : null);

    private async Task<string?> HealAsync(bool isOwn)
    {
        var repository = CreateRepository(isOwn);
        using var pins = new PinSuspender(repository, new HealingJournal(_folder, NullLogger.Instance));
        using var healer = new ContentHealer(repository, pins, (block, _, _) => Task.FromResult<byte[]?>(_good[block]))
        {
            LongWay = _longWay,
        };
        return await healer.HealAsync(_root, direct: false, default);
    }
}
