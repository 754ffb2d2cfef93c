using Cluster.Consensus.Census;
using Cluster.Consensus.Pinning;
using Cluster.Consensus.Tests.Sites;
using Cluster.Consensus.Users;
using Cluster.Model;
using Cluster.Model.PinningService;
using Cluster.Pinset.SystemRecords;
using Ipld;
using Microsoft.Extensions.Logging.Abstractions;
using static Cluster.Consensus.Tests.Users.UserActions;

namespace Cluster.Consensus.Tests.Users;

public sealed class RequestAuditorTests : IAsyncLifetime, ICopyCensus
{
    private static readonly PeerCopy Waiting = new(TestPeer.Self, CopyState.Waiting);

    private readonly TestPeer _peer = new();
    private readonly Dictionary<Cid, PeerCopy> _copies = [];
    private readonly HashSet<Cid> _paused = [];
    private bool _isMemberOff;
    private bool _isHolderTrusted = true;
    private bool _mayBeLost;
    private RequestAuditor _auditor = null!;

    private RemovalGate Gate => new(_peer.Consensus, _peer.ExpiryClock, this, _peer.Clock, NullLogger.Instance);

    private RequestExpirer Expirer => new(_peer.Consensus, Gate, this, _peer.Settings, _peer.Clock);

    private (long Pins, long Bytes) Usage => (_peer.State.Owners.GetUsage("alice").Pins, _peer.State.Owners.GetUsage("alice").Bytes);

    public async ValueTask InitializeAsync()
    {
        StartAuditor();
        await _peer.ForceAsync((Alice with { MaxBytes = 1000, FetchTimeout = TimeSpan.FromHours(1) }).ToPin(), Bob.ToPin());
        await Alice.PinAsync(_peer, 1);
    }

    public async ValueTask DisposeAsync() => await _peer.DisposeAsync();

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_fetch_stops_at_the_quota_unless_another_user_needs_it(bool isShared)
    {
        await Alice.PinAsync(_peer, 2);
        await Bob.PinAsync(_peer, isShared ? 1 : 3);
        Assert.Empty(await ReportAsync(Waiting with { FetchedBytes = 1000 }));
        Assert.StartsWith("quota exceeded", await ReportAsync(Waiting with { FetchedBytes = 1001 }));
        Assert.Equal(isShared, _peer.State.Contains(TestPeer.Cid(1)));
        Assert.Empty(Alice.FindRequest(_peer, 2)!.Failure);
        Assert.Equal((2, 0), Usage);

        // The size belongs to the content, and so is still known if another user has kept that.
        await Alice.PinAsync(_peer, 1);
        Assert.Equal(isShared, (await ReportAsync(Waiting)).StartsWith("quota exceeded", StringComparison.Ordinal));
        Assert.Equal((2, 0), Usage);
    }

    [Fact]
    public async Task Whole_content_stays_beyond_the_quota_and_blocks_further_pins()
    {
        Assert.Empty(await ReportAsync(Waiting with { State = CopyState.Good, Size = 5000 }));
        Assert.Empty(await ReportAsync(Waiting, hours: 2));
        await AssertFailsAsync(ClusterErrorKind.Denied, "5.0 kB of 1.0 kB: remove pins", Alice.PinAsync(_peer, 2));
        await Alice.PinAsync(_peer, 1, new PinOptions { Name = "renamed" });
        Assert.Equal((1, 5000), Usage);
        await Alice.UnpinAsync(_peer, 1);
        Assert.Equal(default, Usage);
    }

    [Fact]
    public async Task Content_that_nobody_has_fails_after_the_timeout_if_all_holders_say_so()
    {
        Assert.Empty(await ReportAsync(Waiting));
        Assert.Empty(await ReportAsync(Waiting with { State = CopyState.Absent }, hours: 2));
        Assert.Equal("no part of the content was found within 1h0m0s", await ReportAsync(Waiting));
        Assert.False(_peer.State.Contains(TestPeer.Cid(1)));
    }

    [Fact]
    public async Task The_time_in_a_queue_does_not_count_towards_the_fetch_timeout()
    {
        Assert.Empty(await ReportAsync(Waiting with { SearchTime = TimeSpan.Zero }, hours: 5));
        Assert.Empty(await ReportAsync(Waiting with { SearchTime = TimeSpan.FromMinutes(59) }));
        Assert.StartsWith("no part of the content", await ReportAsync(Waiting with { SearchTime = TimeSpan.FromHours(1) }));
    }

