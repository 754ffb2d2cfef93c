using Cluster.Contracts.V1;
using Google.Protobuf;
using Grpc.Core;
using Grpc.Net.Client;
using Ipld;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;

namespace Cluster.Tracker.Tests.Service;

/// <summary>A real tracker over real sockets, between a fake consensus and a fake connector.</summary>
internal sealed class TrackerFixture : IAsyncDisposable
{
    public static readonly byte[] Self = [0, 8, 1, 2, 3, 4, 5, 6, 7, 8];
    public static readonly byte[] Other = [0, 8, 8, 7, 6, 5, 4, 3, 2, 1];

    private readonly string _folder = Directory.CreateTempSubdirectory("tr").FullName;
    private readonly GrpcTestServer _state;
    private readonly GrpcTestServer _connector;
    private readonly GrpcTestServer _tracker;
    private readonly List<GrpcChannel> _channels = [];
    private TrackerComponents? _parts;
    private CancellationTokenSource _stop = new();
    private Task _running = Task.CompletedTask;

    public TrackerFixture(TrackerOptions? settings = null)
    {
        Settings = settings ?? new TrackerOptions();
        _state = Server("state", s => s.AddSingleton(State).AddSingleton(FormerOwners), a =>
        {
            FakeRounds.MapWithState(a);
            a.MapGrpcService<FakeFormerOwners>();
        });
        _connector = Server("connector", s => s.AddSingleton(Connector), a => a.MapGrpcService<FakeConnector>());
        _tracker = Server("tracker", s => s.AddSingleton(_parts!.Service).AddSingleton(_parts.Reports).AddSingleton(_parts.Copies).AddSingleton(_parts.Space)
            .AddSingleton(_parts.KeptRoots), a =>
        {
            a.MapGrpcService<Cluster.Tracker.Services.KeptRootApiService>();
            a.MapGrpcService<Cluster.Tracker.Space.SpaceApiService>();
            a.MapGrpcService<Cluster.Tracker.Services.TrackerService>();
            a.MapGrpcService<Cluster.Tracker.Services.CopyReportApiService>();
            a.MapGrpcService<Cluster.Tracker.Services.CopyApiService>();
        });
    }

    public TrackerOptions Settings { get; set; }

    public TimeProvider Time { get; init; } = TimeProvider.System;

    public ILogger Logger { get; init; } = NullLogger.Instance;

    public FakeState State { get; } = new();

    public FakeFormerOwners FormerOwners { get; } = new();

    public FakeConnector Connector { get; } = new();

    /// <summary>To the tracker that was started last: a connection to the one before may still be closing.</summary>
    public Contracts.V1.Tracker.TrackerClient Client { get; private set; } = null!;

    public PinTracker Tracker => _parts!.Tracker;

    public Services.TrackerService Service => _parts!.Service;

    public Deletion.RemovedContent Removed => _parts!.Removed;

    public Deletion.SpareApiService Spare => _parts!.Spare;

    /// <summary>Whether the tracker knows that the IPFS daemon is away.</summary>
    public bool IsDaemonAway => _parts!.IsDaemonAway;

    /// <summary>As at the beginning of a stop.</summary>
    public void EndStreams() => _parts!.CloseStreams();

    public static async Task<TrackerFixture> OpenAsync(TrackerOptions? settings = null)
    {
        var house = new TrackerFixture(settings);
        await house.StartAsync();
        return house;
    }

    /// <summary>Creates a tracker with a stopped clock, so that no timeout expires.</summary>
    public static async Task<TrackerFixture> OpenInStillTimeAsync(TrackerOptions? settings = null)
    {
        var house = new TrackerFixture(settings) { Time = new FakeTimeProvider() };
        await house.StartAsync();
        return house;
    }

    public async Task StartAsync()
    {
        await StartConsensusAsync();
        await StartConnectorAsync();
        await StartTrackerAsync();
    }

    public Task StartConsensusAsync() => _state.StartAsync();

    public Task StopConsensusAsync() => _state.StopAsync();

    public Task StartConnectorAsync() => _connector.StartAsync();

    public Task StopConnectorAsync() => _connector.StopAsync();

    public async Task StartTrackerAsync()
    {
        var state = GrpcTestServer.Dial(PathOf("state"));
        var connector = GrpcTestServer.Dial(PathOf("connector"));
        _channels.AddRange([state, connector]);
        _parts = new TrackerComponents(
            Path.Combine(_folder, "index"), Settings, new LocalPeer(Self, "peer1"), state.CreateCallInvoker(), connector.CreateCallInvoker(),
            Time, Logger);
        _stop = new CancellationTokenSource();
        _running = _parts.RunAsync(_stop.Token);
        await _tracker.StartAsync();
        var channel = GrpcTestServer.Dial(PathOf("tracker"));
        _channels.Add(channel);
        Client = new Contracts.V1.Tracker.TrackerClient(channel);
    }

    public async Task StopTrackerAsync()
    {
        await _stop.CancelAsync();
        await _running;
        await _tracker.StopAsync();
        _parts!.Dispose();
        _stop.Dispose();
    }

