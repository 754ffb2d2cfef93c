using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using Cluster.Contracts.V1;
using Cluster.Gateway;
using Cluster.Gateway.Clients;
using Cluster.IpfsUploads;
using Cluster.Gateway.Http;
using Cluster.Gateway.Rest;
using Cluster.Gateway.Tests.Http;
using Cluster.Hosting;
using Cluster.Hosting.Batching;
using Cluster.Hosting.Clients;
using Cluster.Testing.FakeIpfs;
using Google.Protobuf;
using Grpc.Core;
using KuboRpc;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging.Abstractions;

namespace Cluster.Gateway.Tests.Rest;

/// <summary>The other services of a peer, in this process and behind one Unix socket, and the REST API in front of them.</summary>
internal sealed class FakePeer : IAsyncDisposable
{
    public const string PeerText = "12D3KooWHfVCWrdyYBK6RtzKWwcUJv2mZTfLHi4aRXhpHZrgKpsf";

    private readonly string socket = Path.Combine(Path.GetTempPath(), $"gw{Guid.NewGuid():N}.sock");
    private WebApplication? services;
    private ServiceChannels channels = null!;
    private BatchedClusterClient calls = null!;
    private TestApiServer face = null!;
    private LocalIpfsDaemon? localIpfs;

    public static ByteString PeerBytes { get; } = ByteString.CopyFrom(Libp2p.PeerId.Parse(PeerText).Bytes);

    public FakeCluster Cluster { get; } = new();

    public FakeConnector Connector { get; } = new();

    public FakeNetwork Network { get; } = new();

    public PublicApi.FakeFileService Files { get; } = new();

    public PublicApi.FakePinService PublicPins { get; } = new();

    /// <summary>The gRPC calls that have arrived, such as "Cluster/Id", with their callers.</summary>
    public ConcurrentQueue<(string Method, string? User)> Callers { get; } = new();

    /// <summary>The header <c>grpc-timeout</c> of the latest call of each method, by its path.</summary>
    public ConcurrentDictionary<string, string> Timeouts { get; } = new();

    public IPEndPoint Endpoint => face.Endpoint;

    /// <summary>The clients of the services, for other APIs in front of them.</summary>
    public ServiceClients Client { get; private set; } = null!;

    /// <summary>Log lines of the REST API.</summary>
    public LogLines Log { get; } = new();

    /// <summary>Released when a request has ended, whatever became of it.</summary>
    public SemaphoreSlim Ended { get; } = new(0);

    /// <param name="daemon">The local IPFS daemon, if the gateway can reach it.</param>
    public static async Task<FakePeer> StartAsync(FakeIpfsDaemon? daemon = null)
    {
        var peer = new FakePeer();
        await peer.StartServicesAsync();
        peer.channels = new ServiceChannels(new ServiceEndpoints(Path.GetTempPath(), _ => "unix:" + peer.socket), null);
        var cluster = new Cluster.Contracts.V1.Cluster.ClusterClient(peer.channels.For(ServiceName.Consensus));
        peer.calls = new BatchedClusterClient(cluster);
        var connector = new Connector.ConnectorClient(peer.channels.For(ServiceName.Connector));
        if (daemon is not null)
        {
            var kubo = new KuboClient(new KuboOptions { Address = KuboEndpoint.Tcp("127.0.0.1", daemon.Port) });
            peer.localIpfs = new LocalIpfsDaemon(kubo, connector, TimeProvider.System, NullLogger.Instance);
        }

        ServiceClients client = peer.Client = new ServiceClients(peer.channels, peer.calls, TimeProvider.System, NullLogger.Instance) { LocalIpfs = peer.localIpfs };
        peer.face = await TestApiServer.StartAsync(o => o with { Name = "restapi" }, null, [.. new RestApi(client, peer.Log).Routes.Where(route => route.Pattern is not ("/version" or "/health")).Select(peer.Noted)]);
        return peer;
    }

