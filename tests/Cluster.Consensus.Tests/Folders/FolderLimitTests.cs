using Cluster.Consensus.Folders;
using Cluster.Contracts;
using Cluster.Pinset.SystemRecords;
using static Cluster.Consensus.Tests.Folders.FolderPeer;
using static Cluster.Consensus.Tests.Users.UserActions;
using Api = Cluster.Contracts.Api.V1;

namespace Cluster.Consensus.Tests.Folders;

public sealed class FolderLimitTests : IAsyncLifetime
{
    private readonly FolderPeer _folders = new();

    private EndingCalls Calls => _folders.Peer.Get<EndingCalls>();

    public ValueTask InitializeAsync() => _folders.InitializeAsync();

    public ValueTask DisposeAsync() => _folders.DisposeAsync();

    [Fact]
    public async Task A_dry_run_lists_what_the_limits_then_end_and_a_mark_spares_a_version()
    {
        await CreateAsync(Docs, 4);
        await Calls.KeepAsync(Docs, PinScope.All, new() { Version = "2" }, default);

        var planned = await SetAsync(Docs, new() { KeepVersions = 1, DryRun = true });
        Assert.Equal([3, 1], planned.Ending.Select(version => version.Number));
        Assert.Equal([1, 2, 3, 4], _folders.ListKept());
        Assert.Empty(_folders.Peer.State.Folders.Current.Limits);

        var done = await SetAsync(Docs, new() { KeepVersions = 1 });
        Assert.Equal((2, 1), (done.DroppedCount, done.SparedCount));
        Assert.Equal([2, 4], _folders.ListKept());

        await Calls.KeepAsync(Docs, PinScope.All, new() { Version = "2", Clear = true }, default);
        await _folders.Peer.Get<LimitWorker>().StepAsync(default);
        Assert.Equal([4], _folders.ListKept());
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task The_head_that_a_merge_or_a_rollback_leaves_behind_outlasts_the_limits(bool rollsBack)
    {
        await CreateAsync(Docs, 1);
        await _folders.DivergeAsync(Docs, 2, 3);
        var heads = _folders.GetHistory(Docs).Heads;
        if (rollsBack)
            await _folders.ActAsync(Docs, new() { Rollback = new() { Id = FolderRecordCodec.CreateId("back"), Version = heads[0].Id } });
        else
            await _folders.ChangeAsync(Docs, 4);
        await _folders.ChangeAsync(Docs, 5);

        await SetAsync(Docs, new() { KeepVersions = 1 });

        Assert.Equal([heads[1].Cid, TestPeer.Cid(5)], _folders.ListKept().Select(TestPeer.Cid));
    }

    [Fact]
    public async Task A_head_that_is_weakened_under_another_name_weakens_no_later_version()
    {
        await _folders.AddAsync(Docs, 1, TestPeer.Factors(2, 2));
        await _folders.ChangeAsync(Docs, 2);
        var expiry = Model.GoTime.FromDateTimeOffset(_folders.Peer.Clock.GetUtcNow().AddDays(1));
        var preview = TestPeer.Factors(1, 1) with { Name = "preview", ExpireAt = expiry };
        await _folders.Peer.Operations.PinAsync(PinScope.All, TestPeer.Request(2, preview), default);

        await _folders.ChangeAsync(Docs, 3);

        var options = _folders.Peer.State.Find(TestPeer.Cid(3))!.Options;
        Assert.Equal((2, false), (options.Replication.Minimum, options.HasExpiry));
    }

    [Fact]
    public async Task An_age_counts_by_the_clocks_of_the_majority()
    {
        await CreateAsync(Docs, 2);
        _folders.Peer.Clock.Advance(TimeSpan.FromDays(60));
        var month = new Api.UpdateFolderRequest { KeepAge = new() { Seconds = 30 * 86400 } };

        _folders.Peer.ClockLead = TimeSpan.FromDays(60);
        await SetAsync(Docs, month);
        Assert.Equal([1, 2], _folders.ListKept());

        _folders.Peer.ClockLead = TimeSpan.Zero;
        await SetAsync(Docs, month);
        Assert.Equal([2], _folders.ListKept());
    }

    [Fact]
    public async Task The_newest_version_that_has_its_copies_stays_until_a_newer_one_has_them()
    {
        await CreateAsync(Docs, 3);
        await PlaceAsync(1, holder: 0);
        await PlaceAsync(2, holder: 0);
        await PlaceAsync(3, holder: 1);
        _folders.Peer.Copies.States[TestPeer.Id(1)] = CopyState.Waiting;

        await SetAsync(Docs, new() { KeepVersions = 1 });
        Assert.Equal([2, 3], _folders.ListKept());

        _folders.Peer.Copies.States.Clear();
        await _folders.Peer.Get<LimitWorker>().StepAsync(default);
        Assert.Equal([3], _folders.ListKept());

        async Task PlaceAsync(int number, int holder) => await _folders.Peer.ForceAsync(
            TestPeer.Request(number, new() { Name = Docs.Name, Replication = new(1, 1) }) with { Allocations = [TestPeer.Id(holder)] });
    }

    [Fact]
    public async Task A_head_that_expires_does_not_displace_the_last_lasting_version()
    {
        await CreateAsync(Docs, 2);
        var expiry = Model.GoTime.FromDateTimeOffset(_folders.Peer.Clock.GetUtcNow().AddHours(1));
        await _folders.AddAsync(Docs, 3, new() { ExpireAt = expiry });
        var added = new Contracts.V1.NewVersion { Id = FolderRecordCodec.CreateId("add"), Root = TestPeer.Cid(3).ToByteString() };
        await _folders.ActAsync(Docs, new() { Add = added });

        await SetAsync(Docs, new() { KeepVersions = 1 });

        Assert.Equal(TestPeer.Cid(3), _folders.GetHistory(Docs).Heads[0].Cid);
        Assert.Equal([2, 3], _folders.ListKept());
    }

    [Fact]
    public async Task A_rollback_passes_over_a_forgotten_version_that_another_name_keeps_pinned()
    {
        await CreateAsync(Docs, 3);
        await _folders.Peer.PinAsync(TestPeer.Request(2, new() { Name = "snap" }));

        var forgotten = await Calls.ForgetAsync(Docs, PinScope.All, new() { Version = "2" }, default);
        await _folders.ActAsync(Docs, new() { Rollback = new() { Id = FolderRecordCodec.CreateId("back") } });

        Assert.True(forgotten.Version is { Pinned: true, Ended: true });
        Assert.Equal(TestPeer.Cid(1), _folders.GetHistory(Docs).Heads[0].Cid);
    }

    [Fact]
    public async Task Calendar_rules_keep_versions_beyond_the_number()
    {
        await CreateAsync(Docs, 1);
        for (var number = 2; number <= 7; number++)
        {
            _folders.Peer.Clock.Advance(TimeSpan.FromDays(number % 2 == 0 ? 1 : 0));
            await _folders.ChangeAsync(Docs, number);
        }

        await SetAsync(Docs, new() { KeepVersions = 2, KeepDaily = 3 });
        Assert.Equal([3, 5, 6, 7], _folders.ListKept());
        await SetAsync(Docs, new() { KeepVersions = 0 });
        Assert.Equal([3, 5, 7], _folders.ListKept());
    }

    [Fact]
    public async Task A_change_at_a_full_quota_fits_by_what_the_limits_will_free()
    {
        var folder = Docs with { Owner = Alice.Name };
        await _folders.Peer.ForceAsync((Alice with { MaxPins = 3 }).ToPin());
        await CreateAsync(folder, 3);
        await AssertFailsAsync(ClusterErrorKind.Denied, "old versions (2 of \"docs\")", _folders.ChangeAsync(folder, 4));

        await SetAsync(folder, new() { KeepVersions = 3 });
        await AssertFailsAsync(ClusterErrorKind.Denied, "3 of 3 pins", _folders.AddAsync(folder with { Name = "other" }, 5));
        await _folders.ChangeAsync(folder, 4);
        await _folders.Peer.Get<LimitWorker>().StepAsync(default);

        Assert.Equal([2, 3, 4], _folders.ListKept(Alice.Name));
    }

    [Theory]
    [InlineData(0, false)]
    [InlineData(100, true)]
    public async Task Only_the_bytes_that_no_later_version_shares_are_credited(long ownBytes, bool fits)
    {
        var folder = Docs with { Owner = Alice.Name };
        await _folders.Peer.ForceAsync((Alice with { MaxBytes = 250 }).ToPin());
        await _folders.AddAsync(folder, 1, bytes: 100);
        await SetAsync(folder, new() { KeepVersions = 2 });
        if (ownBytes == 0)
        {
            await _folders.ChangeAsync(folder, 2, bytes: 100);
        }
        else
        {
            await _folders.AddAsync(folder, 2, bytes: ownBytes);
            var added = new Contracts.V1.NewVersion { Id = FolderRecordCodec.CreateId("add"), Root = TestPeer.Cid(2).ToByteString() };
            await _folders.ActAsync(folder, new() { Add = added });
        }

        var error = await Record.ExceptionAsync(() => _folders.ChangeAsync(folder, 3, bytes: 100));

        Assert.Equal<ErrorCause?>(
            fits ? null : ErrorCause.QuotaExceeded, error is null ? null : Assert.IsType<ClusterException>(error).Cause);
    }

    [Fact]
    public void A_purged_path_leaves_a_note_of_its_directory_and_changes_no_other_path()
    {
        var version = new FolderVersion(Docs, "id", TestPeer.Cid(1), FolderVersionKind.Change) { Paths = ["a/b/secret", "note", "x"] };

        var once = HistoryRule.Erase(version, ["a/b/secret", "x"], hasHadThem: false)!;
        var twice = HistoryRule.Erase(once, ["a/b"], hasHadThem: false)!;

        Assert.Equal(["note"], twice.Paths);
        Assert.Equal(["a/b", ""], once.PurgedDirectories);
        Assert.Equal(["", "a"], twice.PurgedDirectories);
        Assert.Null(HistoryRule.Erase(twice, ["a/b"], hasHadThem: false));
    }

    private async Task CreateAsync(FolderKey folder, int versions)
    {
        await _folders.AddAsync(folder, 1);
        for (var number = 2; number <= versions; number++)
            await _folders.ChangeAsync(folder, number);
    }

    private Task<Api.UpdateFolderResponse> SetAsync(FolderKey folder, Api.UpdateFolderRequest request) =>
        Calls.SetLimitsAsync(folder, GetScope(folder), request, default);
}
