using System.Diagnostics.Metrics;
using System.Text;
using Cluster.Connector.BlockStores;
using Cluster.Connector.Healing;
using Cluster.Connector.Reading;
using Cluster.Connector.Space;
using Cluster.Contracts;
using Cluster.Contracts.V1;
using Cluster.Testing.FakeIpfs;
using Cluster.Testing.LocalIpfs;
using Google.Protobuf;
using Ipld;
using KuboRpc;
using Microsoft.Extensions.Logging.Abstractions;

namespace Cluster.Connector.Tests;

/// <summary>Tests of what a holder does for the block reader of another peer.</summary>
public sealed class StoredBlockTests
{
    private static readonly KuboBlock[] Leaves = [.. Enumerable.Range(0, 100).Select(number => Encoding.ASCII.GetBytes($"leaf {number}"))
        .Select(data => new KuboBlock(CidPrefix.V1.Sum(Multicodec.Raw, data), data))];

    [KuboFact]
    public async Task Many_small_blocks_take_one_export_and_a_gap_loses_none_of_the_others()
    {
        await using var daemon = await IpfsDaemon.StartAsync();
        var requests = new CountingObserver();
        await using var kubo = new KuboClient(new KuboOptions { Address = KuboEndpoint.Parse(daemon.ApiMultiaddress) }, requests);
        KuboBlock[] stored = [.. Leaves[1..], LinkDirectory.Create([Leaves[0].Cid]), Leaves[7]];
        await kubo.PutBlocksAsync(stored.SkipLast(1).ToAsyncEnumerable()).CountAsync();

        Assert.Equal(stored.Select(Format), await ReadAsync(kubo, stored));
        Assert.Equal(2, requests.BlockReads);
        var withGap = await ReadAsync(kubo, [.. stored[..40], Leaves[0], .. stored[40..]]);
        Assert.Equal([.. stored[..40].Select(Format), "lacks it", .. stored[40..].Select(Format)], withGap);
    }

    [KuboFact]
    public async Task A_large_directory_takes_few_requests_and_a_corrupt_entry_fails_it()
    {
        await using var daemon = await IpfsDaemon.StartAsync();
        var requests = new CountingObserver();
        await using var kubo = new KuboClient(new KuboOptions { Address = KuboEndpoint.Parse(daemon.ApiMultiaddress) }, requests);
        var shard = new UnixFsNode { Type = UnixFsType.HamtShard };
        int[] sizes = [.. Enumerable.Range(1, 100).Select(number => number == 50 ? 100_000 : number)];
        var files = Array.ConvertAll(sizes, size => CreateNode(new() { Type = UnixFsType.File, Data = new byte[size] }));
        var tables = files.Zip(sizes, (file, size) => CreateNode(shard, new DagPbLink(file.Cid, $"00{size}", 0))).ToList();
        await kubo.PutBlocksAsync(files.Concat(tables).ToAsyncEnumerable()).CountAsync();
        var root = new FileNode(shard, [.. tables.Select((table, slot) => new DagPbLink(table.Cid, $"{slot:X2}", 0))]);
        using var unused = PortReservation.Take();
        using var consensus = Grpc.Net.Client.GrpcChannel.ForAddress($"http://127.0.0.1:{unused.First}");
        var source = new HashedBlockSource(
            kubo,
            new ApiBlockStore(kubo, "a test"),
            new(consensus.CreateCallInvoker(), TimeProvider.System),
            new(4, TimeProvider.System),
            NullLogger.Instance);

        var listed = await ListAsync();

        Assert.Equal(sizes.ToDictionary(size => $"{size}", size => (ulong)size), listed);
        Assert.InRange(requests.BlockReads, 1, 5);
        var name = $"{Base32.EncodeUpper(files[7].Cid.Multihash.Bytes)}.data";
        await File.WriteAllBytesAsync(Directory.GetFiles(daemon.Repository, name, SearchOption.AllDirectories)[0], files[8].Data);
        await Assert.ThrowsAsync<IOException>(ListAsync);

        Task<Dictionary<string, ulong>> ListAsync() =>
            new DirectoryLister(new(), (cids, token) => source.ReadManyAsync(tables[0].Cid, cids, token)).ListAsync(root, default)
                .Where(entry => !entry.Cid.IsEmpty).ToDictionaryAsync(entry => entry.Name, entry => entry.Size).AsTask();
    }