    public async Task StartServicesAsync()
    {
        File.Delete(socket);
        WebApplicationBuilder builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        builder.WebHost.UseKestrelCore().ConfigureKestrel(kestrel => kestrel.ListenUnixSocket(socket, listen => listen.Protocols = HttpProtocols.Http2));
        builder.Services.AddRoutingCore();
        builder.Services.AddGrpc(options => options.MaxReceiveMessageSize = 64 * 1024 * 1024);
        builder.Services.AddSingleton(Cluster);
        builder.Services.AddSingleton(Connector);
        builder.Services.AddSingleton(Network);
        builder.Services.AddSingleton(Files);
        builder.Services.AddSingleton(PublicPins);
        services = builder.Build();
        services.Use(next => http =>
        {
            Metadata headers = [.. http.Request.Headers["caller-bin"].Select(value => new Metadata.Entry("caller-bin", Convert.FromBase64String(value!)))];
            Callers.Enqueue((http.Request.Path.Value!.Split('.')[^1], CallerHeader.Read(headers)?.User));
            Timeouts[http.Request.Path.Value!] = http.Request.Headers["grpc-timeout"].ToString();
            return next(http);
        });
        services.UseRouting();
        services.MapGrpcService<FakeCluster>();
        services.MapGrpcService<FakeConnector>();
        services.MapGrpcService<FakeNetwork>();
        services.MapGrpcService<Adder.FakeCommitService>();
        services.MapGrpcService<PublicApi.FakeFileService>();
        services.MapGrpcService<PublicApi.FakeLocator>();
        services.MapGrpcService<PublicApi.FakePinService>();
        await services.StartAsync();
    }

    /// <summary>Ends the services in the middle of whatever they do.</summary>
    public async Task StopServicesAsync()
    {
        using var now = new CancellationTokenSource();
        await now.CancelAsync();
        await services!.StopAsync(now.Token);
        await services.DisposeAsync();
    }

    public RawAnswer Request(string method, string path, string body = "", params string[] headers) => RawHttp.Once(
        Endpoint, $"{method} {path} HTTP/1.1\r\nHost: x\r\nContent-Length: {body.Length}\r\n{string.Concat(headers.Select(h => h + "\r\n"))}\r\n{body}");

    public RawAnswer Get(string path) => Request("GET", path);

    public async ValueTask DisposeAsync()
    {
        await face.DisposeAsync();
        if (localIpfs is not null) await localIpfs.DisposeAsync();
        await calls.DisposeAsync();
        channels.Dispose();
        await StopServicesAsync();
        File.Delete(socket);
    }

    private Route Noted(Route route) => route with
    {
        Handler = async exchange =>
        {
            try
            {
                await route.Handler(exchange);
            }
            finally
            {
                Ended.Release();
            }
        },
    };
}

/// <summary>A pinset in memory.</summary>
internal sealed class FakeCluster : Cluster.Contracts.V1.Cluster.ClusterBase
{
    public ConcurrentDictionary<ByteString, Pin> Pins { get; } = new();

    /// <summary>The batched calls that have arrived.</summary>
    public ConcurrentQueue<Call> Batched { get; } = new();

    /// <summary>Writes lists of statuses instead of the pinset.</summary>
    public Func<IServerStreamWriter<GlobalPinInfoBatch>, StatusAllRequest, Task>? StatusAllAnswer { get; set; }

    public override Task<PeerInfo> Id(IdRequest request, ServerCallContext context) =>
        Task.FromResult(new PeerInfo { Id = FakePeer.PeerBytes, Version = "1.1.6", PeerName = "fake", Ipfs = new IpfsId { Error = "down" }, ClusterPeers = { Peerset } });

    /// <summary>The members.</summary>
    public IReadOnlyList<ByteString> Peerset { get; set; } = [FakePeer.PeerBytes];

    /// <summary>Outcome of garbage collections.</summary>
    public IReadOnlyList<RepoGc> Collected { get; set; } = [];

    public override async Task StreamRepoGc(ClusterRepoGcRequest request, IServerStreamWriter<RepoGc> responseStream, ServerCallContext context)
    {
        foreach (RepoGc result in Collected) await responseStream.WriteAsync(result);
    }

    public override Task<Pin> PinPath(PinPathRequest request, ServerCallContext context)
    {
        ByteString cid = FakeConnector.Resolve(request.Path);
        return Task.FromResult(Answer(new Call { Pin = new PinRequest { Cid = cid, Options = request.Options } }).Pin);
    }

    public override Task<Pin> UnpinPath(UnpinPathRequest request, ServerCallContext context)
    {
        CallResult result = Answer(new Call { Unpin = new UnpinRequest { Cid = FakeConnector.Resolve(request.Path) } });
        return result.Pin is { } pin ? Task.FromResult(pin) : throw new RpcException(new Status(StatusCode.NotFound, result.Error.Message));
    }

