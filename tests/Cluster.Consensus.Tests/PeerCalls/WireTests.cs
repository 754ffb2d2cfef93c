using System.Buffers.Binary;
using System.Text;
using Cluster.Consensus.Copies;
using Cluster.Consensus.Figures;
using Cluster.Consensus.Folders;
using Cluster.Consensus.Handover;
using Cluster.Consensus.PeerCalls;
using Cluster.Consensus.Placement;
using Cluster.Consensus.Reach;
using Cluster.Consensus.Serving;
using Cluster.Consensus.Space;
using Cluster.Consensus.Tests.PeerRpc;
using Cluster.Consensus.Undo;
using Cluster.Consensus.Users;
using Google.Protobuf;
using Grpc.Core;
using Libp2p;
using Microsoft.Extensions.DependencyInjection;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.Tests.PeerCalls;

/// <summary>The bytes of the protocols, which released versions send and expect. They must never change.</summary>
public sealed class WireTests(WireTests.Server server) : IClassFixture<WireTests.Server>
{
    private const string Cid = "0155000401000000";
    private const string UnlistedCopy = "31 0a2f 122d'its pinset does not have the CID on all peers'";

    /// <summary>Each message is in hexadecimal with its length prefix. Text between quotes stands for its bytes.</summary>
    private static readonly Dictionary<string, (string Request, string Accepted, string Untrusted)> Exchanges = new()
    {
        ["copies"] = ($"0e 0a0c 0a08{Cid} 1001", "0a 0a020801 1204'ipfs'", "1f 0a1d 121b'it does not trust this peer'"),
        ["share-copies"] = ($"0a 0a08{Cid}", UnlistedCopy, UnlistedCopy),
        ["census"] = ($"0a 0a08{Cid}", "0a 0a08 0801 1a04'ipfs' 02 1801", "2b 0a27 0804 1223'it does not trust the counting peer' 1801"),
        ["coordinator"] = ("00", "01 03", "01 ff"),
        ["scrub"] = ("02 1001", "02 0807", "26 3a24'it does not trust the contacted peer'"),
        ["block"] = ($"14 0a08{Cid} 1208{Cid}", "06 0a04'data'", "00"),
        ["counts"] = ("00", "08 0a020805 12020807", "00"),
        ["allow-gc"] = ("00", "02 0801", "26 1224'it does not trust the contacted peer'"),
        ["gc-turn"] = ("00", "00", "00"),
        ["key-uses"] = ("05 0a03'ann'", "00", "02 1001"),
        ["exchange"] = ("0b 0a0400000000 1203'ann'", "08 0801 120400000000", "02 1801"),
        ["handover-turn"] = ("00", "00", "00"),
        ["holds"] = ($"0a 1208{Cid}", "02 0801", "1f 0804 121b'it does not trust this peer'"),
        ["exposure"] = ($"0c 0a08{Cid} 1001", "08 1a06 0a04'ipfs'", "26 0a24'it does not trust the contacted peer'"),
        ["purge"] = ($"0a 0a08{Cid}", "02 0801", "26 1224'it does not trust the contacted peer'"),
    };

    public static TheoryData<string> Protocols => [.. Exchanges.Keys];

    [Theory]
    [MemberData(nameof(Protocols))]
    public async Task A_trusted_peer_gets_the_response_and_another_one_the_refusal(string name)
    {
        var (request, accepted, untrusted) = Exchanges[name];
        Assert.Equal(Parse(accepted), await server.ExchangeAsync(server.Trusted, name, Parse(request)));
        Assert.Equal(Parse(untrusted), await server.ExchangeAsync(server.Untrusted, name, Parse(request)));
    }

    [Fact]
    public void The_calls_about_folders_keep_their_bytes()
    {
        var turns = FolderRecorder.TurnMethod;
        var commits = FolderRecorder.Method;
        var turn = new V1.FolderCall { Owner = "o", Name = "n", Author = "a", Turn = new() { Id = "i", Seconds = 5 } };
        var commit = new V1.FolderCall { Commit = new() { Root = ByteString.CopyFrom(Parse(Cid)), Parents = { "p" }, Unpin = true } };
        Assert.Equal(("/cluster-micro/folder-turns/1.0.0", "/cluster-micro/folders/1.0.0"), (turns.Protocol, commits.Protocol));
        Assert.Equal(Parse("0a01'o' 1201'n' 1a01'a' 2a05 0a01'i' 1005"), turns.Request.Encode(turn));
        Assert.Equal(Parse($"320f 2a01'p' 3208{Cid} 4801"), commits.Request.Encode(commit));
        Assert.Equal(Parse("0801 2001 3002"), commits.Response.Encode(new() { Declined = true, Again = true, DroppedCount = 2 }));
    }

