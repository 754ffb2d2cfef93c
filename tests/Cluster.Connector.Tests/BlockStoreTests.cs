using System.Text;
using Cluster.Connector.Blocks;
using Cluster.Connector.BlockStores;
using Cluster.Hosting.Stores;
using Cluster.Testing.LocalIpfs;
using Ipld;
using KuboRpc;
using Microsoft.Extensions.Logging.Abstractions;
using static Cluster.Connector.Tests.Collecting.CollectorFixture;

namespace Cluster.Connector.Tests;

/// <summary>The reads of both implementations of <see cref="IBlockStore"/>, beside one Kubo.</summary>
public sealed class BlockStoreTests(IpfsDaemonFixture ipfs) : IClassFixture<IpfsDaemonFixture>, IAsyncDisposable
{
    private const string Files = "files";
    private const string Api = "api";

    private readonly CountingObserver _requests = new();
    private readonly FakeTimeProvider _time = new();
    private readonly string _folder = Directory.CreateTempSubdirectory("block-store-").FullName;
    private KuboClient? _kubo;

    private KuboClient Kubo => _kubo ??= new(new KuboOptions { Address = KuboEndpoint.Parse(ipfs.Daemon.ApiMultiaddress) }, _requests);

    private BlockFolder Folder => field ??= BlockFolder.TryOpen(Path.Combine(ipfs.Daemon.Repository, "blocks"))!;

    public async ValueTask DisposeAsync()
    {
        if (_kubo is not null)
            await _kubo.DisposeAsync();
        Directory.Delete(_folder, recursive: true);
    }

    [KuboTheory]
    [InlineData(Files)]
    [InlineData(Api)]
    public async Task Whole_blocks_of_any_size_are_read_and_hashed(string kind)
    {
        var store = Open(kind);
        int[] sizes = [0, 1, 4095, 4096, 4097, 700_000, 700_000, .. Enumerable.Repeat(20, 10)];
        var leaves = Array.ConvertAll(sizes, CreateLeaf);
        var node = CreateNode(leaves[1].Cid, leaves[2].Cid, leaves[1].Cid);
        Store([.. leaves, node]);
        KuboBlock[] blocks = [node, Create(Multicodec.Raw, MultihashCode.Identity, "inline"u8), .. leaves, node];
        var cids = Array.ConvertAll(blocks, block => block.Cid);
        var expected = Array.ConvertAll(blocks, block => block.Data.ToArray());

        Assert.Equal(expected, await store.ReadHashedAsync(cids, new(), default));
        Assert.Equal(expected[2..], await ReadAsync(store, cids[2..]));
        foreach (var fromDisk in (bool[])[false, true])
        {
            var hashed = await HashAsync(store, cids, fromDisk);
            Assert.All(hashed, block => Assert.Equal(LocalBlockState.Read, block.State));
            Assert.Equal(expected.Select(data => data.Length), hashed.Select(block => block.Size));
            Assert.Equal(2, hashed[0].Links!.Count);
        }

        Assert.Equal(kind == Files, _requests.Count == 0);
    }

    [KuboTheory]
    [InlineData(Files, "changed", LocalBlockState.Corrupt)]
    [InlineData(Api, "changed", LocalBlockState.Corrupt)]
    [InlineData(Files, "emptied", LocalBlockState.Corrupt)]
    [InlineData(Api, "emptied", LocalBlockState.Corrupt)]
    [InlineData(Files, "deleted", LocalBlockState.Missing)]
    [InlineData(Api, "deleted", LocalBlockState.Missing)]
    [InlineData(Files, "a directory", LocalBlockState.Missing)]
    [InlineData(Api, "a directory", LocalBlockState.Missing)]
    public async Task A_damaged_block_gives_no_hashed_bytes_and_hides_no_other(string kind, string how, LocalBlockState state)
    {
        var store = Open(kind);
        KuboBlock[] blocks = [CreateLeaf(), CreateLeaf(), CreateLeaf()];
        Store(blocks[0], blocks[2]);
        if (how is "changed" or "emptied")
            Store(blocks[1] with { Data = how == "changed" ? blocks[0].Data : default });
        else if (how == "a directory")
            Directory.CreateDirectory(Folder.GetPath(blocks[1].Cid.Multihash));
        var cids = Array.ConvertAll(blocks, block => block.Cid);

        Assert.Null((await store.ReadHashedAsync(cids, new(), default))[1]);
        var read = await ReadAsync(store, cids);
        Assert.Equal(state == LocalBlockState.Missing, read[1] is null);
        Assert.Equal(blocks[2].Data.ToArray(), read[2]);
        foreach (var fromDisk in (bool[])[false, true])
        {
            var hashed = await HashAsync(store, cids, fromDisk);
            Assert.Equal([LocalBlockState.Read, state, LocalBlockState.Read], hashed.Select(block => block.State));
        }
    }

    [KuboTheory]
    [InlineData(Files)]
    [InlineData(Api)]
    public async Task Kubo_decodes_the_links_that_the_peer_cannot(string kind)
    {
        const ulong dagJson = 0x0129;
        var leaf = CreateLeaf();
        var node = Create(dagJson, MultihashCode.Sha2_256, Encoding.ASCII.GetBytes($$"""{"/":"{{leaf.Cid}}"}"""));
        Store(leaf, node);

        var hashed = await HashAsync(Open(kind), [leaf.Cid, node.Cid, leaf.Cid], fromDisk: false);

        Assert.Equal(leaf.Cid, Assert.Single(hashed[1].Links!));
    }