    public override Task Calls(IAsyncStreamReader<CallBatch> requestStream, IServerStreamWriter<CallResultBatch> responseStream, ServerCallContext context) =>
        BatchServer.ServeAsync(BatchAdapters.Cluster, requestStream, responseStream, (call, _, _) =>
        {
            Batched.Enqueue(call);
            return ValueTask.FromResult(Answer(call));
        }, 1024, CancellationToken.None, context.CancellationToken);

    public override async Task StatusAll(StatusAllRequest request, IServerStreamWriter<GlobalPinInfoBatch> responseStream, ServerCallContext context)
    {
        if (StatusAllAnswer is not null) await StatusAllAnswer(responseStream, request);
        else if (!Pins.IsEmpty)
        {
            var batch = new GlobalPinInfoBatch();
            foreach (Pin pin in Pins.Values) batch.Items.Add(Status(pin.Cid));
            await responseStream.WriteAsync(batch);
        }
    }

    public override async Task Allocations(AllocationsRequest request, IServerStreamWriter<PinBatch> responseStream, ServerCallContext context)
    {
        foreach (Pin[] pins in Pins.Values.Chunk(256))
        {
            var batch = new PinBatch();
            batch.Pins.Add(pins);
            await responseStream.WriteAsync(batch);
        }
    }

    public long AllocatedBytes { get; private set; }

    /// <summary>The default of the minimum replication factor.</summary>
    public int MinCopies { get; set; } = -1;

    /// <summary>The promise of a second copy that comes with an allocation.</summary>
    public SecondCopy? SecondCopy { get; set; }

    /// <summary>Destinations for the blocks of an add.</summary>
    public IReadOnlyList<ByteString> BlockPeers { get; set; } = [FakePeer.PeerBytes];

    /// <summary>Answers the wait for copies; null if no commit asks for one.</summary>
    public Func<AwaitCopiesRequest, AwaitCopiesResponse>? AwaitCopies { get; set; }

    /// <summary>Writes the pins of an upload, unless it has too few receivers. There are no substitutes.</summary>
    public CommitResponse Commit(CommitRequest request)
    {
        var route = request.Delivery.Route;
        var failed = request.Delivery.Failed;
        if (route.Peers.Count - failed.Count < route.Awaited)
            return new() { UnreachableCopies = route.Awaited };
        var roots = request.FurtherRoots.Select(root => root.Cid).Append(request.Pin.Cid).ToList();
        var existing = roots.FindAll(Pins.ContainsKey)
            .ConvertAll(cid => new Contracts.Api.V1.ExistingPin { Cid = $"{Ipld.Cid.FromBytes(cid.Span)}" });
        foreach (var cid in roots)
            Pins[cid] = new Pin(request.Pin) { Cid = cid, Timestamp = new Time { Seconds = 1_700_000_000, Nanos = 5 } };
        foreach (var root in request.FurtherRoots.Where(root => root.HasName))
            Pins[root.Cid].Options.Name = root.Name;
        return new()
        {
            Wait = AwaitCopies is null ? null : new(),
            SingleCopy = route.AwaitsSecondCopy && failed.Count > 0,
            Existing = { existing },
        };
    }

    private BlockAllocateResponse Allocate(BlockAllocateRequest request)
    {
        AllocatedBytes += request.Size;
        var route = new BlockRoute { Peers = { request.Local ? [FakePeer.PeerBytes] : BlockPeers }, SecondCopy = SecondCopy };
        route.Awaited = request.NoPin ? route.Peers.Count : Math.Max(1, MinCopies);
        route.AwaitsSecondCopy = SecondCopy is not null && !request.Local;
        return new() { Peers = { BlockPeers }, Route = route, ListRoute = route };
    }

