using Cluster.Consensus.Replication;
using Cluster.Consensus.Space;
using Cluster.Contracts;
using Grpc.Core;
using Ipld;
using Libp2p;
using Microsoft.Extensions.Logging.Abstractions;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.Tests.Space;

/// <summary>The worker of a single peer, beside a scripted connector and tracker.</summary>
public sealed class GarbageCollectionWorkerTests : IAsyncLifetime
{
    private static readonly TimeSpan Day = TimeSpan.FromDays(1);
    private static readonly Cid Content = CidPrefix.V1.Sum(Multicodec.DagPb, [1]);

    private readonly TestPeer _peer = new();
    private readonly FakeServices _services = new();
    private readonly GarbageCollectionWorker _worker;

    public GarbageCollectionWorkerTests() => _worker = new(
        new ClusterOptions { GcInterval = Day },
        new SpaceReader(TestPeer.Self, _peer.Consensus, new(_services), _peer.Clock),
        new CollectionTurn(new FakeLonePeerCalls(), _peer.Get<Consensus.Census.MemberPoll>(), _peer.Consensus, _peer.Metrics),
        new CollectionRunner(new(_services), new(_services), new(_services), _peer.Clock, NullLogger.Instance),
        new RoomMaker(new(_services), new(_services), new(_services), new(_services), _peer.Clock, NullLogger.Instance),
        _peer.Clock, new Random(1), NullLogger.Instance);

    public ValueTask InitializeAsync() => ValueTask.CompletedTask;

    public ValueTask DisposeAsync() => _peer.DisposeAsync();

    [Fact]
    public async Task A_peer_with_old_blocks_frees_nothing_and_lets_no_upload_wait_until_it_may_collect()
    {
        _services.Queue.Holds.Add(new Contracts.Api.V1.SpareGroup { Reason = Contracts.Api.V1.SpareReason.OldBlocks });
        _services.Stat.RepoSize = 1000;
        _services.Stat.WaitingUploads = 1;
        await _worker.StepAsync(default);
        Assert.Equal(["RejectWaitingUploads"], _services.Changes);

        _services.Queue.Holds.Clear();
        await _worker.StepAsync(default);
        Assert.Equal(["RejectWaitingUploads", "Collect", "EndOldestGrace"], _services.Changes);
    }

    [Theory]
    [InlineData(1000, 1)]
    [InlineData(2UL << 30, 10)]
    public async Task Only_a_peer_with_little_room_checks_its_space_soon_after_a_change_of_the_pinset(ulong max, int seconds)
    {
        _services.Stat.RepoSize = 100;
        _services.Stat.StorageMax = max;

        var pace = await _worker.StepAsync(default);

        Assert.Equal((TimeSpan.FromSeconds(seconds), TimeSpan.FromSeconds(10)), (pace.Earliest, pace.Latest));
    }

    [Fact]
    public async Task The_interval_goes_on_after_a_restart()
    {
        _services.Queue.SecondsSinceCollection = (ulong)Day.TotalSeconds - 60;
        await _worker.StepAsync(default);
        Assert.Empty(_services.Changes);

        _peer.Clock.Advance(TimeSpan.FromMinutes(1));
        await _worker.StepAsync(default);
        Assert.Equal(["Collect"], _services.Changes);
    }

    [Theory]
    [InlineData(100, 37, false, false)]
    [InlineData(100, 38, false, true)]
    [InlineData(100, 38, true, false)]
    [InlineData(950, 0, false, true)]
    public async Task Only_a_shortage_lets_the_IPFS_daemon_collect_for_more_than_a_twentieth_of_the_time(
        ulong size, ulong hoursAgo, bool isRunning, bool collects)
    {
        const ulong Hour = 3_600_000;
        _services.Stat.RepoSize = size;
        _services.Queue.SecondsSinceCollection = (ulong)Day.TotalSeconds;
        _services.Queue.IpfsCollections = new() { LastLengthMs = 2 * Hour, LastAgeMs = hoursAgo * Hour };
        if (isRunning)
            _services.Queue.IpfsCollections.RunningSeconds = 0;

        await _worker.StepAsync(default);

        Assert.Equal(collects, _services.Changes.Contains("Collect"));
    }