    [KuboTheory]
    [InlineData(Files)]
    [InlineData(Api)]
    public async Task A_check_reads_each_block_once_and_finds_damage_among_many(string kind)
    {
        var leaves = Enumerable.Range(0, 60).Select(_ => CreateLeaf()).ToArray();
        var inner = CreateNode([.. leaves[..40].Select(leaf => leaf.Cid)]);
        var root = CreateNode([inner.Cid, .. leaves[38..].Select(leaf => leaf.Cid)]);
        KuboBlock[] blocks = [.. leaves, inner, root];
        Store(blocks);
        using var table = new BlockTable(_folder, TimeProvider.System, NullLogger.Instance);
        var index = new BlockIndex(Open(kind), table);
        var check = new HashCheck(index) { ReadsDisk = true };

        Assert.Null(await check.FindFirstAsync(root.Cid, direct: false, default));

        Assert.Equal(blocks.Sum(block => block.Data.Length), check.ReadBytes);
        Store(leaves[20] with { Data = leaves[0].Data });
        var damage = await new HashCheck(index).FindFirstAsync(root.Cid, direct: false, default);
        Assert.Equal(new BlockDamage(leaves[20].Cid, IsMissing: false), damage);
    }

    [KuboFact]
    public async Task A_block_in_the_trash_is_not_missing_while_it_may_return()
    {
        var block = CreateLeaf();
        Store(block);
        var trash = new BlockTrash(Folder);
        trash.Create();
        Assert.True(trash.TryMove(block.Cid.Multihash));
        var time = new WatchedTimeProvider();
        var store = new FileBlockStore(Folder, new(Kubo, ""), time, NullLogger.Instance);

        var hashing = store.HashBlockAsync(block.Cid, default);
        await Task.WhenAny(time.Polling.Task, hashing);
        trash.RestoreAll();

        Assert.Equal(LocalBlockState.Read, (await hashing).State);
    }

    [KuboFact]
    public async Task A_block_on_a_denylist_is_hashed_but_not_given_away()
    {
        await using var peer = await StartAsync();
        var denied = CreateLeaf();
        await peer.PutAsync(denied);
        var lists = Path.Combine(peer.Daemon.Repository, "denylists");
        var api = new ApiBlockStore(peer.Client, "");
        var files = new FileBlockStore(peer.Folder, api, TimeProvider.System, NullLogger.Instance) { Denylists = new([lists], _time) };
        Assert.True(files.ReadsCheaply);
        var list = Path.Combine(Directory.CreateDirectory(Path.Combine(lists, "more")).FullName, "test.deny");
        await File.WriteAllTextAsync(list, $"/ipfs/{denied.Cid}\n");
        await peer.Daemon.RestartAsync();
        _time.Advance(TimeSpan.FromSeconds(1));

        foreach (var store in (IBlockStore[])[api, files])
        {
            Assert.Null(Assert.Single(await ReadAsync(store, [denied.Cid])));
            Assert.Null(Assert.Single(await store.ReadHashedAsync([denied.Cid], new(), default)));
            await Assert.ThrowsAsync<KuboResponseException>(() => store.RequireNotBlockedAsync(denied.Cid, "", default));
            Assert.Equal(LocalBlockState.Read, (await store.HashBlockAsync(denied.Cid, default)).State);
        }

        File.Delete(list);
        _time.Advance(TimeSpan.FromSeconds(1));
        Assert.Contains(list, (await files.DescribeAsync(default)).ReadingObstacle);
    }

    [Fact]
    public void Reads_stay_with_Kubo_if_the_places_of_its_denylists_are_unknown() =>
        Assert.NotNull(new Denylists([], _time).FindObstacle());

    private static KuboBlock Create(ulong codec, ulong hash, ReadOnlySpan<byte> data) =>
        new(new CidPrefix(1, hash).Sum(codec, data), data.ToArray());

    private static async Task<byte[]?[]> ReadAsync(IBlockStore store, Cid[] cids)
    {
        var blocks = new SortedList<int, byte[]?>();
        await store.ReadAsync(cids, block => Task.Run(() => Add(block)), default);
        Assert.Equal(cids.Length, blocks.Count);
        return [.. blocks.Values];

        void Add(StoredBlock block) => blocks.Add(block.Index, block.State == LocalBlockState.Read ? block.Data.ToArray() : null);
    }

    private static async Task<List<HashedBlock>> HashAsync(IBlockStore store, Cid[] cids, bool fromDisk)
    {
        List<HashedBlock> blocks = [];
        while (blocks.Count < cids.Length)
            blocks.AddRange(await store.HashBlocksAsync(cids[blocks.Count..], fromDisk, default));
        return blocks;
    }

    private IBlockStore Open(string kind) => kind == Api
        ? new ApiBlockStore(Kubo, "a test")
        : new FileBlockStore(Folder, new(Kubo, ""), TimeProvider.System, NullLogger.Instance) { Denylists = new([_folder], _time) };

    private void Store(params KuboBlock[] blocks)
    {
        foreach (var block in blocks)
        {
            var path = Folder.GetPath(block.Cid.Multihash);
            Directory.CreateDirectory(Path.GetDirectoryName(path)!);
            File.WriteAllBytes(path, block.Data.Span);
        }
    }

    private sealed class CountingObserver : KuboObserver
    {
        private int _count;

        public int Count => _count;

        public override void Posting(string target) => Interlocked.Increment(ref _count);
    }

    /// <summary>The real time, which reports the first short delay.</summary>
    private sealed class WatchedTimeProvider : TimeProvider
    {
        public TaskCompletionSource Polling { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
        {
            if (dueTime < TimeSpan.FromSeconds(1))
                Polling.TrySetResult();
            return base.CreateTimer(callback, state, dueTime, period);
        }
    }
}