    private CallResult Answer(Call call)
    {
        var notPinned = new CallResult { Error = new ItemError { Code = (int)StatusCode.NotFound, Message = "pin is not part of the pinset" } };
        switch (call.CallCase)
        {
            case Call.CallOneofCase.Pin:
                if (call.Pin.Options.ReplicationFactorMin > 1)
                    return new CallResult { Error = new ItemError { Code = (int)StatusCode.ResourceExhausted, Message = "not enough peers to allocate CID." } };
                Pin pin = call.Pin.Preset ?? new Pin { Cid = call.Pin.Cid, Options = call.Pin.Options, Type = PinType.Data, MaxDepth = -1 };
                pin.Timestamp = new Time { Seconds = 1_700_000_000, Nanos = 5 };
                Pins[call.Pin.Cid] = pin;
                return new CallResult { Pin = pin };
            case Call.CallOneofCase.Unpin:
                return Pins.TryRemove(call.Unpin.Cid, out Pin? removed) ? new CallResult { Pin = removed } : notPinned;
            case Call.CallOneofCase.Allocation:
                return Pins.TryGetValue(call.Allocation.Cid, out Pin? found) ? new CallResult { Pin = found } : notPinned;
            case Call.CallOneofCase.Commit when call.Commit.Pin.Options.ReplicationFactorMin > 1:
                return Answer(new Call { Pin = new PinRequest { Cid = call.Commit.Pin.Cid, Options = call.Commit.Pin.Options } });
            case Call.CallOneofCase.Commit:
                return new CallResult { Commit = Commit(call.Commit) };
            case Call.CallOneofCase.BlockAllocate:
                return new CallResult { BlockAllocate = Allocate(call.BlockAllocate) };
            default:
                return new CallResult { Status = Status(call.Status?.Cid ?? call.Recover.Cid) };
        }
    }

    private GlobalPinInfo Status(ByteString cid)
    {
        bool pinned = Pins.TryGetValue(cid, out Pin? pin);
        var status = pinned ? TrackerStatus.Pinned : TrackerStatus.Unpinned;
        var created = new Time { Seconds = 1_700_000_000 };
        return new GlobalPinInfo
        {
            Cid = cid,
            InPinset = pinned,
            Name = pin?.Options.Name ?? "",
            Created = new Time { Seconds = 1_700_000_000 },
            Peers = { new PinInfo { Peer = FakePeer.PeerBytes, PeerName = "fake", Status = status, Timestamp = created } },
        };
    }
}

/// <summary>An IPFS daemon with its blocks in memory.</summary>
internal sealed class FakeConnector : Connector.ConnectorBase
{
    public ConcurrentDictionary<ByteString, ByteString> Blocks { get; } = new();

    public bool IsDown { get; set; }

    /// <summary>Number of messages with blocks until the disk is full.</summary>
    public int MaxMessages { get; set; } = int.MaxValue;

    /// <summary>ID of the IPFS daemon.</summary>
    public string DaemonId { get; set; } = FakePeer.PeerText;

    public override Task<IpfsId> Id(ConnectorIdRequest request, ServerCallContext context) => Task.FromResult(new IpfsId { Id = DaemonId });

    /// <summary>Every path leads to the CID of its text.</summary>
    public static ByteString Resolve(string path) => ByteString.CopyFrom([1, 0x55, 0, (byte)path.Length, .. System.Text.Encoding.ASCII.GetBytes(path)]);

    public override Task<ResolveResponse> Resolve(ResolveRequest request, ServerCallContext context) =>
        Task.FromResult(new ResolveResponse { Cid = Resolve(request.Path) });

    public override async Task PutBlocks(IAsyncStreamReader<PutBlocksRequest> requestStream, IServerStreamWriter<PutBlocksResponse> responseStream, ServerCallContext context)
    {
        if (IsDown) throw new RpcException(new Status(StatusCode.Unavailable, "Post \"http://127.0.0.1:1/api/v0/block/put\": connection refused"));
        for (int messages = 0; await requestStream.MoveNext(); messages++)
        {
            if (messages == MaxMessages) throw new RpcException(new Status(StatusCode.Internal, "no space left on device"));
            foreach (Block block in requestStream.Current.Blocks) Blocks[block.Cid] = block.Data;
            await responseStream.WriteAsync(new PutBlocksResponse { Written = (uint)requestStream.Current.Blocks.Count, Pinned = requestStream.Current.End is not null });
        }
    }

    /// <summary>Rejects small uploads as a busy connector does, so that they are streamed.</summary>
    public override Task Calls(
        IAsyncStreamReader<ConnectorCallBatch> requestStream, IServerStreamWriter<ConnectorCallResultBatch> responseStream,
        ServerCallContext context) => BatchServer.ServeAsync(
        BatchAdapters.Connector, requestStream, responseStream,
        static (_, _, _) => throw new RpcException(new Status(StatusCode.Aborted, "it is busy")),
        1024, CancellationToken.None, context.CancellationToken);

    public override Task<Empty> AbortUpload(AbortUploadRequest request, ServerCallContext context) => Task.FromResult(new Empty());

