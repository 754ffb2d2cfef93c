using System.Collections.Concurrent;
using System.Security.Cryptography;
using Cluster.Connector.Healing;
using Cluster.Contracts;
using Cluster.Contracts.V1;
using Cluster.Hosting.Batching;
using Cluster.IpfsUploads;
using Cluster.Testing.LocalIpfs;
using Cluster.Testing.Services;
using Google.Protobuf;
using Grpc.Core;
using Ipld;
using KuboRpc;
using Microsoft.Extensions.Logging.Abstractions;
using ConnectorClient = Cluster.Contracts.V1.Connector.ConnectorClient;

namespace Cluster.Connector.Tests;

/// <summary>Uploads in one message beside Kubo, and the requests that they cost.</summary>
public sealed class SmallUploadTests(IpfsDaemonFixture ipfs) : IClassFixture<IpfsDaemonFixture>, IAsyncLifetime
{
    private readonly FakeTimeProvider _timeProvider = new();
    private readonly RecordingObserver _requests = new();
    private readonly DamageCounter _tracker = new();
    private KnownDamage _damage = null!;
    private KuboClient _kubo = null!;
    private ConnectorFixture _connector = null!;

    public async ValueTask InitializeAsync()
    {
        var address = KuboEndpoint.Parse(ipfs.Daemon.ApiMultiaddress);
        _kubo = new KuboClient(new KuboOptions { Address = address }, _requests, _timeProvider);
        _damage = new(_tracker, _timeProvider, NullLogger.Instance, CancellationToken.None);
        _connector = await ConnectorFixture.StartAsync(address, kubo: _kubo, damage: _damage);
    }

    public async ValueTask DisposeAsync() => await _connector.DisposeAsync();

    [KuboFact]
    public async Task New_content_costs_one_lookup_and_one_import_until_the_tracker_has_its_pin()
    {
        var blocks = await CreateFileAsync();
        await _connector.Client.StoreUploadAsync(CreateUpload(blocks));
        Assert.Single(UploadJournalTests.ReadStored(_connector.JournalFolder));
        var size = await TrackAsync(blocks[^1].Cid);

        Assert.Equal(["dag/import", "refs"], _requests.Commands.Order(StringComparer.Ordinal));
        Assert.Empty(UploadJournalTests.ReadStored(_connector.JournalFolder));
        Assert.True(await _kubo.IsPinnedAsync(blocks[^1].Cid));
        Assert.Equal(await _kubo.GetStatedSizeAsync(blocks[^1].Cid, missingOnly: false), size);
    }

    [KuboFact]
    public async Task The_pin_of_an_upload_is_temporary_until_the_tracker_has_it()
    {
        var blocks = await CreateFileAsync();
        await _connector.Client.StoreUploadAsync(CreateUpload(blocks));
        Assert.True(await IsListedAsync(withoutTemporary: false));
        Assert.False(await IsListedAsync(withoutTemporary: true));

        await TrackAsync(blocks[^1].Cid);
        Assert.True(await IsListedAsync(withoutTemporary: true));

        async Task<bool> IsListedAsync(bool withoutTemporary)
        {
            using var listing = _connector.Client.ListPins(new() { Recursive = true, WithoutTemporary = withoutTemporary });
            var pages = await listing.ResponseStream.ReadAllAsync().ToListAsync();
            return pages.SelectMany(page => page.Items).Any(pin => pin.Cid.ToCid() == blocks[^1].Cid);
        }
    }

    [KuboTheory]
    [InlineData("a block is stored")]
    [InlineData("the tracker lists damage")]
    [InlineData("the tracker is down")]
    [InlineData("the tracker is slow")]
    [InlineData("damage has just been found")]
    public async Task An_upload_looks_for_a_pin_of_its_root_if(string situation)
    {
        var blocks = await CreateFileAsync();
        _tracker.Response = situation switch
        {
            "the tracker lists damage" => Task.FromResult(new ScrubResponse { Damaged = 1 }),
            "the tracker is down" => Task.FromException<ScrubResponse>(new RpcException(new Status(StatusCode.Unavailable, "down"))),
            "the tracker is slow" => new TaskCompletionSource<ScrubResponse>().Task,
            _ => _tracker.Response,
        };
        if (situation == "a block is stored")
            await _kubo.PutBlockAsync(blocks[0], default);
        if (situation == "damage has just been found")
            _damage.OnFound();

        await _connector.Client.StoreUploadAsync(CreateUpload(blocks));
        Assert.Contains("pin/ls", _requests.Commands);

        _tracker.Response = Task.FromResult(new ScrubResponse());
        _timeProvider.Advance(KnownDamage.AnswerTtl);
        Assert.True(_damage.IsAbsent());
    }