    [Fact]
    public async Task The_counts_have_the_access_of_the_gateway_on_request() =>
        Assert.Equal(Parse("0b 0a020805 12020807 a00101"), await server.ExchangeAsync(server.Trusted, "counts", Parse("02 0801")));

    [Fact]
    public async Task A_witness_names_no_peer_that_it_does_not_reach()
    {
        var request = Parse("08 0a06 0004'peer'");
        Assert.Equal(Parse("00"), await server.ExchangeAsync(server.Trusted, "witness", request));
        await Assert.ThrowsAnyAsync<IOException>(() => server.ExchangeAsync(server.Untrusted, "witness", request));
        Assert.Equal(request[1..], WitnessHandler.Method.Response.Encode(new() { Peers = { ByteString.CopyFrom(request[3..]) } }));
    }

    [Fact]
    public async Task Only_a_trusted_peer_gets_files_or_a_tunnel()
    {
        var read = Parse($"0c 120a 0a08{Cid}");
        Assert.Equal(Parse("08 0a06 0a04'data'"), await server.ExchangeAsync(server.Trusted, "files", read));
        await Assert.ThrowsAnyAsync<IOException>(() => server.ExchangeAsync(server.Untrusted, "files", read));
        Assert.Equal(Parse("08 0a06 0a04'data'"), await server.ExchangeAsync(server.Trusted, "listing", read));
        await Assert.ThrowsAnyAsync<IOException>(() => server.ExchangeAsync(server.Untrusted, "listing", read));
        Assert.Equal(Parse("1b'it does not trust this peer'"), await server.ExchangeAsync(server.Untrusted, "content", []));
    }

    [Fact]
    public async Task Only_a_peer_whose_copies_count_gets_the_hashed_bytes()
    {
        Assert.Equal(Parse("02 0807"), await server.ExchangeAsync(server.Trusted, "hashing", Parse("00")));
        await Assert.ThrowsAnyAsync<IOException>(() => server.ExchangeAsync(server.Untrusted, "hashing", Parse("00")));
    }

    [Fact]
    public async Task Only_a_trusted_peer_gets_the_blocks_of_a_path()
    {
        var read = Parse($"0f 0a08{Cid} 1203 0a01'a'");
        Assert.Equal(Parse("08 0a06 1204'data'"), await server.ExchangeAsync(server.Trusted, "paths", read));
        await Assert.ThrowsAnyAsync<IOException>(() => server.ExchangeAsync(server.Untrusted, "paths", read));
    }

    [Fact]
    public async Task Only_a_peer_whose_copies_count_gets_samples_and_none_of_an_unknown_pin()
    {
        var request = Parse($"16 0a06 0004'peer' 120c 0a08{Cid} 1001");
        Assert.Equal(Parse("00"), await server.ExchangeAsync(server.Trusted, "samples", request));
        await Assert.ThrowsAnyAsync<IOException>(() => server.ExchangeAsync(server.Untrusted, "samples", request));
        Assert.Equal(Parse($"0a08{Cid}"), SampleHandler.Method.Response.Encode(new() { ProvenCids = { ByteString.CopyFrom(Parse(Cid)) } }));
    }

    [Fact]
    public async Task A_follower_without_orphaned_changes_gets_no_trusted_records()
    {
        var request = Parse($"10 0a04 00000000 1208{Cid}");
        Assert.Equal(Parse("00"), await server.ExchangeAsync(server.Untrusted, "trusted-records", request));
        var peer = ByteString.CopyFromUtf8("peer");
        var listed = new Contracts.V1.TrustedRecord
        {
            Listed = new() { Allocations = { peer }, LeavingPeers = { peer }, ReplicationMin = 1, ReplicationMax = 2 },
        };
        var removed = new Contracts.V1.TrustedRecord { Cid = ByteString.CopyFrom(Parse(Cid)), RemovedSeconds = 7 };
        Assert.Equal(
            Parse($"0a02'at' 1212 1210 0a04'peer' 1204'peer' 1802 2004 120c 0a08{Cid} 1807"),
            TrustedRecords.Method.Response.Encode(new() { Position = ByteString.CopyFromUtf8("at"), Records = { listed, removed } }));
    }

