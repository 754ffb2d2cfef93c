using System.Runtime.CompilerServices;
using System.Text.Json.Nodes;
using System.Threading.Channels;
using Cluster.Connector.Writing;
using Cluster.Contracts;
using Cluster.IpfsUploads;
using Grpc.Core;
using Ipld;
using KuboRpc;
using Microsoft.Extensions.Logging.Abstractions;
using static Cluster.Connector.Tests.Collecting.CollectorFixture;
using static Cluster.Connector.Tests.Writing.WritingFixture;
using PutBlocksRequest = Cluster.Contracts.V1.PutBlocksRequest;
using PutBlocksResponse = Cluster.Contracts.V1.PutBlocksResponse;

namespace Cluster.Connector.Tests.Writing;

/// <summary>Streamed uploads beside a real Kubo. The theories hold for its files and for its API.</summary>
public sealed class WritingTests
{
    private static readonly HttpClient Http = new();

    [KuboTheory, InlineData(true), InlineData(false)]
    public async Task An_upload_is_stored_pinned_and_counted_whatever_its_blocks(bool writesFiles)
    {
        await using var fixture = await WritingFixture.StartAsync(writesFiles);
        var peer = fixture.Peer;
        var cbor = DagCbor.EncodeIndexedLinks([]);
        KuboBlock[] children =
        [
            .. CreateDag(20, 100_000),
            new(CidPrefix.V1.Sum(Multicodec.DagCbor, cbor), cbor),
            CreateLeaf(BlockFiles.MaxBlockBytes + 1),
            new(new CidPrefix(1, MultihashCode.Sha2_512).Sum(Multicodec.Raw, cbor), cbor),
            CreateLeaf(0),
        ];
        KuboBlock[] blocks = [.. children, CreateNode([.. children.Select(static block => block.Cid)])];
        var before = (long)(await peer.Client.RepoStatAsync()).RepoSize;

        Assert.Equal(blocks.Length, await fixture.UploadAsync(blocks));

        await fixture.AssertStoredAsync(blocks);
        Assert.Empty(fixture.Healings);
        Assert.InRange(peer.Trash.Usage.ReadCorrection(), writesFiles ? 2_000_000 : 0, writesFiles ? 2_010_000 : 0);
        Assert.Single(blocks.Select(block => new FileInfo(peer.Folder.GetPath(block.Cid.Multihash)).UnixFileMode).Distinct());
        await peer.Daemon.StopAsync();
        peer.Trash.Usage.HandToKubo();
        await peer.Daemon.RestartAsync();
        Assert.InRange((long)(await peer.Client.RepoStatAsync()).RepoSize - before, 4_000_000, 4_400_000);
    }

    [KuboTheory, InlineData(true), InlineData(false)]
    public async Task Wrong_bytes_and_malformed_nodes_fail_the_upload_and_change_no_file(bool writesFiles)
    {
        await using var fixture = await WritingFixture.StartAsync(writesFiles);
        var stored = CreateDag(2);
        await fixture.UploadAsync(stored);
        var files = fixture.Peer.Files;
        var junk = "no protobuf"u8.ToArray();

        var forged = await Record.ExceptionAsync(() => fixture.UploadAsync([stored[0] with { Data = junk }, .. stored[1..]]));
        var malformed = await Record.ExceptionAsync(() => fixture.UploadAsync([new(CidPrefix.V1.Sum(Multicodec.DagPb, junk), junk)]));

        Assert.Contains("match", forged?.Message);
        Assert.Contains("protobuf", Assert.IsAssignableFrom<KuboException>(malformed).Message);
        Assert.Equal(files, fixture.Peer.Files);
        await fixture.AssertStoredAsync(stored);
    }

    [KuboFact]
    public async Task An_upload_replaces_damaged_files_without_a_spare_and_tells_the_tracker()
    {
        await using var fixture = await WritingFixture.StartAsync();
        var blocks = CreateDag(3);
        await fixture.UploadAsync(blocks);
        var files = fixture.Peer.Files;

        foreach (var damage in (Action<string>[])[static path => File.WriteAllText(path, "rot"), File.Delete])
        {
            damage(fixture.Peer.Folder.GetPath(blocks[0].Cid.Multihash));
            damage(fixture.Peer.Folder.GetPath(blocks[^1].Cid.Multihash));
            await fixture.UploadAsync(blocks);

            await fixture.AssertStoredAsync(blocks);
            Assert.True(fixture.Healings.TryDequeue(out var request));
            Assert.Equal([blocks[^1].Cid.ToByteString()], request.Roots);
            Assert.Empty(request.Spares);
        }

        Assert.Subset(fixture.Peer.Files, files);
    }