    [KuboTheory]
    [InlineData("by the connector")]
    [InlineData("by hand, some time ago")]
    [InlineData("by hand, after a takeover")]
    public async Task A_pin_that_was_removed_after_its_upload_is_made_again(string removal)
    {
        var blocks = await CreateFileAsync();
        var root = blocks[^1].Cid;
        await _connector.Client.StoreUploadAsync(CreateUpload(blocks));
        if (removal == "by hand, after a takeover")
            await TrackAsync(root);
        await using var other = new KuboClient(new KuboOptions { Address = KuboEndpoint.Parse(ipfs.Daemon.ApiMultiaddress) });
        await (removal == "by the connector" ? _kubo : other).UnpinAsync(root);
        if (removal == "by hand, some time ago")
            _timeProvider.Advance(TimeSpan.FromSeconds(2));

        await TrackAsync(root);
        Assert.True(await _kubo.IsPinnedAsync(root));
    }

    [KuboTheory]
    [InlineData("wrong hash")]
    [InlineData("not dag-pb")]
    [InlineData("missing block")]
    public async Task A_bad_upload_neither_fails_nor_holds_up_the_others(string fault)
    {
        var file = await CreateFileAsync();
        byte[] noise = [0xFF, .. RandomNumberGenerator.GetBytes(100)];
        KuboBlock[] blocks = fault switch
        {
            "wrong hash" => [file[0] with { Data = noise }, .. file[1..]],
            "not dag-pb" => [new KuboBlock(CidPrefix.V1.Sum(Multicodec.DagPb, noise), noise)],
            _ => file[1..],
        };
        var good = await Task.WhenAll(Enumerable.Range(0, 8).Select(_ => CreateFileAsync()));
        Assert.False(SmallUpload.Parse(CreateUpload(blocks)).CanShareImport);
        Assert.All(good, static other => Assert.True(SmallUpload.Parse(CreateUpload(other)).CanShareImport));

        using var leaving = new CancellationTokenSource();
        var bad = _connector.Client.StoreUploadAsync(CreateUpload(blocks), leaving.Token);
        await Task.WhenAll(good.Select(other => _connector.Client.StoreUploadAsync(CreateUpload(other))));

        // Kubo searches the network for a missing block until the request ends.
        if (fault == "missing block")
            await leaving.CancelAsync();
        var error = await Record.ExceptionAsync(() => bad);
        Assert.True(fault == "missing block" ? error is OperationCanceledException : error is RpcException, error?.ToString());
        Assert.False(await _kubo.IsPinnedAsync(blocks[^1].Cid));
        Assert.Null(_kubo.TakeImportedPin(blocks[^1].Cid));
        foreach (var other in good)
            Assert.True(await _kubo.IsPinnedAsync(other[^1].Cid));
    }

    [KuboFact]
    public async Task One_request_tells_which_of_its_imports_could_not_be_pinned()
    {
        var whole = await CreateFileAsync();
        var partial = await CreateFileAsync();
        var results = await _kubo.ImportAtOnceAsync([CreateImport(partial) with { Blocks = partial[..^1] }, CreateImport(whole)], default);
        Assert.Equal(["dag/import"], _requests.Commands);
        Assert.Equal((true, false), (results[0] is not null, results[1] is not null));
        Assert.Equal((null, 1UL), (_kubo.TakeImportedPin(partial[^1].Cid), _kubo.TakeImportedPin(whole[^1].Cid)));

        static KuboImport CreateImport(KuboBlock[] blocks) => new(blocks, [blocks[^1].Cid]) { StatedSizes = [(blocks[^1].Cid, 1)] };
    }