    [Fact]
    public async Task A_sender_admits_that_it_lacks_the_pinset_of_a_mark()
    {
        var request = Parse("12 1210 0a03'old' 11 0700000000000000 1803");
        Assert.Equal(Parse("0c 0a02'id' 1204 00000000 1801"), await server.ExchangeAsync(server.Untrusted, "open-uploads", request));
    }

    [Fact]
    public async Task Any_peer_gets_the_open_uploads_and_only_a_trusted_one_the_unreported()
    {
        Assert.Equal(Parse("0a 0a02'id' 1204 00000000"), await server.ExchangeAsync(server.Untrusted, "open-uploads", Parse("00")));
        Assert.Equal(Parse("06 1204 1202'id'"), await server.ExchangeAsync(server.Trusted, "unreported-uploads", Parse("00")));
        await Assert.ThrowsAnyAsync<IOException>(() => server.ExchangeAsync(server.Untrusted, "unreported-uploads", Parse("00")));
    }

    [Fact]
    public async Task A_holder_describes_its_IPFS_daemon_on_request() =>
        Assert.Equal(Parse("06 0801 1a02 0801"), await server.ExchangeAsync(server.Trusted, "holds", Parse($"0c 1208{Cid} 2001")));

    [Fact]
    public async Task Only_a_trusted_peer_gets_the_blocks_of_a_backup()
    {
        var read = Parse($"0a 0a08{Cid}");
        Assert.Equal(Parse("0a 0a08 0801 1204'data'"), await server.ExchangeAsync(server.Trusted, "blocks", read));
        await Assert.ThrowsAnyAsync<IOException>(() => server.ExchangeAsync(server.Untrusted, "blocks", read));
    }

    [Fact]
    public async Task Only_a_trusted_peer_gets_the_sizes_and_links_of_blocks()
    {
        var blocks = Parse($"0a 0a08{Cid}");
        Assert.Equal(Parse("06 0a04 0801 1005"), await server.ExchangeAsync(server.Trusted, "block-facts", blocks));
        await Assert.ThrowsAnyAsync<IOException>(() => server.ExchangeAsync(server.Untrusted, "block-facts", blocks));
    }

    [Fact]
    public async Task Only_a_trusted_peer_gets_the_block_list_of_a_base()
    {
        var list = Parse($"0c 0a08{Cid} 1001");
        Assert.Equal(Parse($"0a 0a08{Cid}"), await server.ExchangeAsync(server.Trusted, "block-lists", list));
        Assert.Empty(await server.ExchangeAsync(server.Trusted, "block-lists", Parse("00")));
        await Assert.ThrowsAnyAsync<IOException>(() => server.ExchangeAsync(server.Untrusted, "block-lists", list));
    }

    [Fact]
    public async Task Every_peer_gets_the_clock_as_big_endian_nanoseconds_before_the_position()
    {
        var response = await server.ExchangeAsync(server.Trusted, "clock", Parse("00"));
        var time = DateTimeOffset.FromUnixTimeMilliseconds(BinaryPrimitives.ReadInt64BigEndian(response.AsSpan(1)) / 1_000_000);
        Assert.Equal(DateTimeOffset.UtcNow, time, TimeSpan.FromHours(1));

        // The position of an empty pinset is the length of its list of heads.
        Assert.Equal(Parse("0c 00000000"), response[..1].Concat(response[9..]));
        Assert.Equal(response[9..], (await server.ExchangeAsync(server.Untrusted, "clock", Parse("00")))[9..]);
    }

