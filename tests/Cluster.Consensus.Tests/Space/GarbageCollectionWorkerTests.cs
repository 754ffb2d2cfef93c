using Cluster.Consensus.PeerCalls;
using Cluster.Consensus.Space;
using Grpc.Core;
using Libp2p;
using Microsoft.Extensions.Logging.Abstractions;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.Tests.Space;

/// <summary>The worker of a single peer, beside a scripted connector and tracker.</summary>
public sealed class GarbageCollectionWorkerTests : IAsyncLifetime
{
    private static readonly TimeSpan Day = TimeSpan.FromDays(1);

    private readonly TestPeer _peer = new();
    private readonly FakeServices _services = new();
    private readonly GarbageCollectionWorker _worker;

    public GarbageCollectionWorkerTests() => _worker = new(
        new ClusterOptions { GcInterval = Day }, new CollectionTurn(new FakeLonePeerCalls(), _peer.Consensus, _peer.Metrics),
        new(_services), new(_services), new(_services), _peer.Clock, new Random(1), NullLogger.Instance);

    public Task InitializeAsync() => Task.CompletedTask;

    public Task DisposeAsync() => _peer.DisposeAsync().AsTask();

    [Fact]
    public async Task A_routine_collection_waits_until_no_pin_is_queued()
    {
        _services.Queue.PinQueued = 1;
        _peer.Clock.Advance(Day);
        await _worker.StepAsync(default);
        Assert.Empty(_services.Changes);

        _services.Queue.PinQueued = 0;
        await _worker.StepAsync(default);
        Assert.Equal(["RepoGc"], _services.Changes);
    }

    [Fact]
    public async Task A_full_peer_collects_despite_queued_pins_and_only_then_ends_a_grace()
    {
        (_services.Stat.RepoSize, _services.Queue.PinQueued) = (1000, 1);
        await _worker.StepAsync(default);
        Assert.Equal(["RepoGc", "EndOldestGrace"], _services.Changes);
    }

    [Fact]
    public async Task A_failed_collection_is_reported_ends_no_grace_and_is_not_repeated_at_once()
    {
        _services.Stat.RepoSize = 1000;
        _services.Collected.Keys.Add(new V1.RepoGcKey { Error = "could not retrieve some links" });

        var error = await Assert.ThrowsAsync<ClusterException>(() => _worker.StepAsync(default));
        await _worker.StepAsync(default);

        Assert.EndsWith("could not retrieve some links", error.Message);
        Assert.Equal(["RepoGc"], _services.Changes);
    }

    private sealed class FakeServices : CallInvoker
    {
        private static readonly Task<Metadata> NoHeaders = Task.FromResult(Metadata.Empty);

        public V1.RepoStatResponse Stat { get; } = new() { RepoSize = 100, StorageMax = 1000 };

        public V1.QueueSizeResponse Queue { get; } = new();

        public V1.RepoGcResponse Collected { get; } = new();

        /// <summary>The calls that delete or unpin something.</summary>
        public List<string> Changes { get; } = [];

        public override AsyncUnaryCall<TResponse> AsyncUnaryCall<TRequest, TResponse>(
            Method<TRequest, TResponse> method, string? host, CallOptions options, TRequest request) =>
            new(Task.FromResult((TResponse)Respond(method.Name)), NoHeaders, () => default, () => [], () => { });

        public override AsyncServerStreamingCall<TResponse> AsyncServerStreamingCall<TRequest, TResponse>(
            Method<TRequest, TResponse> method, string? host, CallOptions options, TRequest request) =>
            new(new OneMessage<TResponse>((TResponse)Respond(method.Name)), NoHeaders, () => default, () => [], () => { });

        public override TResponse BlockingUnaryCall<TRequest, TResponse>(
            Method<TRequest, TResponse> method, string? host, CallOptions options, TRequest request) => throw new NotSupportedException();

        public override AsyncClientStreamingCall<TRequest, TResponse> AsyncClientStreamingCall<TRequest, TResponse>(
            Method<TRequest, TResponse> method, string? host, CallOptions options) => throw new NotSupportedException();

        public override AsyncDuplexStreamingCall<TRequest, TResponse> AsyncDuplexStreamingCall<TRequest, TResponse>(
            Method<TRequest, TResponse> method, string? host, CallOptions options) => throw new NotSupportedException();

        private object Respond(string method)
        {
            if (method is "RepoStat" or "QueueSize")
                return method == "RepoStat" ? Stat : Queue;
            Changes.Add(method);
            return method == "RepoGc" ? Collected : new V1.EndOldestGraceResponse();
        }
    }

    private sealed class OneMessage<T>(T message) : IAsyncStreamReader<T>
    {
        private int _reads;

        public T Current => message;

        public Task<bool> MoveNext(CancellationToken cancellationToken) => Task.FromResult(_reads++ == 0);
    }

    private sealed class FakeLonePeerCalls : IPeerCalls
    {
        public PeerId LocalPeer => TestPeer.Self;

        public bool IsConnected(PeerId peer) => false;

        public Task<PeerResult<TResponse>> CallAsync<TRequest, TResponse>(
            PeerId peer, PeerMethod<TRequest, TResponse> method, TRequest request, CancellationToken cancellationToken)
            where TRequest : class
            where TResponse : class => throw new NotSupportedException();

        public IAsyncEnumerable<PeerResult<TResponse>> StreamAsync<TRequest, TResponse>(
            PeerId peer, PeerMethod<TRequest, TResponse> method, TRequest request, CancellationToken cancellationToken)
            where TRequest : class
            where TResponse : class => throw new NotSupportedException();
    }
}