    [KuboFact]
    public async Task Concurrent_uploads_of_one_file_leave_one_pin()
    {
        var blocks = await CreateFileAsync();
        var before = await _kubo.ListPinsAsync("recursive").CountAsync();
        var uploads = Enumerable.Range(0, 8).Select(_ => CreateUpload(blocks)).ToArray();
        uploads[0].End.Sender = Libp2p.PeerId.Parse(ipfs.Daemon.Id).ToByteString();
        await Task.WhenAll(uploads.Select(upload => _connector.Client.StoreUploadAsync(upload)));
        foreach (var upload in uploads[1..])
            await _connector.Client.AbortUploadAsync(new AbortUploadRequest { UploadId = upload.End.UploadId });

        // No pin of the file goes while one of its uploads is unsettled.
        Assert.Equal(before + uploads.Length, await _kubo.ListPinsAsync("recursive").CountAsync());
        Assert.Empty((await _connector.Client.BeginCheckAsync(new())).Unsettled);
        await _connector.Pins.Sweeper.SweepAsync(default);
        Assert.Equal(before + 1, await _kubo.ListPinsAsync("recursive").CountAsync());
        await _kubo.RepoGcAsync().ToListAsync();
        foreach (var block in blocks)
            Assert.NotNull(await _kubo.ReadLocalBlockAsync(block.Cid, default));
    }

    [KuboTheory]
    [InlineData(SmallUploadLimits.MaxBytes, null, "Calls")]
    [InlineData(SmallUploadLimits.MaxBytes + 1, null, "KeepUpload")]
    [InlineData(4096, StatusCode.Aborted, "Calls KeepUpload")]
    [InlineData(4096, StatusCode.Unavailable, "Calls KeepUpload")]
    public async Task An_upload_is_one_message_unless_it_is_large_or_turned_down(int bytes, StatusCode? refusal, string calls)
    {
        var data = RandomNumberGenerator.GetBytes(bytes);
        KuboBlock[] blocks = [new(CidPrefix.V1.Sum(Multicodec.Raw, data), data)];
        await using var rejecting = await GrpcTestServer.StartAsync(new RejectingConnector(refusal.GetValueOrDefault()));
        var connector = new RecordingConnector(_connector.Client, refusal is null ? null : new ConnectorClient(rejecting.Channel));
        var direct = new KuboClient(new KuboOptions { Address = KuboEndpoint.Parse(ipfs.Daemon.ApiMultiaddress) });
        await using var sender = new LocalIpfsDaemon(direct, connector, TimeProvider.System, NullLogger.Instance);

        Assert.Equal(1, await sender.ImportAsync(blocks.ToAsyncEnumerable(), () => CreateUpload(blocks).End, default));
        Assert.Equal(calls, string.Join(' ', connector.Methods));
        Assert.True(await _kubo.IsPinnedAsync(blocks[0].Cid));
        Assert.Equal(data, await _kubo.ReadLocalBlockAsync(blocks[0].Cid, default));
    }