    [KuboFact]
    public async Task A_path_ends_before_a_block_that_is_absent_or_on_the_denylist()
    {
        await using var daemon = await IpfsDaemon.StartAsync();
        await using var kubo = new KuboClient(new KuboOptions { Address = KuboEndpoint.Parse(daemon.ApiMultiaddress) });
        var open = LinkDirectory.Create([Leaves[0].Cid]);
        var denied = LinkDirectory.Create([Leaves[1].Cid]);
        var root = LinkDirectory.Create([open.Cid, denied.Cid, Leaves[2].Cid]);
        await kubo.PutBlocksAsync(new[] { Leaves[0], Leaves[1], open, denied, root }.ToAsyncEnumerable()).CountAsync();
        var lists = Directory.CreateDirectory(Path.Combine(daemon.Repository, "denylists")).FullName;
        await File.WriteAllTextAsync(Path.Combine(lists, "test.deny"), $"/ipfs/{denied.Cid}\n");
        await daemon.RestartAsync();
        var request = new ReadPathsRequest { Start = root.Cid.ToByteString() };
        foreach (var path in (string[])["001/000", "002", "absent", "000/000/below"])
            request.Paths.Add(new ReadPathsRequest.Types.Path { Names = { path.Split('/').Select(ByteString.CopyFromUtf8) } });

        var response = await new PathReader(new ApiBlockStore(kubo, "a test"), NullLogger.Instance).ReadAsync(request, default);

        Assert.Equal([root.Cid, open.Cid, Leaves[0].Cid], response.Blocks.Select(block => block.Cid.ToCid()));
    }

    [Fact]
    public async Task A_block_is_not_missing_because_Kubo_has_run_out_of_files()
    {
        await using var daemon = new FakeIpfsDaemon(_ => Step.Answer(500, """{"Message":"open a.data: too many open files"}"""));
        await using var kubo = new KuboClient(new KuboOptions { Address = KuboEndpoint.Tcp("127.0.0.1", daemon.Port) });

        await Assert.ThrowsAsync<KuboResponseException>(() => ReadAsync(kubo, Leaves[..1]));
    }

    [Fact]
    public async Task A_block_that_a_lower_cluster_withholds_for_its_hash_is_damage()
    {
        const string body = """{"Message":"block in storage has different hash than requested"}""";
        const string head = "HTTP/1.1 500 Error\r\nServer: ipfs-cluster/ipfsproxy\r\nContent-Type: application/json";
        await using var daemon = new FakeIpfsDaemon(request => request.Command.StartsWith("pin/ls?stream", StringComparison.Ordinal)
            ? Step.Answer(500, """{"Message":"it is not pinned"}""")
            : [Step.Text($"{head}\r\nContent-Length: {body.Length}\r\n\r\n{body}")]);
        await using var kubo = new KuboClient(new KuboOptions { Address = KuboEndpoint.Tcp("127.0.0.1", daemon.Port) });
        Assert.True(await kubo.IsClusterProxyAsync(default));
        var repository = CreateRepository(kubo);
        var folder = Directory.CreateTempSubdirectory("healing-");
        try
        {
            using var meter = new Meter("stored block tests");
            using var pins = new PinSuspender(repository, new HealingJournal(folder.FullName, NullLogger.Instance));
            var verifier = KeeperFixture.CreateVerifier(kubo, repository, pins, meter);

            Assert.NotEmpty((await verifier.VerifyAsync(Leaves[0].Cid, direct: false, throttled: false, default)).Damage);
            Assert.Equal("lacks it", Assert.Single(await ReadAsync(kubo, Leaves[..1], expected: true)));
        }
        finally
        {
            folder.Delete(recursive: true);
        }
    }

    private static KuboBlock CreateNode(UnixFsNode fields, params DagPbLink[] links)
    {
        var data = DagPbNode.Encode(links, fields.Encode());
        return new(CidPrefix.V1.Sum(Multicodec.DagPb, data), data);
    }

    private static string Format(KuboBlock block) => Convert.ToHexString(block.Data.Span);

    private static KuboBlockRepository CreateRepository(KuboClient kubo) =>
        new(kubo, new(TimeProvider.System), new KeeperFixture(kubo, "no uploads").Deleter);

    private static async Task<string[]> ReadAsync(KuboClient kubo, KuboBlock[] blocks, bool expected = false)
    {
        var store = new StoreInspector(kubo, new(kubo, TimeProvider.System, NullLogger.Instance), TimeProvider.System);
        var request = new StoredBlocksRequest { Bulk = true, Expected = expected };
        request.Cids.Add(blocks.Select(block => block.Cid.ToByteString()));
        var results = new SortedList<int, string>();
        var blockStore = new ApiBlockStore(kubo, "a test");
        await new StoredBlockReader(kubo, blockStore, CreateRepository(kubo), store).ReadAsync(request, AddAsync, default);
        return [.. results.Values];

        Task AddAsync(StoredBlocks message)
        {
            foreach (var block in message.Blocks)
                results.Add(block.Index, block.Reason + Convert.ToHexString(block.Data.Span));
            return Task.CompletedTask;
        }
    }

    private sealed class CountingObserver : KuboObserver
    {
        private int _blockReads;

        public int BlockReads => _blockReads;

        public override void Posting(string target) => Interlocked.Add(ref _blockReads, target.StartsWith("block/get") ? 1 : 0);
    }
}