    [Fact]
    public async Task A_caller_sends_these_bytes_and_recognizes_refusals_and_old_peers()
    {
        await using var peers = new TestCluster(await RpcTestPeer.ClusterAsync(2));
        var cid = ByteString.CopyFrom(Parse(Cid));
        var copy = new V1.ConfirmCopiesRequest.Types.Copy { Cid = cid, Direct = true };
        await CheckAsync("copies", ConfirmationHandler.Method, new() { Copies = { copy } }, PeerFailure.NotTrusted);
        await CheckAsync("share-copies", DisplacementHandler.Method, new() { Cids = { cid } }, null);
        await CheckAsync("census", CopyReportHandler.Method, new() { Cids = { cid } }, PeerFailure.NotTrusted);
        await CheckAsync("coordinator", RankHandler.Method, [], null);
        await CheckAsync("scrub", ScrubHandler.Method, new() { Start = true }, PeerFailure.NotTrusted);
        await CheckAsync("block", StoredBlocksHandler.SingleMethod, new() { Cid = cid, Pin = cid }, null);
        await CheckAsync("counts", TrackerCountsHandler.Method, new(), PeerFailure.NotTrusted);
        await CheckAsync("gc-turn", CollectionTurn.Method, new(), null);
        await CheckAsync("key-uses", KeyUses.Method, new() { User = "ann" }, PeerFailure.NotTrusted);
        var exchange = new V1.ExchangeRequest { Position = ByteString.CopyFrom(new byte[4]), RemovedUser = "ann" };
        await CheckAsync("exchange", MemberExchange.Method, exchange, PeerFailure.NotTrusted);
        await CheckAsync("handover-turn", HandoverTurn.Method, new(), null);
        await CheckAsync("holds", HoldsHandler.Method, new() { Cid = cid }, PeerFailure.NotTrusted);
        await CheckAsync("exposure", ExposureHandler.Method, new() { SearchCid = cid, ForceSearch = true }, PeerFailure.NotTrusted);
        await CheckAsync("purge", PinPurger.Method, new() { Cids = { cid } }, PeerFailure.NotTrusted);

        async Task CheckAsync<TRequest, TResponse>(
            string name, PeerMethod<TRequest, TResponse> method, TRequest request, PeerFailure? refusal)
            where TRequest : class
            where TResponse : class
        {
            var calls = peers[0].CreateCalls();
            Assert.Equal(PeerFailure.Unsupported, (await calls.CallAsync(peers[1].Id, method, request, default)).Error?.Kind);

            var expected = Parse(Exchanges[name].Request);
            var received = new byte[expected.Length];
            var response = Exchanges[name].Accepted;
            peers[1].Host.Handle(GetProtocol(name), async (stream, token) =>
            {
                await stream.AsStream().ReadExactlyAsync(received, token);
                await stream.Output.WriteAsync(Parse(response), token);
            });
            Assert.Null((await calls.CallAsync(peers[1].Id, method, request, default)).Error);
            Assert.Equal(expected, received);
            response = Exchanges[name].Untrusted;
            Assert.Equal(refusal, (await calls.CallAsync(peers[1].Id, method, request, default)).Error?.Kind);
        }
    }

    private static string GetProtocol(string name) => $"/cluster-micro/{name}/1.0.0";

    private static byte[] Parse(string text) =>
    [
        .. text.Split('\'')
            .SelectMany((part, i) => i % 2 == 1 ? Encoding.UTF8.GetBytes(part) : Convert.FromHexString(part.Replace(" ", ""))),
    ];

    /// <summary>The registered service with fixed responses of its tracker and connector, and two bare hosts that call it.</summary>
    public sealed class Server : IAsyncLifetime
    {
        private RegisteredPeer _peer = null!;

        public Libp2pHost Trusted { get; } = new(new HostOptions { Key = PrivateKey.GenerateEd25519() });

        public Libp2pHost Untrusted { get; } = new(new HostOptions { Key = PrivateKey.GenerateEd25519() });

        public async ValueTask InitializeAsync()
        {
            var local = new FixedResponses();
            _peer = await RegisteredPeer.StartAsync(
                variables: new()
                {
                    ["CLUSTER_CRDT_TRUSTEDPEERS"] = Trusted.Id.ToString(),
                    ["CLUSTER_DISABLEREPINNING"] = "false",
                    ["CLUSTER_REPLICAS_GCINTERVAL"] = "24h",
                },
                substitute: services => services
                    .AddSingleton(new V1.CopyService.CopyServiceClient(local))
                    .AddSingleton(new V1.CopyReportService.CopyReportServiceClient(local))
                    .AddSingleton(new V1.ScrubService.ScrubServiceClient(local))
                    .AddSingleton(new V1.HashingService.HashingServiceClient(local))
                    .AddSingleton(new V1.HealingService.HealingServiceClient(local))
                    .AddSingleton(new V1.Connector.ConnectorClient(local))
                    .AddSingleton(new V1.OpenUploadService.OpenUploadServiceClient(local))
                    .AddSingleton(new V1.FileService.FileServiceClient(local))
                    .AddSingleton(new V1.BlockListService.BlockListServiceClient(local))
                    .AddSingleton(new V1.StoredBlockService.StoredBlockServiceClient(local))
                    .AddSingleton(new V1.ExposureService.ExposureServiceClient(local))
                    .AddSingleton(new V1.Tracker.TrackerClient(local))
                    .AddSingleton(new V1.SpaceService.SpaceServiceClient(local))
                    .AddSingleton(new V1.GraceService.GraceServiceClient(local)));
            _peer.Get<Readiness>().SetReady();
        }