    public async Task<PinInfo> StatusAsync(Cid cid, ulong sequence = 0) => await Client.StatusAsync(
        new TrackerStatusRequest { Cid = ByteString.CopyFrom(cid.Bytes), AtLeastSequence = sequence }, deadline: Soon);

    public async Task<PinInfo> RecoverAsync(Cid cid) =>
        await Client.RecoverAsync(new TrackerRecoverRequest { Cid = ByteString.CopyFrom(cid.Bytes) }, deadline: Soon);

    public Task<List<PinInfo>> ListAsync(TrackerStatus mask = 0, bool requireIpfs = false) => ReadAsync(Client.StatusAll(
        new TrackerStatusAllRequest { StatusMask = (int)mask, AtLeastSequence = State.Sequence, RequireIpfs = requireIpfs }, deadline: Soon));

    public Task<List<PinInfo>> RecoverAllAsync() => ReadAsync(Client.RecoverAll(new TrackerRecoverAllRequest(), deadline: Soon));

    public async Task<ReportCopiesResponse> ReportCopiesAsync(bool listGood = false, Cid? of = null)
    {
        var request = new ReportCopiesRequest { AtLeastSequence = State.Sequence, ListGood = listGood };
        if (of is { } cid)
            request.Cids.Add(Google.Protobuf.ByteString.CopyFrom(cid.Bytes));
        using var call = new CopyReportService.CopyReportServiceClient(_channels[^1]).ReportCopies(request, deadline: Soon);
        return await call.ResponseStream.ReadAllAsync().SingleAsync();
    }

    public async Task RecordOriginAsync() => await new SpaceService.SpaceServiceClient(_channels[^1]).RecordOriginAsync(new(), deadline: Soon);

    public async Task<AllowCollectionsResponse> AllowCollectionsAsync(bool force) =>
        await new SpaceService.SpaceServiceClient(_channels[^1]).AllowCollectionsAsync(new() { Force = force }, deadline: Soon);

    /// <summary>Asks for the roots that a collection must spare, and returns whether the tracker lets it run.</summary>
    public async Task<bool> MayCollectAsync(bool isOrdered)
    {
        var roots = new KeptRootService.KeptRootServiceClient(_channels[^1]);
        using var call = isOrdered
            ? roots.ListUnpinnedRootsForOrder(new(), deadline: Soon)
            : roots.ListUnpinnedRoots(new(), deadline: Soon);
        try
        {
            await call.ResponseStream.ReadAllAsync().CountAsync();
            return true;
        }
        catch (RpcException error) when (error.StatusCode == StatusCode.FailedPrecondition)
        {
            return false;
        }
    }

    public async Task<List<Cid>> ListKeptRootsAsync()
    {
        using var call = new KeptRootService.KeptRootServiceClient(_channels[^1]).ListKeptRoots(new(), deadline: Soon);
        return await call.ResponseStream.ReadAllAsync().SelectMany(page => page.Cids).Select(cid => Cid.FromBytes(cid.Span)).ToListAsync();
    }

    public async Task<Confirmation> ProbeAsync(Cid cid)
    {
        var request = new ConfirmCopiesRequest { Probe = true };
        request.Copies.Add(new ConfirmCopiesRequest.Types.Copy { Cid = ByteString.CopyFrom(cid.Bytes) });
        return (await new CopyService.CopyServiceClient(_channels[^1]).ConfirmCopiesAsync(request, deadline: Soon)).Confirmations.Single();
    }

    /// <summary>Waits for a status; fails after a timeout.</summary>
    public async Task<PinInfo> UntilAsync(Cid cid, TrackerStatus status)
    {
        var info = new PinInfo();
        await Eventually.HoldsAsync(async () => (info = await StatusAsync(cid, State.Sequence)).Status == status, $"{cid} is {status}");
        return info;
    }

    public static Task UntilAsync(Func<bool> condition) => Eventually.HoldsAsync(condition);

    /// <summary>Only to end a test that hangs: no machine is so slow.</summary>
    public static readonly TimeSpan Patience = TimeSpan.FromSeconds(60);

    public static DateTime Soon => DateTime.UtcNow + Patience;

    public async ValueTask DisposeAsync()
    {
        if (!_stop.IsCancellationRequested)
            await StopTrackerAsync();
        await _state.DisposeAsync();
        await _connector.DisposeAsync();
        foreach (var channel in _channels)
            channel.Dispose();
        Directory.Delete(_folder, recursive: true);
    }

    private static async Task<List<PinInfo>> ReadAsync(AsyncServerStreamingCall<TrackerStatusAllResponse> call)
    {
        var items = new List<PinInfo>();
        using (call)
        {
            await foreach (var page in call.ResponseStream.ReadAllAsync())
                items.AddRange(page.Items);
        }

        return items;
    }

    private string PathOf(string name) => Path.Combine(_folder, name);

    private GrpcTestServer Server(string name, Action<IServiceCollection> services, Action<WebApplication> map) => new(PathOf(name), services, map);
}