    [KuboTheory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task An_upload_heals_a_corrupt_block_whichever_pin_it_has(bool hashesOnRead)
    {
        await using var daemon = await IpfsDaemon.StartAsync(new()
        {
            Implementation = ipfs.Daemon.Implementation,
            ConfigureKubo = json => json["Datastore"]!["HashOnRead"] = hashesOnRead,
        });
        var address = KuboEndpoint.Parse(daemon.ApiMultiaddress);
        await using var connector = await ConnectorFixture.StartAsync(address, heals: true);
        var kubo = new KuboClient(new KuboOptions { Address = address });
        await using var sender = new LocalIpfsDaemon(kubo, connector.Client, TimeProvider.System, NullLogger.Instance);

        // The third block is the root. A pin of the second stands for an older version that shares it.
        foreach (var (pinned, corrupt) in ((int?, int)[])[(null, 1), (null, 2), (1, 1), (2, 1), (2, 2)])
        {
            await HealAsync(pinned, corrupt, (blocks, upload) => sender.ImportAsync(blocks.ToAsyncEnumerable(), () => upload.End, default));
            await HealAsync(pinned, corrupt, async (blocks, upload) =>
            {
                using var call = connector.Client.PutBlocks();
                await call.RequestStream.WriteAsync(upload);
                await call.RequestStream.CompleteAsync();
                Assert.Equal(blocks.Length, (await call.ResponseStream.ReadAllAsync().ToListAsync()).Sum(static each => each.Written));
            });
        }

        async Task HealAsync(int? pinned, int corrupt, Func<KuboBlock[], PutBlocksRequest, Task> send)
        {
            var blocks = await CreateFileAsync();

            // Unless the whole file is pinned, its first block is new.
            foreach (var block in pinned == 2 ? blocks : blocks[1..])
                await kubo.PutBlockAsync(block, default);
            if (pinned is { } index)
                await kubo.PinAsync(new KuboPinRequest { Cid = blocks[index].Cid }, null, default);
            await CorruptAsync(daemon, blocks[corrupt]);

            await send(blocks, CreateUpload(blocks));

            Assert.True(await kubo.IsPinnedAsync(blocks[2].Cid) && await kubo.IsPinnedAsync(blocks[pinned ?? 2].Cid));
            Assert.Equal(blocks[corrupt].Data.ToArray(), await kubo.ReadLocalBlockAsync(blocks[corrupt].Cid, default));
        }
    }

    [KuboTheory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task An_upload_that_names_no_root_heals_a_corrupt_block_on_either_route(bool isDirect)
    {
        var address = KuboEndpoint.Parse(ipfs.Daemon.ApiMultiaddress);
        await using var connector = await ConnectorFixture.StartAsync(address, heals: true);
        var blocks = await CreateFileAsync();
        await _kubo.PutBlockAsync(blocks[1], default);
        await CorruptAsync(ipfs.Daemon, blocks[1]);

        if (isDirect)
        {
            var kubo = new KuboClient(new KuboOptions { Address = address });
            await using var sender = new LocalIpfsDaemon(kubo, connector.Client, TimeProvider.System, NullLogger.Instance);
            await sender.ImportAsync(blocks.ToAsyncEnumerable(), static () => null, default);
        }
        else
        {
            using var call = connector.Client.PutBlocks();
            await call.RequestStream.WriteAsync(new(CreateUpload(blocks)) { End = null });
            await call.RequestStream.CompleteAsync();
            await call.ResponseStream.ReadAllAsync().ToListAsync();
        }

        Assert.Equal(blocks[1].Data.ToArray(), await _kubo.ReadLocalBlockAsync(blocks[1].Cid, default));
    }

    [KuboFact]
    public async Task A_direct_stream_costs_one_import_after_the_IPFS_daemon_was_probed()
    {
        var requests = new RecordingObserver();
        var data = RandomNumberGenerator.GetBytes(SmallUploadLimits.MaxBytes + 1);
        KuboBlock[] blocks = [new(CidPrefix.V1.Sum(Multicodec.Raw, data), data)];
        var direct = new KuboClient(new KuboOptions { Address = KuboEndpoint.Parse(ipfs.Daemon.ApiMultiaddress) }, requests);
        await using var sender = new LocalIpfsDaemon(direct, _connector.Client, TimeProvider.System, NullLogger.Instance);
        Assert.True(await direct.CanImportAsync());
        requests.Commands.Clear();

        await sender.ImportAsync(blocks.ToAsyncEnumerable(), () => CreateUpload(blocks).End, default);
        Assert.Single(requests.Commands, "dag/import");
    }

    [Theory]
    [InlineData(0, 1)]
    [InlineData(SmallUploadLimits.MaxBlocks + 1, 1)]
    [InlineData(1, SmallUploadLimits.MaxBytes + 1)]
    public void An_upload_beyond_the_limits_is_rejected(int count, int bytes)
    {
        var block = new Block { Cid = CidPrefix.V1.Sum(Multicodec.Raw, []).ToByteString(), Data = ByteString.CopyFrom(new byte[bytes]) };
        var request = new PutBlocksRequest { Blocks = { Enumerable.Repeat(block, count) } };
        Assert.Equal(StatusCode.InvalidArgument, Assert.Throws<RpcException>(() => SmallUpload.Parse(request)).StatusCode);
    }

    /// <summary>Returns the blocks of a new file with two leaves. The root is the last one.</summary>
    private static async Task<KuboBlock[]> CreateFileAsync()
    {
        var sink = new CollectingSink();
        var importer = new Importer(new ImportOptions { Chunker = "size-2048" }, sink, sink);
        ImportPart[] parts = [new("/file", ImportPartKind.File, new MemoryStream(RandomNumberGenerator.GetBytes(4096)), null)];
        await importer.RunAsync(parts.ToAsyncEnumerable(), default);
        var root = sink.Blocks.First(block => block.Cid == importer.Roots[0]);
        return [.. sink.Blocks.Take(2), root];
    }

    private static Task CorruptAsync(IpfsDaemon daemon, KuboBlock block)
    {
        var files = Directory.GetFiles(Path.Combine(daemon.Repository, "blocks"), "*.data", SearchOption.AllDirectories);
        return File.WriteAllTextAsync(files.Single(file => block.Data.Span.SequenceEqual(File.ReadAllBytes(file))), "rotten");
    }

    private static PutBlocksRequest CreateUpload(KuboBlock[] blocks) => new()
    {
        Blocks =
        {
            blocks.Select(static block => new Block { Cid = block.Cid.ToByteString(), Data = ByteString.CopyFrom(block.Data.Span) }),
        },
        End = new UploadEnd
        {
            UploadId = ByteString.CopyFrom(Guid.NewGuid().ToByteArray()),
            Roots = { blocks[^1].Cid.ToByteString() },
            Pinning = UploadPinning.Roots,
        },
    };

    /// <summary>Pins as the tracker does, and returns the size that it would record.</summary>
    private async Task<ulong> TrackAsync(Cid root)
    {
        using var call = _connector.Client.Calls();
        var pin = new ConnectorPinRequest { Cid = root.ToByteString(), MaxDepth = -1, Allocated = true };
        await call.RequestStream.WriteAsync(new ConnectorCallBatch { Calls = { new ConnectorCall { Id = 1, Pin = pin } } });
        ulong size = 0;
        await foreach (var result in call.ResponseStream.ReadAllAsync().SelectMany(static batch => batch.Results))
        {
            Assert.Null(result.Error);
            if (result.Done is not null)
                break;
            size = result.Progress.Bytes;
        }

        return size;
    }

    /// <summary>Records the commands that concern content, which leaves out the health checks.</summary>
    private sealed class RecordingObserver : KuboObserver
    {
        public ConcurrentQueue<string> Commands { get; } = new();

        public override void Posting(string target)
        {
            if (target.Split('?') is [var command, _])
                Commands.Enqueue(command);
        }
    }

    /// <summary>Records the calls of an upload and passes them on. Those with a whole upload go to a second client, if any.</summary>
    private sealed class RecordingConnector(ConnectorClient next, ConnectorClient? rejecting) : ConnectorClient
    {
        public List<string> Methods { get; } = [];

        public override AsyncDuplexStreamingCall<ConnectorCallBatch, ConnectorCallResultBatch> Calls(CallOptions options)
        {
            Methods.Add("Calls");
            return (rejecting ?? next).Calls(options);
        }

        public override AsyncDuplexStreamingCall<KeepUploadRequest, KeepUploadResponse> KeepUpload(CallOptions options)
        {
            Methods.Add("KeepUpload");
            return next.KeepUpload(options);
        }
    }

    private sealed class DamageCounter : ScrubService.ScrubServiceClient
    {
        public Task<ScrubResponse> Response { get; set; } = Task.FromResult(new ScrubResponse());

        public override AsyncUnaryCall<ScrubResponse> ScrubAsync(ScrubRequest request, CallOptions options) =>
            new(Response, Task.FromResult(Metadata.Empty), static () => Status.DefaultSuccess, static () => [], static () => { });
    }

    private sealed class RejectingConnector(StatusCode code) : Contracts.V1.Connector.ConnectorBase
    {
        public override Task Calls(
            IAsyncStreamReader<ConnectorCallBatch> requestStream, IServerStreamWriter<ConnectorCallResultBatch> responseStream,
            ServerCallContext context) => BatchServer.ServeAsync(
            BatchAdapters.Connector, requestStream, responseStream, (_, _, _) => throw new RpcException(new Status(code, "not now")),
            maxPendingCalls: 1, CancellationToken.None, context.CancellationToken);
    }

    private sealed class CollectingSink : IBlockSink, IImportOutput
    {
        public List<KuboBlock> Blocks { get; } = [];

        public ValueTask WriteAsync(IpldBlock block, CancellationToken cancellationToken)
        {
            Blocks.Add(new KuboBlock(block.Cid, block.Data.ToArray()));
            return ValueTask.CompletedTask;
        }

        public ValueTask WriteAsync(ImportOutput output, CancellationToken cancellationToken) => ValueTask.CompletedTask;
    }
}