    [Fact]
    public async Task A_full_peer_collects_despite_queued_pins_and_only_then_ends_a_grace()
    {
        _services.Stat.RepoSize = 1000;
        _services.Queue.PinQueued = 1;
        await _worker.StepAsync(default);
        Assert.Equal(["Collect", "EndOldestGrace"], _services.Changes);
    }

    [Fact]
    public async Task A_failed_collection_is_reported_ends_no_grace_and_is_not_repeated_at_once()
    {
        _services.Stat.RepoSize = 1000;
        _services.Collected.Keys.Add(new V1.RepoGcKey { Error = "could not retrieve some links" });

        var error = await Assert.ThrowsAsync<ClusterException>(() => _worker.StepAsync(default));
        await _worker.StepAsync(default);

        Assert.EndsWith("could not retrieve some links", error.Message);
        Assert.Equal(["Collect"], _services.Changes);
    }

    [Theory]
    [InlineData(true, 300, "Collect EndOldestGrace")]
    [InlineData(true, 299, "Collect")]
    [InlineData(false, 300, "")]
    public async Task A_waiting_pin_ends_graces_only_if_it_is_still_wanted_and_then_fits(bool isListed, ulong removed, string expected)
    {
        await AddWaitingPinAsync(800, isListed);
        _services.Removed.Bytes = removed;
        await _worker.StepAsync(default);
        Assert.Equal(expected, string.Join(' ', _services.Changes));
    }

    [Fact]
    public async Task A_waiting_pin_that_fits_again_is_retried_at_once()
    {
        await AddWaitingPinAsync(500, isListed: true);
        await _worker.StepAsync(default);
        Assert.Equal(["Recover"], _services.Changes);
    }

    [Theory]
    [InlineData(0, "RejectWaitingUploads")]
    [InlineData(500, "EndOldestGrace")]
    public async Task A_waiting_upload_fails_only_if_nothing_is_left_to_free(ulong removed, string expected)
    {
        _services.Stat.RepoSize = 1000;
        _services.Stat.WaitingUploads = 1;
        _services.Removed.Bytes = removed;
        await _worker.StepAsync(default);
        Assert.Equal(["Collect", expected], _services.Changes);
    }

    [Fact]
    public async Task A_waiting_upload_does_not_fail_while_purged_content_is_being_checked()
    {
        _services.Stat.RepoSize = 1000;
        _services.Stat.WaitingUploads = 1;
        _services.Removed.Bytes = 0;
        _services.Queue.UnpinQueued = 1;
        await _worker.StepAsync(default);
        Assert.Equal(["Collect"], _services.Changes);

        _services.Queue.UnpinQueued = 0;
        await _worker.StepAsync(default);
        Assert.Equal(["Collect", "RejectWaitingUploads"], _services.Changes);
    }

    [Fact]
    public async Task After_graces_have_ended_the_next_collection_waits_for_their_unpins()
    {
        _services.Stat.RepoSize = 1000;
        await _worker.StepAsync(default);
        _services.Changes.Clear();
        _services.Queue.UnpinQueued = 1;
        _peer.Clock.Advance(TimeSpan.FromSeconds(10));
        await _worker.StepAsync(default);
        Assert.Empty(_services.Changes);

        _services.Queue.UnpinQueued = 0;
        await _worker.StepAsync(default);
        Assert.Equal("Collect", _services.Changes[0]);
    }

    [Fact]
    public async Task A_block_that_stops_a_collection_is_healed_and_named_until_then()
    {
        _services.Queue.SecondsSinceCollection = (ulong)Day.TotalSeconds;
        _services.Collected.UnreadableBlocks.Add(Content.ToByteString());
        _services.Healing.Obstacle = "no peer has it";
        await Assert.ThrowsAsync<ClusterException>(() => _worker.StepAsync(default));
        Assert.Contains($"{Content} to be healed (no peer has it)", _services.Obstacle, StringComparison.Ordinal);

        _services.Healing.Obstacle = "";
        _peer.Clock.Advance(TimeSpan.FromMinutes(1));
        await _worker.StepAsync(default);
        _services.Collected.UnreadableBlocks.Clear();
        _peer.Clock.Advance(TimeSpan.FromSeconds(10));
        await _worker.StepAsync(default);

        Assert.Equal(["Collect", "Scrub", "HealContent", "Collect", "HealContent", "Collect"], _services.Changes);
        Assert.Empty(_services.Obstacle);
    }

