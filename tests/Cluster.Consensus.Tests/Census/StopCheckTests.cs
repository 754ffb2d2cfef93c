using Cluster.Consensus.Census;
using Cluster.Consensus.Copies;
using Cluster.Consensus.PeerCalls;
using Cluster.Consensus.Placement;
using Cluster.Consensus.Replication;
using Cluster.Consensus.Tests.PeerRpc;
using Cluster.Model;
using Cluster.Pinset.SystemRecords;
using Microsoft.Extensions.DependencyInjection;
using static Cluster.Consensus.Tests.TestPeer;
using static Cluster.Contracts.V1.CopyState;

namespace Cluster.Consensus.Tests.Census;

/// <summary>What the real census, stop check and drain say about pin 1, in CRDT mode with the peers 0 to 2. Peer 2 is to stop.</summary>
public sealed class StopCheckTests : IAsyncLifetime
{
    private readonly FakeReportSource _reports = new();
    private readonly TestPeer _peer;

    public StopCheckTests() => _peer = new(
        wrap: static inner => new FakePeersetConsensus(inner, Self),
        replace: services => services.AddSingleton<ICopyReportSource>(_reports).AddSingleton<ICopyCensus, CopyCensus>());

    private ICopyCensus Census => _peer.Get<ICopyCensus>();

    private FakePeersetConsensus Peerset => (FakePeersetConsensus)_peer.Consensus;

    public async ValueTask InitializeAsync()
    {
        Peerset.Members.UnionWith([Id(1), Id(2)]);
        Peerset.Trusted.UnionWith(Peerset.Members);
        Array.ForEach([0, 1, 2], peer => _reports.Set(peer));
        _peer.HaveFreeSpace(0, 1, 2);
        await _peer.Get<KnownMembers>().GetQuorumAsync(default);
    }

    public ValueTask DisposeAsync() => _peer.DisposeAsync();

    [Fact]
    public async Task A_pin_on_all_peers_is_safe_only_after_one_other_peer_has_hashed_it()
    {
        await PinAsync();
        _peer.Copies.Confirms = false;
        Assert.Equal(("verifying", "confirming"), (await CheckStopAsync(), await DrainAsync()));
        _peer.Copies.Confirms = true;
        Assert.Equal(("ok", "done"), (await CheckStopAsync(), await DrainAsync()));
        Assert.NotEqual(Id(2), Assert.Single(_peer.Copies.Requested.Distinct()));
    }

    [Theory]
    [InlineData(Contracts.V1.PeerPresence.Unreachable)]
    [InlineData(Contracts.V1.PeerPresence.IpfsDown)]
    public async Task A_drain_does_not_end_between_the_failure_of_its_peer_and_the_end_of_its_pings(Contracts.V1.PeerPresence presence)
    {
        _reports.Set(2)[0].Header.Presence = presence;
        Assert.False((await _peer.Get<MoveSurvey>().SurveyDrainAsync(Id(2), default)).Settled);
    }

    [Theory]
    [InlineData(PeerPresence.Present, Unspecified, "ok")]
    [InlineData(PeerPresence.Present, Good, "verifying")]
    [InlineData(PeerPresence.Present, Waiting, "verifying")]
    [InlineData(PeerPresence.Present, Unknown, "verifying")]
    [InlineData(PeerPresence.Lagging, Unspecified, "verifying")]
    [InlineData(PeerPresence.IpfsDown, Unspecified, "verifying")]
    [InlineData(PeerPresence.Unreachable, Unspecified, "verifying")]
    public async Task A_volunteer_may_stop_without_a_hash_only_if_it_reports_that_it_has_skipped_the_pin(
        PeerPresence presence, CopyState state, string result)
    {
        await PinAsync();
        _peer.Metrics.Update(
            [new Metric { Name = "tag:volunteer", Peer = Id(2), Value = "20000000", Valid = true, Expire = long.MaxValue }], []);
        var header = _reports.Set(2, state == Unspecified ? [] : [(1, state)])[0].Header;
        header.Presence = presence;
        header.ListsGood = true;

        _peer.Copies.Confirms = false;
        Assert.Equal(result, await CheckStopAsync());
        _peer.Copies.Confirms = true;
        Assert.Equal("ok", await CheckStopAsync());
    }