    /// <summary>Number of calls of <c>KeepUpload</c> that break at their claim.</summary>
    public int Restarts { get; set; }

    public override async Task KeepUpload(IAsyncStreamReader<KeepUploadRequest> requestStream, IServerStreamWriter<KeepUploadResponse> responseStream, ServerCallContext context)
    {
        await responseStream.WriteAsync(new KeepUploadResponse());
        await foreach (KeepUploadRequest request in requestStream.ReadAllAsync())
        {
            if (Restarts-- > 0) throw new RpcException(new Status(StatusCode.Unavailable, "the connector is shutting down"));
            await responseStream.WriteAsync(new KeepUploadResponse { Pins = { request.Claim?.End is { Pinning: UploadPinning.Roots } end ? end.Roots : [] } });
        }
    }
}

/// <summary>Other peers, with the blocks of their IPFS daemons in memory.</summary>
internal sealed class FakeNetwork : PeerNetwork.PeerNetworkBase
{
    public ConcurrentDictionary<ByteString, ConcurrentDictionary<ByteString, ByteString>> Blocks { get; } = new();

    /// <summary>Peers that fail at their first block, and why.</summary>
    public ConcurrentDictionary<ByteString, string> Failing { get; } = new();

    /// <summary>Completes when the peers begin to read their blocks.</summary>
    public Task Reading { get; set; } = Task.CompletedTask;

    /// <summary>Whether the peers pin what they receive, unlike those of v1.1.6.</summary>
    public bool Pins { get; set; } = true;

    /// <summary>A peer that has taken a minute already, and stores the last blocks only when <see cref="Released"/> completes.</summary>
    public ByteString? Slow { get; set; }

    /// <summary>Has the result true if the slow peer was dropped.</summary>
    public TaskCompletionSource<bool> Released { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>Streams opened.</summary>
    public int Streams;

    public override Task<Empty> DropDestination(DropDestinationRequest request, ServerCallContext context)
    {
        if (request.Peer == Slow) Released.TrySetResult(true);
        return Task.FromResult(new Empty());
    }

    public override Task<PeerRepoStatResponse> RepoStat(PeerRequest request, ServerCallContext context) => Failing.TryGetValue(request.Peer, out string? why)
        ? throw new RpcException(new Status(StatusCode.Unknown, why))
        : Task.FromResult(new PeerRepoStatResponse { RepoSize = 100, StorageMax = 1000 });

    public override async Task PutBlocks(
        IAsyncStreamReader<NetworkPutBlocksRequest> requestStream, IServerStreamWriter<NetworkPutBlocksResponse> responseStream, ServerCallContext context)
    {
        Interlocked.Increment(ref Streams);
        await Reading.WaitAsync(context.CancellationToken);
        var left = new List<ByteString>();
        while ((left.Count > 0 || Blocks.IsEmpty) && await requestStream.MoveNext())
        {
            var response = new NetworkPutBlocksResponse();
            foreach (ByteString peer in requestStream.Current.Peers)
            {
                if (Failing.TryGetValue(peer, out string? why))
                    response.Destinations.Add(new NetworkPutBlocksResponse.Types.Destination { Peer = peer, Error = new ItemError { Code = (int)StatusCode.Unavailable, Message = why } });
                else left.Add(peer);
                Blocks[peer] = new();
            }

            foreach (ByteString peer in left)
            {
                foreach (Block block in requestStream.Current.Blocks) Blocks[peer][block.Cid] = block.Data;
                response.Destinations.Add(new NetworkPutBlocksResponse.Types.Destination { Peer = peer, Pinned = Pins && requestStream.Current.End is not null, Written = (uint)requestStream.Current.Blocks.Count });
            }

            if (requestStream.Current.End is not null && response.Destinations.FirstOrDefault(each => each.Peer == Slow) is { } last)
            {
                response.Destinations.Remove(last);
                await responseStream.WriteAsync(response);
                for (long busy = 60_000; !Released.Task.IsCompleted; busy += 1000)
                {
                    var progress = new DestinationProgress { BusyMillis = busy, Bytes = 1 };
                    await responseStream.WriteAsync(new() { Destinations = { new NetworkPutBlocksResponse.Types.Destination { Peer = Slow, Progress = progress } } });
                    await Task.Delay(50, context.CancellationToken);
                }

                if (await Released.Task) return;
                response = new() { Destinations = { last } };
            }

            await responseStream.WriteAsync(response);
        }
    }
}