    private async Task AddWaitingPinAsync(ulong bytes, bool isListed)
    {
        _services.Stat.RepoSize = 500;
        _services.Stat.WaitingPins.Add(new V1.RepoStatResponse.Types.WaitingPin { Cid = Content.ToByteString(), Bytes = bytes });
        var pin = new Model.Pin { Cid = Content, Allocations = [TestPeer.Self], Options = new() { Replication = new(1, 1) } };
        if (isListed)
            await _peer.Consensus.CommitAsync([StateOperation.Put(pin)], default);
    }

    private sealed class FakeServices : CallInvoker
    {
        private static readonly Task<Metadata> NoHeaders = Task.FromResult(Metadata.Empty);

        public V1.RepoStatResponse Stat { get; } = new() { RepoSize = 100, StorageMax = 1000 };

        public V1.QueueSizeResponse Queue { get; } = new() { Sequence = 1 };

        public V1.RepoGcResponse Collected { get; } = new();

        public V1.MeasureGraceResponse Removed { get; } = new() { Bytes = 1000 };

        public V1.HealContentResponse Healing { get; } = new();

        public string Obstacle { get; private set; } = "";

        /// <summary>The calls that change something.</summary>
        public List<string> Changes { get; } = [];

        public override AsyncUnaryCall<TResponse> AsyncUnaryCall<TRequest, TResponse>(
            Method<TRequest, TResponse> method, string? host, CallOptions options, TRequest request) =>
            new(Task.FromResult((TResponse)Respond(method.Name, request)), NoHeaders, () => default, () => [], () => { });

        public override AsyncServerStreamingCall<TResponse> AsyncServerStreamingCall<TRequest, TResponse>(
            Method<TRequest, TResponse> method, string? host, CallOptions options, TRequest request) =>
            new(new OneMessage<TResponse>((TResponse)Respond(method.Name, request)), NoHeaders, () => default, () => [], () => { });

        public override TResponse BlockingUnaryCall<TRequest, TResponse>(
            Method<TRequest, TResponse> method, string? host, CallOptions options, TRequest request) => throw new NotSupportedException();

        public override AsyncClientStreamingCall<TRequest, TResponse> AsyncClientStreamingCall<TRequest, TResponse>(
            Method<TRequest, TResponse> method, string? host, CallOptions options) => throw new NotSupportedException();

        public override AsyncDuplexStreamingCall<TRequest, TResponse> AsyncDuplexStreamingCall<TRequest, TResponse>(
            Method<TRequest, TResponse> method, string? host, CallOptions options) => throw new NotSupportedException();

        private object Respond(string method, object request)
        {
            if (request is V1.NoteCollectionRequest note)
                Obstacle = note.Obstacle;
            else if (method is not ("RepoStat" or "QueueSize" or "MeasureGrace"))
                Changes.Add(method);
            return method switch
            {
                "RepoStat" => Stat,
                "QueueSize" => Queue,
                "MeasureGrace" => Removed,
                "Collect" => Collected,
                "HealContent" => Healing,
                "Scrub" => new V1.ScrubResponse(),
                "Recover" => new V1.PinInfo(),
                "EndOldestGrace" => new V1.EndOldestGraceResponse { Ended = 1, Bytes = 200 },
                _ => new V1.Empty(),
            };
        }
    }

    private sealed class OneMessage<T>(T message) : IAsyncStreamReader<T>
    {
        private int _reads;

        public T Current => message;

        public Task<bool> MoveNext(CancellationToken cancellationToken) => Task.FromResult(_reads++ == 0);
    }

    private sealed class FakeLonePeerCalls : FakePeerCalls
    {
        public override bool IsConnected(PeerId peer) => false;
    }
}