        public async ValueTask DisposeAsync()
        {
            await Trusted.DisposeAsync();
            await Untrusted.DisposeAsync();
            await _peer.DisposeAsync();
        }

        public async Task<byte[]> ExchangeAsync(Libp2pHost caller, string name, byte[] request)
        {
            var host = _peer.Get<Libp2pHost>();
            await caller.DialAsync(host.Id, host.ListenAddresses);
            await using var stream = await caller.NewStreamAsync(host.Id, GetProtocol(name));
            await stream.Output.WriteAsync(request);
            var response = new MemoryStream();
            await stream.Input.CopyToAsync(response);
            return response.ToArray();
        }
    }

    /// <summary>Responds to each call with the messages of its response type.</summary>
    private sealed class FixedResponses : CallInvoker
    {
        private readonly IMessage[] _responses =
        [
            new V1.ConfirmCopiesResponse { Confirmations = { new V1.Confirmation { Confirmed = true } }, IpfsPeerId = "ipfs" },
            new V1.ReportCopiesResponse { Header = new() { Presence = PeerPresence.Present, IpfsPeerId = "ipfs" } },
            new V1.ReportCopiesResponse { Complete = true },
            new V1.OpenUploads { UploadIds = { ByteString.CopyFromUtf8("id") } },
            new V1.BeginCheckResponse { Unsettled = { new V1.BeginCheckResponse.Types.Upload { Sender = ByteString.CopyFromUtf8("id") } } },
            new V1.ScrubResponse { Copies = 7 },
            new V1.DescribeHealingResponse(),
            new V1.AwaitedUploads(),
            new V1.GetHashedBytesResponse { Bytes = 7 },
            new V1.AllowCollectionsResponse { Offering = true },
            new V1.GetLocalCopyResponse { Pinned = true },
            new V1.ReadBlockResponse { Data = ByteString.CopyFromUtf8("data") },
            new V1.ReadPathsResponse { Blocks = { new V1.PathBlock { Data = ByteString.CopyFromUtf8("data") } } },
            new V1.DescribeStoreResponse { HashesReads = true },
            new V1.QueueSizeResponse { PinQueued = 5 },
            new V1.PinStatusResponse { Pin = V1.DaemonPin.Recursive },
            new V1.ReadFileResponse { Data = ByteString.CopyFromUtf8("data") },
            new V1.StoredBlocks { Blocks = { new Contracts.Api.V1.BlockResult { Index = 1, Data = ByteString.CopyFromUtf8("data") } } },
            new V1.ReadExposureResponse { Search = new() { Providers = { "ipfs" } } },
            new V1.EndGraceResponse { Ended = 1 },
            new V1.BlockDescriptions { Blocks = { new V1.BlockDescriptions.Types.Block { IsStored = true, Size = 5 } } },
            new V1.BlockList { Cids = { ByteString.CopyFrom(Parse(Cid)) } },
        ];

        public override AsyncUnaryCall<TResponse> AsyncUnaryCall<TRequest, TResponse>(
            Method<TRequest, TResponse> method, string? host, CallOptions options, TRequest request) => new(
            Task.FromResult(_responses.OfType<TResponse>().Single()), Task.FromResult(Metadata.Empty), () => default, () => [], () => { });

        public override AsyncServerStreamingCall<TResponse> AsyncServerStreamingCall<TRequest, TResponse>(
            Method<TRequest, TResponse> method, string? host, CallOptions options, TRequest request) => new(
            new Reader<TResponse>(_responses), Task.FromResult(Metadata.Empty), () => default, () => [], () => { });

        public override TResponse BlockingUnaryCall<TRequest, TResponse>(
            Method<TRequest, TResponse> method, string? host, CallOptions options, TRequest request) => throw new NotSupportedException();

        public override AsyncClientStreamingCall<TRequest, TResponse> AsyncClientStreamingCall<TRequest, TResponse>(
            Method<TRequest, TResponse> method, string? host, CallOptions options) => throw new NotSupportedException();

        public override AsyncDuplexStreamingCall<TRequest, TResponse> AsyncDuplexStreamingCall<TRequest, TResponse>(
            Method<TRequest, TResponse> method, string? host, CallOptions options) => throw new NotSupportedException();

        private sealed class Reader<T>(IMessage[] responses) : IAsyncStreamReader<T>
        {
            private readonly Queue<T> _messages = new(responses.OfType<T>());
            private T? _current;

            public T Current => _current!;

            public Task<bool> MoveNext(CancellationToken cancellationToken) => Task.FromResult(_messages.TryDequeue(out _current));
        }
    }
}