    [KuboFact]
    public async Task No_file_is_touched_until_Kubo_holds_off_its_collection()
    {
        await using var fixture = await WritingFixture.StartAsync();
        var peer = fixture.Peer;

        // The collection waits for a first import, and a second one waits for the collection.
        var first = Channel.CreateUnbounded<KuboBlock>();
        var writer = new RecordingBypass();
        first.Writer.TryWrite(CreateLeaf());
        var holding = peer.Client.ImportAsync(first.Reader.ReadAllAsync(), PinNothing, bypass: writer);
        await writer.Begun.Task;
        var collecting = peer.CallAsync("repo/gc");
        await WaitForGoroutineAsync("GCLock");
        var second = new RecordingBypass();
        var waiting = peer.Client.ImportAsync(CreateDag(1).ToAsyncEnumerable(), PinNothing, bypass: second);
        await WaitForGoroutineAsync("PinLock");

        Assert.False(second.Begun.Task.IsCompleted);
        first.Writer.Complete();
        await Task.WhenAll(holding, collecting, waiting, second.Begun.Task);

        Task WaitForGoroutineAsync(string function) => Eventually.HoldsAsync(async () =>
            (await Http.GetStringAsync(new Uri(peer.Daemon.ApiUri, "/debug/pprof/goroutine?debug=1"))).Contains($").{function}+"));
    }

    [KuboFact]
    public async Task The_writing_stops_when_Kubo_dies()
    {
        await using var fixture = await WritingFixture.StartAsync();
        var first = CreateLeaf();

        await Assert.ThrowsAsync<KuboUnreachableException>(() => fixture.UploadAsync(ProduceAsync(), first.Cid));

        Assert.Empty(Directory.GetFiles(fixture.Files.Incoming));

        // The source never ends, so only the broken request can end the upload.
        async IAsyncEnumerable<KuboBlock> ProduceAsync([EnumeratorCancellation] CancellationToken cancellationToken = default)
        {
            yield return first;
            while (!fixture.Peer.Has(first))
                yield return CreateLeaf();
            await fixture.Peer.Daemon.KillAsync();
            while (!cancellationToken.IsCancellationRequested)
                yield return first;
        }
    }

    [KuboFact]
    public async Task The_permit_ends_with_the_run_of_Kubo()
    {
        var cachedKeys = 0;
        await using var fixture = await WritingFixture.StartAsync(configure: json => json["Datastore"]!["BlockKeyCacheSize"] = cachedKeys);
        Assert.Null(await fixture.Permit.FindObstacleAsync(default));
        var probed = fixture.Peer.Trash.Usage.ReadCorrection();
        Assert.Null(await fixture.Permit.FindObstacleAsync(default));
        Assert.Equal(probed, fixture.Peer.Trash.Usage.ReadCorrection());
        await using var writer = await fixture.Store.OpenWriterAsync(default);

        cachedKeys = 1000;
        await fixture.Peer.Daemon.KillAsync();
        await fixture.Peer.Daemon.RestartAsync();

        Assert.Contains("BlockKeyCacheSize", (await fixture.Store.DescribeAsync(default)).WritingObstacle);
        await Assert.ThrowsAsync<BlockWriteException>(() => writer!.BeginRequestAsync(default));
        var blocks = CreateDag(2);
        await fixture.UploadAsync(blocks);
        await fixture.AssertStoredAsync(blocks);
    }