    [Fact]
    public void The_holder_that_has_searched_least_decides_and_an_older_peer_does_not()
    {
        TimeSpan?[] times = [TimeSpan.FromHours(2), null, TimeSpan.FromMinutes(1)];
        Assert.Equal(times[2], FetchState.FromCopies([.. times.Select(time => Waiting with { SearchTime = time })], _ => true).SearchTime);
    }

    [Theory]
    [InlineData(false, false, true)]
    [InlineData(false, true, true)]
    [InlineData(true, false, true)]
    [InlineData(true, true, false)]
    public async Task Content_that_may_be_lost_times_out_only_on_a_peer_that_has_watched_it(bool startsLater, bool mayBeLost, bool fails)
    {
        _mayBeLost = mayBeLost;
        _peer.Clock.Advance(TimeSpan.FromMinutes(1));
        if (startsLater)
            StartAuditor();

        Assert.Equal(fails, (await ReportAsync(Waiting, hours: 2)).Length > 0);
        Assert.Equal(!fails, _peer.State.Contains(TestPeer.Cid(1)));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_version_without_a_copy_times_out_only_if_it_was_never_live(bool wasLive)
    {
        await _peer.AddSiteAsync("alice");
        await _peer.PublishAsync(2, Alice.GetScope());
        if (wasLive)
            await _peer.PromoteAsync();

        await ReportAsync(Waiting, hours: 2);

        Assert.Equal(wasLive, _peer.GetVersions().Single().Failure is null);
        Assert.Equal(wasLive, _peer.State.Contains(TestPeer.Cid(2)));
    }

    [Fact]
    public async Task A_user_beyond_the_quota_neither_retries_nor_replaces_an_empty_request()
    {
        await Alice.PinAsync(_peer, 2);
        _copies[TestPeer.Cid(2)] = Waiting with { State = CopyState.Good, Size = 5000 };
        Assert.StartsWith("quota exceeded", await ReportAsync(Waiting));
        await AssertFailsAsync(ClusterErrorKind.Denied, "5.0 kB of 1.0 kB", Alice.PinAsync(_peer, 1));
        await AssertFailsAsync(ClusterErrorKind.Denied, "5.0 kB of 1.0 kB", ReplaceAsync(1, 3));
        await ReplaceAsync(2, 3);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_replaced_version_counts_until_the_new_one_has_a_reliable_copy(bool isUpdate)
    {
        await Alice.UnpinAsync(_peer, 1);
        await Alice.UploadAsync(_peer, 2, 900);
        await (isUpdate ? Alice.PinAsync(_peer, 1, new PinOptions { PinUpdate = TestPeer.Cid(2) }) : ReplaceAsync(2, 1));
        Assert.Empty(await ReportAsync(Waiting with { FetchedBytes = 10 }));
        if (isUpdate)
            await Alice.UnpinAsync(_peer, 2);
        await Alice.PinAsync(_peer, 1, new PinOptions { Name = "renamed" });
        await Expirer.StepAsync(default);
        Assert.Equal((1, 910), Usage);
        Assert.Empty(await ReportAsync(Waiting with { State = CopyState.Good, Size = 50 }));
        _isHolderTrusted = false;
        await Expirer.StepAsync(default);
        Assert.Equal((1, 950), Usage);
        _isHolderTrusted = true;
        await Expirer.StepAsync(default);
        Assert.Equal((1, 50), Usage);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task The_last_whole_version_stays_through_any_number_of_failures(bool failsWhileHidden)
    {
        await _peer.ForceAsync((Alice with { MaxPins = 1, MaxBytes = 1000, FetchTimeout = TimeSpan.FromHours(1) }).ToPin());
        await Alice.UnpinAsync(_peer, 1);
        await Alice.UploadAsync(_peer, 2, failsWhileHidden ? 900 : 1000);
        for (var version = 2; version < 60; version++)
        {
            // Kubo's MFS policy also repeats a failed version.
            await ReplaceAsync(version, version + 1);
            if (!failsWhileHidden || version % 2 == 0)
                await FailFetchesAsync();
            if (version % 4 == 0)
                await ReplaceAsync(version + 1, version + 1);
            if (!failsWhileHidden)
                await FailFetchesAsync();
            await Expirer.StepAsync(default);
            Assert.True(_peer.State.Contains(TestPeer.Cid(2)));
        }

        Assert.InRange(_peer.State.Owners.GetUsage("alice").Hidden, 1, 3);
        await ReplaceAsync(60, 1);
        Assert.Empty(await ReportAsync(Waiting with { State = CopyState.Good, Size = 50 }));
        for (var step = 0; step < 3; step++)
            await Expirer.StepAsync(default);
        Assert.Equal((1, 50), Usage);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task The_last_whole_version_outlasts_updates_whose_sources_are_unpinned(bool fails)
    {
        await Alice.UploadAsync(_peer, 2, 900);
        for (var version = 2; version < 5; version++)
        {
            await Alice.PinAsync(_peer, version + 1, new PinOptions { PinUpdate = TestPeer.Cid(version) });
            await Alice.UnpinAsync(_peer, version);
            if (fails)
                await FailFetchesAsync();
            for (var step = 0; step < 3; step++)
                await Expirer.StepAsync(default);
            Assert.True(_peer.State.Contains(TestPeer.Cid(2)));
        }
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_replaced_version_counts_while_another_party_waits_for_the_new_one(bool arrives)
    {
        await Alice.UnpinAsync(_peer, 1);
        await Alice.UploadAsync(_peer, 2, 900);
        await ReplaceAsync(2, 1);
        await Bob.PinAsync(_peer, 1);
        await Alice.UnpinAsync(_peer, 1);
        await Expirer.StepAsync(default);
        Assert.Equal((0, 900), Usage);

        if (arrives)
            _copies[TestPeer.Cid(1)] = Waiting with { State = CopyState.Good, Size = 50 };
        else
            await Bob.UnpinAsync(_peer, 1);
        await Expirer.StepAsync(default);
        Assert.Equal(default, Usage);
    }

    [Fact]
    public async Task The_source_of_an_update_counts_beyond_its_expiry_also_if_the_target_was_pinned_before()
    {
        var end = GoTime.Now(_peer.Clock).Add(GoDuration.FromSeconds(600));
        await Alice.UploadAsync(_peer, 2, 900, new PinOptions { ExpireAt = end });
        await Alice.PinAsync(_peer, 1, new PinOptions { PinUpdate = TestPeer.Cid(2), ExpireAt = end.Add(GoDuration.FromSeconds(9000)) });
        _peer.Clock.Advance(TimeSpan.FromHours(1));
        await Expirer.StepAsync(default);

        Assert.Equal((1, 900), Usage);
    }

    [Fact]
    public async Task Unfinished_versions_that_have_replaced_each_other_end_with_the_last_request()
    {
        await ReplaceAsync(1, 2);
        await ReplaceAsync(2, 1);
        await Alice.UnpinAsync(_peer, 1);
        for (var step = 0; step < 3; step++)
            await Expirer.StepAsync(default);

        Assert.Equal(0, _peer.State.Owners.GetUsage("alice").Hidden);
    }

    [Fact]
    public async Task Only_its_owner_finds_and_reads_a_kept_version()
    {
        await Alice.UnpinAsync(_peer, 1);
        await Alice.UploadAsync(_peer, 2, 900);
        await ReplaceAsync(2, 1);
        await FailFetchesAsync();

        var counts = await _peer.Get<Consensus.Search.PinCounter>().CountAsync(Alice.GetScope(), [TestPeer.Cid(1)], default);
        Assert.Equal(TestPeer.Cid(2).Bytes, Assert.Single(counts[0].KeptVersions).Span);
        Assert.NotNull(_peer.Operations.FindReadable(Alice.GetScope(), TestPeer.Cid(2)));
        Assert.Null(_peer.Operations.FindReadable(Bob.GetScope(), TestPeer.Cid(2)));
        Assert.Null(await _peer.Operations.FindAsync(Alice.GetScope(), TestPeer.Cid(2), default));
    }

    [Fact]
    public async Task A_replaced_version_stays_while_its_successor_may_be_in_a_gap_of_the_history()
    {
        await Alice.UnpinAsync(_peer, 1);
        await Alice.UploadAsync(_peer, 2, 900);
        await ReplaceAsync(2, 1);
        await _peer.Consensus.CommitAsync(RequestPlanner.PlanRemoval([Alice.FindRequest(_peer, 1)!]), default);

        await _peer.DuringGapAsync(() => Expirer.StepAsync(default));
        Assert.True(_peer.State.Contains(TestPeer.Cid(2)));
        await Expirer.StepAsync(default);
        Assert.False(_peer.State.Contains(TestPeer.Cid(2)));
    }

    [Fact]
    public async Task An_upload_counts_at_once_and_is_not_given_up()
    {
        await Alice.UploadAsync(_peer, 1, 700);
        Assert.Empty(await ReportAsync(Waiting, hours: 2));
        await AssertFailsAsync(ClusterErrorKind.Denied, "700 B of 1.0 kB", Alice.UploadAsync(_peer, 2, 301));
    }

    [Fact]
    public async Task An_imported_state_has_its_users_and_is_measured_but_never_given_up()
    {
        var export = CrdtReplication.CrdtTestPeer.Export(_peer.State);
        await _peer.Consensus.ImportAsync(new MemoryStream(System.Text.Encoding.UTF8.GetBytes(export)), new(), default);
        Assert.Equal(1000, _peer.State.Access.Current.Users["alice"].MaxBytes);
        Assert.Empty(await ReportAsync(Waiting with { FetchedBytes = 5000 }, hours: 2));
        Assert.Equal((1, 5000), Usage);
    }

    [Fact]
    public async Task An_expiry_ends_only_the_request_that_has_it()
    {
        var end = _peer.Clock.GetUtcNow().AddHours(1);
        await Bob.PinAsync(_peer, 1, new PinOptions { ExpireAt = GoTime.FromDateTimeOffset(end) });
        await Expirer.StepAsync(default);
        Assert.NotNull(Bob.FindRequest(_peer, 1));
        _peer.Clock.Advance(TimeSpan.FromSeconds(3601));
        await Expirer.StepAsync(default);
        Assert.Null(Bob.FindRequest(_peer, 1));
        Assert.True(_peer.State.Contains(TestPeer.Cid(1)));
    }

    [Fact]
    public void A_follower_cannot_inflate_a_size()
    {
        PeerCopy[] copies = [Waiting with { FetchedBytes = 5 }, Waiting with { Peer = TestPeer.Id(1), FetchedBytes = ulong.MaxValue }];
        Assert.Equal(5, FetchState.FromCopies(copies, peer => peer == TestPeer.Self).Bytes);
        Assert.Equal(5, FetchState.FromCopies(copies, _ => false).Bytes);
    }

    [Fact]
    public void A_size_waits_for_a_follower_that_is_fetching_but_not_for_an_absent_one()
    {
        var good = new PeerCopy(TestPeer.Id(1), CopyState.Good) { Size = 5 };
        Assert.Equal(0, FetchState.FromCopies([good, new(TestPeer.Id(2), CopyState.Waiting)], _ => false).Bytes);
        Assert.Equal(5, FetchState.FromCopies([good, new(TestPeer.Id(2), CopyState.Absent)], _ => false).Bytes);
    }

    [Theory]
    [InlineData("the quota is raised")]
    [InlineData("the largest pin is removed")]
    [InlineData("the member returns")]
    public async Task While_a_member_is_off_all_fetches_of_a_user_over_the_quota_pause_until(string change)
    {
        _isMemberOff = true;
        await Alice.PinAsync(_peer, 2);
        await Bob.PinAsync(_peer, 3);
        await ReportAsync(Waiting with { FetchedBytes = 1000 });
        Assert.Empty(_paused);
        Assert.Empty(await ReportAsync(Waiting with { FetchedBytes = 1001 }));

        // A paused fetch reports no progress.
        Assert.Empty(await ReportAsync(Waiting));
        Assert.Equal([TestPeer.Cid(1), TestPeer.Cid(2)], _paused.Order());

        _isMemberOff = change != "the member returns";
        if (change == "the quota is raised")
            await _peer.ForceAsync((Alice with { MaxBytes = 2000 }).ToPin());
        else if (_isMemberOff)
            await Alice.UnpinAsync(_peer, 1);
        for (var pass = 0; pass < 2; pass++)
            await _auditor.MeasureAsync(SizeQueue.Fetching, _peer.Clock.GetUtcNow(), default);
        Assert.Empty(_paused);
        Assert.Equal(change == "the quota is raised", _peer.State.Contains(TestPeer.Cid(1)));
        Assert.True(_peer.State.Contains(TestPeer.Cid(2)));
    }

    [Theory]
    [InlineData("another user wants it")]
    [InlineData("an administrator wants it")]
    [InlineData("a copy appears")]
    [InlineData("it is moved")]
    public async Task A_paused_fetch_goes_on_if(string change)
    {
        _isMemberOff = true;
        await Alice.PinAsync(_peer, 2);
        await ReportAsync(Waiting with { FetchedBytes = 1001 });
        Assert.Contains(TestPeer.Cid(1), _paused);

        var pin = _peer.State.Find(TestPeer.Cid(1))!;
        if (change == "another user wants it")
            await Bob.PinAsync(_peer, 1);
        else if (change == "an administrator wants it")
            await _peer.Operations.PinAsync(PinScope.All, TestPeer.Request(1), default);
        else if (change == "it is moved")
            await _peer.ForceAsync(pin with { Allocations = [TestPeer.Self, TestPeer.Id(1)], LeavingPeers = [TestPeer.Self] });
        await ReportAsync(change == "a copy appears" ? Waiting with { State = CopyState.Good, Size = 5000 } : Waiting);

        Assert.Equal([TestPeer.Cid(2)], _paused);
    }

    [Fact]
    public async Task Between_two_passes_the_new_and_the_growing_fetches_of_users_with_a_quota_are_measured()
    {
        await Alice.PinAsync(_peer, 2);
        _peer.Clock.Advance(TimeSpan.FromMinutes(2));
        await ReportAsync(Waiting with { FetchedBytes = 10 });
        await Alice.PinAsync(_peer, 3);

        // Each fetch begins when the one before it has been given up.
        foreach (var number in (int[])[1, 2, 3])
        {
            _copies[TestPeer.Cid(number)] = Waiting with { FetchedBytes = 1001 };
            await _auditor.MeasureWatchedAsync(_peer.Clock.GetUtcNow(), default);
            Assert.StartsWith("quota exceeded", Alice.FindRequest(_peer, number)!.Failure);
        }
    }

    [Fact]
    public async Task Neither_an_upload_nor_a_fetch_that_frees_its_old_version_pauses()
    {
        _isMemberOff = true;
        await Alice.UnpinAsync(_peer, 1);
        await Alice.UploadAsync(_peer, 2, 900);
        _copies[TestPeer.Cid(2)] = Waiting with { State = CopyState.Good, Size = 900 };
        await Alice.UploadAsync(_peer, 3, 50);
        await ReplaceAsync(2, 1);
        await ReportAsync(Waiting with { FetchedBytes = 950 });
        Assert.Empty(_paused);
        await ReportAsync(Waiting with { FetchedBytes = 951 });
        Assert.Equal([TestPeer.Cid(1)], _paused);
    }

    async Task<CensusSummary> ICopyCensus.TakeAsync(
        CensusQuery query, Func<PinCensus, ValueTask<bool>>? visit, CancellationToken cancellationToken)
    {
        _paused.UnionWith(query.Pause);
        _paused.ExceptWith(query.Resume);
        var summary = await _peer.Copies.TakeAsync(
            query, counted => visit?.Invoke(WithReportedCopy(counted)) ?? new(true), cancellationToken);
        return _isMemberOff ? summary with { Unheard = [TestPeer.Id(1)] } : summary;
    }

    private PinCensus WithReportedCopy(PinCensus counted)
    {
        var copy = _copies.GetValueOrDefault(counted.Pin.Cid, Waiting);
        copy = copy with { IsReliable = copy.State == CopyState.Good && _isHolderTrusted };
        var count = counted.Count with { Good = copy.State == CopyState.Good ? 1 : 0, Needed = 1 };
        return counted with { Copies = [copy], Count = count, NeverHadCopy = !_mayBeLost };
    }

    private void StartAuditor() => _auditor = new(_peer.Consensus, Gate, this, _peer.Clock, NullLogger.Instance);

    private Task<Pin> ReplaceAsync(int old, int next) => _peer.GetRequests().ReplaceAsync(
        Alice.GetScope(),
        $"{TestPeer.Cid(old)}", new() { Id = new PinningRequestIds(_peer.Clock).Next(), Cid = TestPeer.Cid(next) }, default).AsTask();

    private async Task FailFetchesAsync()
    {
        _peer.Clock.Advance(TimeSpan.FromHours(2));
        await _auditor.MeasureAsync(SizeQueue.Fetching, _peer.Clock.GetUtcNow(), default);
    }

    /// <summary>Reports the copy of the first content, and returns the failure of Alice's request for it.</summary>
    private async Task<string> ReportAsync(PeerCopy copy, int hours = 0)
    {
        _copies[TestPeer.Cid(1)] = copy;
        _peer.Clock.Advance(TimeSpan.FromHours(hours));
        await _auditor.MeasureAsync(SizeQueue.Fetching, _peer.Clock.GetUtcNow(), default);
        await _auditor.MeasureAsync(SizeQueue.Unmeasured, _peer.Clock.GetUtcNow(), default);
        return Alice.FindRequest(_peer, 1)!.Failure;
    }
}