    [Fact]
    public async Task A_drain_waits_for_an_upload_that_the_pinset_does_not_list()
    {
        Assert.True((await _peer.Get<MoveSurvey>().SurveyDrainAsync(Id(2), default)).Settled);
        _peer.Copies.UnreportedUploads = [new()];
        Assert.True(await _peer.Get<MoveSurvey>().SurveyDrainAsync(Id(2), default) is { Settled: false, Blocked: 1 });
    }

    [Fact]
    public async Task A_peer_may_not_stop_while_the_record_of_an_upload_may_not_have_spread()
    {
        Assert.Equal(0, await CountAsync());
        _peer.Copies.UnreportedUploads = [new() { Sender = Google.Protobuf.ByteString.CopyFrom(Id(1).Bytes) }];
        await AssertRejectedAsync($"an upload that {Id(1)} has not reported");
        _peer.Copies.UnreportedUploads = null;
        await AssertRejectedAsync("has not listed its latest uploads");
        _peer.Copies.UnreportedUploads = [];
        _reports.Set(2)[0].Header.Presence = PeerPresence.Lagging;
        await AssertRejectedAsync("pins that this peer has not heard of");

        async Task<long> CountAsync() => (await _peer.Get<CopyQueries>()
            .SummarizeAsync(new() { Stopping = { Google.Protobuf.ByteString.CopyFrom(Id(2).Bytes) } }, default)).LastCopies;

        async Task AssertRejectedAsync(string reason) =>
            Assert.Contains(reason, (await Assert.ThrowsAsync<ClusterException>(CountAsync)).Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_forgotten_peer_can_be_drained_while_a_member_waits_for_its_upload()
    {
        await Assert.ThrowsAsync<ClusterException>(StartAsync);
        _peer.Copies.UnreportedUploads = [new() { Sender = Google.Protobuf.ByteString.CopyFrom(Id(7).Bytes) }];
        await StartAsync();
        Assert.Equal(Id(7), Assert.Single(_peer.Consensus.State.Jobs.All).Peer);

        Task StartAsync() => _peer.Get<PlacementCommands>().StartAsync(ClusterJobType.Drain, Id(7), default);
    }

    [Fact]
    public async Task A_plan_of_a_drain_and_a_maintenance_have_nothing_hashed()
    {
        await PinAsync();
        Assert.Equal(1, (await _peer.Get<MoveSurvey>().SurveyDrainAsync(Id(2), default)).Confirming);
        await _peer.Get<PlacementCommands>().StartMaintenanceAsync(Id(2), TimeSpan.FromHours(1), default);
        Assert.Empty(_peer.Copies.Requested);
    }

    [Theory]
    [InlineData(2)]
    [InlineData(1)]
    public async Task Uploaded_parts_of_a_DAG_forbid_the_stop_whoever_is_allocated(int allocated)
    {
        await PinAsync(allocated);
        _reports.Set(allocated, (1, Failed));
        _peer.Copies.Pinned[Id(2)] = false;
        Assert.Equal("ok", await CheckStopAsync());
        _peer.Copies.Pinned[Id(2)] = true;
        Assert.Equal("last copy", await CheckStopAsync());
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task The_drain_of_a_dead_peer_ignores_pins_from_after_its_start(bool isOnAllPeers)
    {
        Silence(2, PeerPresence.Unreachable);
        Assert.Equal("done", await DrainAsync());
        _peer.Clock.Advance(TimeSpan.FromMinutes(1));
        await PinAsync(isOnAllPeers ? [] : [1]);
        Array.ForEach([0, 1], peer => _reports.Set(peer, (1, Failed)));
        Assert.Equal("done", await SurveyDrainAsync());
    }

    [Theory]
    [InlineData(false, Waiting, "fetching")]
    [InlineData(true, Waiting, "fetching")]
    [InlineData(false, Failed, "blocked")]
    [InlineData(true, Failed, "blocked")]
    [InlineData(false, Good, "done")]
    [InlineData(true, Good, "done")]
    public async Task A_pin_that_was_repeated_after_the_death_of_its_holder_needs_another_copy_before_the_drain_ends(
        bool isOnAllPeers, CopyState state, string expected)
    {
        await PinAsync(isOnAllPeers ? [] : [2]);
        Silence(2, PeerPresence.Unreachable);
        await PinAsync(isOnAllPeers ? [] : [1]);
        int[] holders = isOnAllPeers ? [0, 1] : [1];
        Array.ForEach(holders, peer => _reports.Set(peer, (1, state)));
        Assert.Equal(expected, await DrainAsync());
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_drain_believes_the_report_of_a_peer_whose_pings_have_expired(bool isOnAllPeers)
    {
        Silence(2, PeerPresence.Present);
        await PinAsync(isOnAllPeers ? [] : [1]);
        Array.ForEach([0, 1], peer => _reports.Set(peer, (1, Failed)));
        _reports.Set(2, (1, isOnAllPeers ? Good : Retained));
        Assert.NotEqual("done", await DrainAsync());
    }

    [Fact]
    public async Task The_drain_of_a_dead_peer_is_blocked_instead_of_waiting_for_its_report()
    {
        await PinAsync(1);
        Silence(2, PeerPresence.Unreachable);
        await _peer.Get<ClusterJobWriter>().SetAsync(ClusterJobType.Maintenance, Id(1), TimeSpan.FromHours(1), default);
        Assert.Equal("blocked", await DrainAsync());
    }

    [Fact]
    public async Task Damaged_copies_elsewhere_forbid_the_stop()
    {
        await PinAsync();
        Array.ForEach([0, 1], peer => _reports.Set(peer, (1, Damaged)));
        Assert.Equal(("last copy", "blocked"), (await CheckStopAsync(), await DrainAsync()));
    }

    [Theory]
    [InlineData(ClusterJobType.Drain)]
    [InlineData(ClusterJobType.Maintenance)]
    public async Task A_copy_on_another_peer_that_is_leaving_does_not_count(ClusterJobType type)
    {
        await PinAsync();
        await _peer.ForceAsync(new ClusterJob(type, Id(0)).ToPin(), new ClusterJob(type, Id(1)).ToPin());
        Assert.Equal(("last copy", "blocked"), (await CheckStopAsync(), await DrainAsync()));
    }

    [Fact]
    public async Task A_copy_that_is_retained_or_being_moved_away_does_not_count()
    {
        await PinAsync(2);
        _reports.Set(1, (1, Retained));
        Assert.Equal("last copy", await CheckStopAsync());
        _reports.Set(1);
        await _peer.ForceAsync(_peer.State.Find(Cid(1))! with { Allocations = [Id(1), Id(2)], LeavingPeers = [Id(1)] });
        Assert.Equal("last copy", await CheckStopAsync());
    }

    [Fact]
    public async Task A_copy_in_the_same_IPFS_daemon_survives_a_departure_but_not_the_machine()
    {
        await PinAsync(1, 2);
        _reports.Set(1)[0].Header.IpfsPeerId = "ipfs2";
        Assert.Equal(("last copy", "ok"), (await CheckStopAsync(), await CheckStopAsync(losesIpfsDaemon: false)));
    }

    [Theory]
    [InlineData(false, PeerPresence.Unreachable)]
    [InlineData(true, PeerPresence.Unreachable)]
    [InlineData(false, PeerPresence.IpfsDown)]
    public async Task A_silent_peer_may_have_the_only_copy(bool isOnAllPeers, PeerPresence presence)
    {
        await PinAsync(isOnAllPeers ? [] : [1]);
        Array.ForEach([0, 1], peer => _reports.Set(peer, (1, Waiting)));
        Silence(2, presence);
        Assert.Equal(("last copy", "blocked", PinHealth.Unavailable), (await CheckStopAsync(), await DrainAsync(), await GetHealthAsync()));

        Array.ForEach([0, 1], peer => _reports.Set(peer));
        Assert.Equal(("ok", "done"), (await CheckStopAsync(), await DrainAsync()));
    }

    [Fact]
    public async Task A_pin_that_was_made_after_a_peer_fell_silent_is_pending()
    {
        Silence(2, PeerPresence.Unreachable);
        await _peer.PinAsync(Request(1, Factors(-1, -1)));
        Array.ForEach([0, 1], peer => _reports.Set(peer, (1, Waiting)));
        Assert.Equal(PinHealth.Pending, await GetHealthAsync());
    }

    [Theory]
    [InlineData(Waiting, false, "ok", "done")]
    [InlineData(Waiting, true, "last copy", "fetching")]
    [InlineData(Waiting, null, "last copy", "fetching")]
    [InlineData(Failed, null, "ok", "done")]
    [InlineData(Failed, true, "last copy", "fetching")]
    public async Task Content_without_a_copy_blocks_only_a_peer_that_may_have_it(CopyState own, bool? isPinned, string stop, string drain)
    {
        await PinAsync();
        Array.ForEach([0, 1], peer => _reports.Set(peer, (1, Waiting)));
        _reports.Set(2, (1, own));
        _peer.Copies.Pinned[Id(2)] = isPinned;
        Assert.Equal((stop, drain), (await CheckStopAsync(), await DrainAsync()));
    }

    [Theory]
    [InlineData(false, 1, 0, PinHealth.Pending)]
    [InlineData(true, 1, 0, PinHealth.Unavailable)]
    [InlineData(false, 2, 0, PinHealth.Unavailable)]
    [InlineData(false, 2, 5, PinHealth.Pending)]
    public async Task Only_a_first_fetch_that_may_succeed_is_pending(bool mayBeLost, int attempts, int blocks, PinHealth expected)
    {
        await PinAsync(1);
        var copy = _reports.Set(1, (1, Waiting))[1].Copies[0];
        copy.MayBeLost = mayBeLost;
        copy.Attempts = attempts;
        copy.Fetch = new() { Blocks = blocks };
        Assert.Equal(expected, await GetHealthAsync());
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_peer_that_was_silent_is_asked_again_when_it_sends_pings(bool sendsPings)
    {
        await PinAsync(1);
        _peer.Clock.Advance(TimeSpan.FromHours(2));
        _peer.HaveFreeSpace(sendsPings ? [0, 1, 2] : [0, 2]);
        var summary = await Census.TakeAsync(new() { SilentUnlessPinging = [Id(1)] }, null, default);
        Assert.Equal(sendsPings, summary.Peers.Single(peer => peer.Peer == Id(1)).Presence == PeerPresence.Present);
    }

    [Theory]
    [InlineData("", PinHealth.Unfetched)]
    [InlineData("a holder does not vouch", PinHealth.Unavailable)]
    [InlineData("a holder may have lost it", PinHealth.Unavailable)]
    [InlineData("a holder is late, and no user has requested it", PinHealth.Unavailable)]
    [InlineData("a holder is silent", PinHealth.Unavailable)]
    [InlineData("another member is silent", PinHealth.Unavailable)]
    public async Task A_failed_first_fetch_of_users_is_a_loss_in_any_doubt(string doubt, PinHealth expected)
    {
        await PinAsync(0, 1);
        var copies = Array.ConvertAll([0, 1], peer => _reports.Set(peer, (1, Failed))[1].Copies[0]);
        copies[0].FirstFetch = true;
        copies[1].FirstFetch = doubt != "a holder does not vouch";
        copies[1].LateHolder = doubt.StartsWith("a holder is late", StringComparison.Ordinal);
        copies[1].MayBeLost = doubt == "a holder may have lost it" || copies[1].LateHolder;
        if (doubt.EndsWith("silent", StringComparison.Ordinal))
            _reports.Errors[Id(doubt == "a holder is silent" ? 1 : 2)] = new PeerError(PeerFailure.Unreachable, "down").ToException();
        Assert.Equal(expected, await GetHealthAsync());
    }

    [Theory]
    [InlineData(PeerFailure.Busy, true, Unknown)]
    [InlineData(PeerFailure.TimedOut, true, Unknown)]
    [InlineData(PeerFailure.TimedOut, false, Absent)]
    [InlineData(PeerFailure.Unreachable, true, Absent)]
    public async Task A_busy_or_slow_peer_that_pings_has_unknown_copies_and_no_vote(PeerFailure failure, bool pings, CopyState expected)
    {
        await PinAsync(1, 2);
        if (!pings)
            _peer.Clock.Advance(TimeSpan.FromHours(2));
        _reports.Errors[Id(1)] = _reports.Errors[Id(2)] = new PeerError(failure, "no report").ToException();
        var pin = (await Census.CountAsync([Cid(1)], default))[Cid(1)];
        Assert.All(pin.Copies, copy => Assert.Equal(expected, copy.State));
        Assert.Equal(Standing.Minority, pin.Standing);
    }

    [Fact]
    public async Task Concurrent_counts_of_given_pins_share_their_requests()
    {
        await PinAsync();
        Array.ForEach([0, 1, 2], peer => _reports.Set(peer, (1, Good)));
        var gate = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        _reports.BeforeEach = () => gate.Task;
        var counts = Enumerable.Range(2, 200).Select(other => Census.CountAsync([Cid(1), Cid(other)], default)).ToList();
        gate.SetResult();
        Assert.All(await Task.WhenAll(counts), count => Assert.Equal(3, count[Cid(1)].Count.Good));
        Assert.Equal(3 * 5, _reports.Requests.Count);
    }

    [Fact]
    public async Task Concurrent_counts_of_all_pins_share_the_next_one_also_if_the_first_caller_gives_up()
    {
        await PinAsync();
        var began = new TaskCompletionSource();
        var gate = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        _reports.BeforeEach = () =>
        {
            began.TrySetResult();
            return gate.Task;
        };
        var shared = new SharedCount(Census, new CensusQuery());
        using var cancellation = new CancellationTokenSource();
        var first = shared.TakeAsync(cancellation.Token);
        await began.Task;
        var later = Enumerable.Range(0, 100).Select(_ => shared.TakeAsync(default)).ToList();
        await cancellation.CancelAsync();
        gate.SetResult();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => first);
        Assert.All(await Task.WhenAll(later), summary => Assert.Equal(1, summary.Pins[PinHealth.Healthy]));
        Assert.Equal(3 * 2, _reports.Requests.Count);
    }

    /// <summary>Pins on the given peers, or on all.</summary>
    private async Task PinAsync(params int[] peers)
    {
        var options = peers.Length == 0 ? Factors(-1, -1) : Factors(1, peers.Length);
        await _peer.ForceAsync(Request(1, options) with { Allocations = [.. peers.Select(Id)], Timestamp = GoTime.Now(_peer.Clock) });
    }

    private void Silence(int peer, PeerPresence presence)
    {
        _peer.Clock.Advance(TimeSpan.FromHours(2));
        _peer.HaveFreeSpace(0, 1);
        Peerset.Members.Remove(Id(peer));
        _reports.Set(peer)[0].Header.Presence = presence;
    }

    private async Task<PinHealth> GetHealthAsync() =>
        (await Census.TakeAsync(new(), null, default)).Pins.Single(static pins => pins.Value == 1).Key;

    private async Task<string> CheckStopAsync(bool losesIpfsDaemon = true)
    {
        var check = _peer.Get<StopCheckFactory>().Create(new StopCheckOptions { HashTimeout = TimeSpan.Zero });
        var summary = await check.CountAsync(new CensusQuery { Leaving = [Id(2)], LosesIpfsDaemons = losesIpfsDaemon }, default);
        return summary.Verifying > 0 ? "verifying" : summary.LastCopies > 0 ? "last copy" : "ok";
    }

    private async Task<string> DrainAsync()
    {
        await _peer.Get<ClusterJobWriter>().SetAsync(ClusterJobType.Drain, Id(2), null, default);
        return await SurveyDrainAsync();
    }

    private async Task<string> SurveyDrainAsync()
    {
        // The check counts the pins that are being verified again, and such a report lists good copies too.
        if (!_peer.Copies.Confirms)
            Array.ForEach([0, 1, 2], peer => _reports.Set(peer, (1, Good)));
        var survey = _peer.Get<MoveSurvey>().SurveyDrainAsync(Id(2), default);
        await _peer.Clock.PassUntilAsync(survey, TimeSpan.FromSeconds(1));
        return await survey switch
        {
            { Blocked: > 0 } => "blocked",
            { Confirming: > 0 } => "confirming",
            { Fetching: > 0 } => "fetching",
            { Settled: true } => "done",
            var other => other.ToString(),
        };
    }
}