    [KuboTheory, InlineData("sync"), InlineData("BloomFilterSize"), InlineData("Provide.Strategy"), InlineData(null)]
    public async Task A_setting_of_Kubo_can_leave_the_writing_to_it(string? setting)
    {
        await using var fixture = await WritingFixture.StartAsync(configure: Configure, isPublic: true);
        var providesOnce = KuboTraits.ProvidesOnce(await fixture.Peer.Client.GetAgentAsync());
        var isHarmless = setting is null || (setting == "Provide.Strategy" && providesOnce);

        var obstacle = await fixture.Permit.FindObstacleAsync(default);

        Assert.True(isHarmless ? obstacle is null : obstacle?.Contains(setting!) == true, obstacle);

        void Configure(JsonNode json)
        {
            json["Datastore"]!["Spec"]!["mounts"]![0]!["sync"] = setting != "sync";
            json["Datastore"]!["BloomFilterSize"] = setting == "BloomFilterSize" ? 1024 : 0;
            json["Routing"] = new JsonObject { ["Type"] = "dht" };
            json["Provide"] = new JsonObject { ["Strategy"] = setting == "Provide.Strategy" ? "all" : "pinned" };
        }
    }

    [Fact]
    public async Task New_blocks_are_announced_in_parts_also_after_a_failure()
    {
        var requests = Channel.CreateUnbounded<int>();
        using var announcer = new BlockAnnouncer(AnnounceAsync, NullLogger.Instance);
        var cid = CreateLeaf().Cid;
        announcer.Add([cid, cid]);
        announcer.IsEnabled = true;
        announcer.Add([.. Enumerable.Repeat(cid, BlockAnnouncer.MaxBlocksPerRequest + 1)]);

        await announcer.StartAsync(default);

        Assert.Equal([BlockAnnouncer.MaxBlocksPerRequest, 1], await requests.Reader.ReadAllAsync().Take(2).ToListAsync());

        async Task AnnounceAsync(IEnumerable<Cid> blocks, CancellationToken cancellationToken)
        {
            await requests.Writer.WriteAsync(blocks.Count(), cancellationToken);
            throw new KuboUnreachableException("away");
        }
    }

    [KuboTheory, InlineData(true), InlineData(false)]
    public async Task A_forwarded_stream_is_pinned_only_if_it_is_whole_and_right(bool writesFiles)
    {
        await using var fixture = await WritingFixture.StartAsync(writesFiles);
        await using var connector =
            await ConnectorFixture.StartAsync(KuboEndpoint.Parse(fixture.Peer.Daemon.ApiMultiaddress), blocks: fixture.Store);
        var upload = new ForwardedUpload(connector.Client, TimeProvider.System);
        KuboBlock[] leaves = [.. Enumerable.Range(0, 100).Select(static number => CreateLeaf(number % 10 == 0 ? 300_000 : 3000))];
        KuboBlock[] blocks = [.. leaves, CreateNode([.. leaves.Select(static block => block.Cid)])];
        var pins = await fixture.Peer.Client.ListPinsAsync("recursive").CountAsync();

        await Assert.ThrowsAsync<InvalidDataException>(() => SendAsync(BreakAsync()));
        await fixture.WaitForRequestsAsync("dag/import", 0);
        Assert.Equal(pins, await fixture.Peer.Client.ListPinsAsync("recursive").CountAsync());
        var forged = await Assert.ThrowsAsync<RpcException>(() => SendAsync(ForgeAsync()));
        Assert.Contains("match", forged.Status.Detail);

        Assert.Equal(blocks.Length, await SendAsync(blocks.ToAsyncEnumerable()));
        await fixture.AssertStoredAsync(blocks);

        Task<long> SendAsync(IAsyncEnumerable<KuboBlock> source) => upload.SendAsync(source, () => CreateEnd(blocks[^1].Cid), default);

        async IAsyncEnumerable<KuboBlock> BreakAsync()
        {
            foreach (var block in blocks)
                yield return block;
            await fixture.WaitForRequestsAsync("dag/import", 1);
            throw new InvalidDataException();
        }

        async IAsyncEnumerable<KuboBlock> ForgeAsync()
        {
            yield return blocks[0] with { Data = blocks[1].Data };

            // The writer ends a stream that would never end. Kubo reads a request to its end before it rejects a block.
            while (writesFiles)
            {
                await Task.Yield();
                yield return blocks[0];
            }
        }
    }

    [Theory, InlineData(false, "full"), InlineData(true, "repeat the upload")]
    public async Task A_forwarded_stream_ends_with_its_response_even_if_a_write_never_does(bool isLost, string text)
    {
        var status = new Status(StatusCode.ResourceExhausted, "full", isLost ? new HttpRequestException() : null);
        var upload = new ForwardedUpload(new StuckConnector(status), TimeProvider.System);

        var error = await Assert.ThrowsAsync<RpcException>(() => upload.SendAsync(CreateDag(1).ToAsyncEnumerable(), () => null, default));

        Assert.EndsWith(text, error.Status.Detail);
    }

    [KuboTheory, InlineData(true), InlineData(false), Trait("Category", "Long")]
    public async Task Uploads_stay_whole_beside_both_collectors_Bitswap_and_each_other(bool writesFiles)
    {
        await using var fixture = await WritingFixture.StartAsync(writesFiles);
        await using var source = await WritingFixture.StartAsync(writesFiles);
        var peer = fixture.Peer;
        await peer.CallAsync($"swarm/connect?arg={source.Peer.Daemon.SwarmAddresses[0]}");
        using var ended = new CancellationTokenSource();
        Task[] collectors = [RepeatAsync(() => peer.CallAsync("repo/gc")), RepeatAsync(() => peer.CollectAsync())];
        List<KuboBlock[]> dags = [];
        try
        {
            for (var round = 0; round < 25; round++)
            {
                // Half of the blocks are garbage when the upload finds them.
                var blocks = CreateDag(40);
                var root = blocks[^1].Cid;
                await source.UploadAsync(blocks);
                await peer.PutAsync(blocks[..20]);
                KuboBlock[] other = [.. blocks[..^1].Reverse(), CreateNode([.. blocks[..^1].Select(static block => block.Cid)])];
                var fetching = round % 2 == 0 ? peer.CallAsync($"refs?arg={root}&recursive=true") : Task.CompletedTask;
                await Task.WhenAll(fixture.UploadAsync(blocks), fixture.UploadAsync(other), fetching);
                dags.AddRange(blocks, other);
            }
        }
        finally
        {
            await ended.CancelAsync();
            await Task.WhenAll(collectors);
        }

        await peer.CollectWellAsync();
        foreach (var blocks in dags)
            await fixture.AssertStoredAsync(blocks);
        Assert.Empty(fixture.Healings);

        Task RepeatAsync(Func<Task> step) => Task.Run(async () =>
        {
            while (!ended.IsCancellationRequested)
                await step();
        });
    }

    private static Task<IReadOnlyList<Cid>> PinNothing(Cid anchor, bool isLast, CancellationToken cancellationToken) =>
        Task.FromResult<IReadOnlyList<Cid>>([]);

    /// <summary>Rejects an upload during its first write, which never ends.</summary>
    private sealed class StuckConnector(Status status)
        : Contracts.V1.Connector.ConnectorClient, IClientStreamWriter<PutBlocksRequest>, IAsyncStreamReader<PutBlocksResponse>
    {
        private readonly TaskCompletionSource<bool> _response = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public WriteOptions? WriteOptions { get; set; }

        public PutBlocksResponse Current => throw new InvalidOperationException();

        public override AsyncDuplexStreamingCall<PutBlocksRequest, PutBlocksResponse> PutBlocks(CallOptions options) =>
            new(this, this, Task.FromResult(Metadata.Empty), static () => Status.DefaultSuccess, static () => [], static () => { });

        public Task<bool> MoveNext(CancellationToken cancellationToken) => _response.Task;

        public Task WriteAsync(PutBlocksRequest message)
        {
            _response.SetException(new RpcException(status));
            return new TaskCompletionSource().Task;
        }

        public Task CompleteAsync() => throw new NotSupportedException();
    }

    /// <summary>Takes no block, and records when it may begin.</summary>
    private sealed class RecordingBypass : IImportBypass
    {
        public TaskCompletionSource Begun { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public bool HasStoredMissing => false;

        public IReadOnlyCollection<Cid> Replaced => [];

        public bool Takes(KuboBlock block) => false;

        public Task BeginRequestAsync(CancellationToken cancellationToken) => Task.FromResult(Begun.TrySetResult());

        public ValueTask<bool> TryStoreAsync(KuboBlock block, CancellationToken cancellationToken) => new(false);

        public Task FlushAsync(CancellationToken cancellationToken) => Task.CompletedTask;

        public ValueTask DisposeAsync() => default;
    }
}
