using Cluster.Consensus.Backup;
using Cluster.Contracts.V1;
using Cluster.Hosting.Clocks;
using Cluster.Model;
using Cluster.Model.PinningService;
using Cluster.Pinset.Claims;
using Cluster.Pinset.SystemRecords;
using Google.Protobuf;
using Outcome = Cluster.Contracts.Api.V1.RestoreOutcome;
using Pin = Cluster.Model.Pin;
using PinOptions = Cluster.Model.PinOptions;
using PinType = Cluster.Model.PinType;
using RestoreOptions = Cluster.Contracts.Api.V1.RestoreOptions;

namespace Cluster.Consensus.Tests.Backup;

/// <summary>Restores from a cluster of the peers 1 to 3 into one of the peers 7 and 8.</summary>
public sealed class SavedPinTests : IAsyncLifetime
{
    private static readonly TimeSpan Hour = TimeSpan.FromHours(1);

    private readonly TestPeer _old = new();
    private readonly TestPeer _new = new();

    public async ValueTask InitializeAsync()
    {
        _old.HaveFreeSpace(1, 2, 3);
        _new.HaveFreeSpace(7, 8);
        await _old.ForceAsync(CreateUser("anna").ToPin(), CreateUser("ben").ToPin());
    }

    public async ValueTask DisposeAsync()
    {
        await _old.DisposeAsync();
        await _new.DisposeAsync();
    }

    [Theory]
    [InlineData(1, false)]
    [InlineData(-1, false)]
    [InlineData(1, true)]
    public async Task What_a_saved_user_has_goes_to_a_namesake_only_if_that_is_asked_for(int hoursLater, bool isAdopted)
    {
        await PinAsAsync("anna", 1, TestPeer.Factors(1, 1) with { Name = "diary" });
        var version = new FolderVersion(new("anna", "diary"), "abcdefghijklmnop", TestPeer.Cid(1), FolderVersionKind.Add);
        var site = new Site(Guid.NewGuid(), "blog", _old.Clock.GetUtcNow()) { Owner = "anna" };
        await _old.ForceAsync((version with { Created = site.Created }).ToPin(), site.ToPin());
        var other = CreateUser("anna") with { Created = site.Created + (hoursLater * Hour) };
        await _new.ForceAsync(other.ToPin());
        var options = new RestoreOptions { User = "anna", AdoptPins = isAdopted, Namesakes = { "anna" } };
        var saved = new SavedCluster(_old);

        var records = await saved.RestoreRecordsAsync(_new, options);
        await saved.RestorePinsAsync(_new, options);

        var owner = isAdopted ? "anna" : Consensus.Undo.NamesakeRule.GetFormerName(other);
        Assert.Equal(isAdopted ? Outcome.Present : Outcome.Skipped, records.Single(each => each is { Kind: "user", Name: "anna" }).Outcome);
        Assert.Equal((isAdopted, "diary"), (FindOwned("anna", 1) is not null, FindOwned(owner, 1)?.Options.Name));
        using var snapshot = _new.State.CreateSnapshot();
        Assert.True(!isAdopted || snapshot.Owned.FindNewest("anna", TestPeer.Cid(1))!.OwnedSince >= other.Created);
        Assert.Equal(owner, _new.State.Sites.Current.FindByName("blog")?.Owner);
        Assert.NotNull(_new.State.Folders.Current.Find(new(owner, "diary")));
        Assert.Equal(Outcome.Present, Assert.Single(await saved.RestorePinsAsync(_new, options)).Outcome);

        var again = await saved.RestoreRecordsAsync(_new, new() { User = "anna", AdoptPins = true });
        var note = again.Single(each => each is { Kind: "user", Name: "anna" }).Reason;
        Assert.Equal(!isAdopted, note.Contains($"users handover {owner} anna", StringComparison.Ordinal));
    }

    [Fact]
    public async Task Claims_return_with_their_options_on_new_peers_and_a_second_run_writes_nothing()
    {
        var options = TestPeer.Factors(1, 1) with { Name = "report", Metadata = Metadata.From([new("year", "2026")]), ExpireAt = In(Hour) };
        await _old.PinAsync(TestPeer.Request(1, options with { Mode = Model.PinMode.Direct }));
        await PinAsAsync("anna", 1, TestPeer.Factors(2, 2) with { Name = "hers" });
        await PinAsAsync("ben", 2, TestPeer.Factors(1, 1) with { Name = "his" });
        var saved = new SavedCluster(_old);

        await saved.RestoreRecordsAsync(_new, new());
        Assert.All(await saved.RestorePinsAsync(_new, new()), static result => Assert.Equal(Outcome.Restored, result.Outcome));

        var shared = Find(1);
        var own = ClaimRule.GetOwn(Find(1))!;
        Assert.Equal((new ReplicationFactors(2, 2), -1), (shared.Options.Replication, shared.MaxDepth));
        Assert.Equal([TestPeer.Id(7), TestPeer.Id(8)], shared.Allocations!.OrderByDescending(static peer => peer == TestPeer.Id(7)));
        Assert.True(own.Options.IsEquivalentTo(ClaimRule.GetOwn(_old.State.Find(TestPeer.Cid(1))!)!.Options));
        Assert.Equal((0, "2026"), (own.MaxDepth, own.Options.Metadata!["year"]));
        Assert.Null(ClaimRule.GetOwn(Find(2)));
        Assert.Equal(("hers", "his"), (FindOwned("anna", 1)?.Options.Name, FindOwned("ben", 2)?.Options.Name));

        var sequence = _new.State.Totals.Sequence;
        Assert.All(await saved.RestorePinsAsync(_new, new()), static result => Assert.Equal(Outcome.Present, result.Outcome));
        Assert.Equal(sequence, _new.State.Totals.Sequence);
    }

    [Fact]
    public async Task An_existing_claim_stays_while_the_missing_ones_are_added()
    {
        await _old.PinAsync(TestPeer.Request(1, TestPeer.Factors(1, 1) with { Name = "old" }));
        await PinAsAsync("anna", 1, TestPeer.Factors(2, 2));
        await _new.PinAsync(TestPeer.Request(1, TestPeer.Factors(1, 1) with { Name = "new" }));

        await new SavedCluster(_old).RestorePinsAsync(_new, new());

        var own = ClaimRule.GetOwn(Find(1))!;
        Assert.Equal(("new", 1, 2), (own.Options.Name, own.Options.Replication.Maximum, Find(1).Allocations!.Count));
        Assert.NotNull(FindOwned("anna", 1));
    }

    [Theory]
    [InlineData(Model.PinMode.Recursive, 2)]
    [InlineData(Model.PinMode.Direct, 2)]
    [InlineData(Model.PinMode.Recursive, 3)]
    [InlineData(null, 2)]
    public async Task A_request_that_has_outlasted_an_unpin_gets_its_copies_as_far_as_there_are_peers(Model.PinMode? claim, int copies)
    {
        if (claim is { } mode)
            await _old.PinAsync(TestPeer.Request(1, TestPeer.Factors(1, 1) with { Mode = mode }));
        else
            await PinAsAsync("ben", 1, TestPeer.Factors(1, 1));
        var request = new PinningRequest { Id = PinningRequestId.Create(1), Cid = TestPeer.Cid(1), Replication = new(copies, copies) };
        await _new.ForceAsync(request.ToPin());
        var saved = new SavedCluster(_old);
        var item = new PlanRestoreRequest.Types.Item { Lines = ByteString.CopyFromUtf8(saved.Pins.Single()) };

        var plan = Assert.Single((await _new.Get<ContentRestorer>().PlanAsync(new() { Items = { item } }, default)).Items);
        var result = Assert.Single(await saved.RestorePinsAsync(_new, new()));

        Assert.Equal((2, PinDepth.Recursive), (plan.Peers.Count, plan.Pin.MaxDepth));
        Assert.Equal((Outcome.Restored, request.Replication, 2), (result.Outcome, Find(1).Options.Replication, Find(1).Allocations!.Count));
        Assert.Equal(claim, ClaimRule.GetOwn(Find(1))?.Options.Mode);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_removed_request_returns_unless_its_owner_has_pinned_the_content_again_since(bool isNewerSaved)
    {
        var older = new PinningRequest { Id = PinningRequestId.Create(1), Cid = TestPeer.Cid(1), Owner = "anna", Replication = new(1, 1) };
        var newer = older with { Id = PinningRequestId.Create(2) };
        await _old.ForceAsync([older.ToPin(), .. isNewerSaved ? [newer.ToPin()] : Array.Empty<Pin>(), TestPeer.Request(1)]);
        await _new.ForceAsync(CreateUser("anna").ToPin(), newer.ToPin());

        await new SavedCluster(_old).RestorePinsAsync(_new, new());

        using var snapshot = _new.State.CreateSnapshot();
        PinningRequestId[] expected = isNewerSaved ? [newer.Id, older.Id] : [newer.Id];
        Assert.Equal(expected, snapshot.Owned.ListRequests("anna", TestPeer.Cid(1)).Select(static request => request.Id));
    }

    [Fact]
    public async Task The_restore_of_one_user_brings_no_claim_of_another_party()
    {
        await _old.PinAsync(TestPeer.Request(1, TestPeer.Factors(3, 3)));
        await PinAsAsync("anna", 1, TestPeer.Factors(1, 1));
        await PinAsAsync("ben", 1, TestPeer.Factors(2, 2));
        await PinAsAsync("ben", 2, TestPeer.Factors(1, 1));
        var saved = new SavedCluster(_old);
        var options = new RestoreOptions { User = "anna" };

        await saved.RestoreRecordsAsync(_new, options);
        var results = await saved.RestorePinsAsync(_new, options);

        Assert.Equal([Outcome.Restored, Outcome.NotSelected], results.Select(static result => result.Outcome));
        Assert.Equal(["anna"], _new.State.Access.Current.Users.Keys);
        Assert.Equal((1, 1L), (Find(1).Options.Replication.Maximum, _new.State.Requests.GetTally(TestPeer.Cid(1)).Count));
        Assert.Null(ClaimRule.GetOwn(Find(1)));
    }

    [Fact]
    public async Task A_restored_request_is_not_given_up_at_its_fetch_timeout_before_the_holder_reports()
    {
        await PinAsAsync("anna", 1, TestPeer.Factors(1, 1));

        await new SavedCluster(_old).RestorePinsAsync(_new, new());

        using var snapshot = _new.State.CreateSnapshot();
        var request = snapshot.Owned.FindNewest("anna", TestPeer.Cid(1))!;
        var user = CreateUser("anna") with { FetchTimeout = Hour };
        var waiting = new Consensus.Users.FetchState(HasCopy: false, IsCertain: true, Bytes: 0);
        Assert.Null(waiting.FindFailure(request, size: 0, user, usedBytes: 0, _new.Clock.GetUtcNow() + (2 * Hour)));
        Assert.Equal(SavedCluster.Size, snapshot.Owned.GetUsage("anna").Bytes);
    }

    [Fact]
    public async Task A_replaced_version_is_saved_after_its_successor()
    {
        var successor = new PinningRequest { Id = PinningRequestId.Create(2), Cid = TestPeer.Cid(2), Replication = new(1, 1) };
        var replaced = successor with { Id = PinningRequestId.Create(1), Cid = TestPeer.Cid(1), Parent = successor.Id.ToEntryCid() };
        await _old.ForceAsync(successor.ToPin(), replaced.ToPin(), TestPeer.Request(1), TestPeer.Request(2));

        Assert.Collection(
            new SavedCluster(_old).Pins,
            lines => Assert.Contains(successor.Cid.ToString(), lines),
            lines => Assert.Contains(replaced.Cid.ToString(), lines));
    }

    [Fact]
    public async Task Too_few_peers_are_found_before_any_write_and_lower_factors_cure_that()
    {
        await _old.PinAsync(TestPeer.Request(1, TestPeer.Factors(3, 3)));
        await PinAsAsync("anna", 1, TestPeer.Factors(3, 3));
        var saved = new SavedCluster(_old);

        var result = Assert.Single(await saved.RestorePinsAsync(_new, new() { ValidateOnly = true }));
        Assert.Equal((Outcome.Failed, "NOT_ENOUGH_PEERS"), (result.Outcome, result.Cause));
        Assert.Equal(Outcome.Failed, Assert.Single(await saved.RestorePinsAsync(_new, new())).Outcome);
        Assert.True(_new.State.IsEmpty);

        await saved.RestorePinsAsync(_new, new() { MaxCopies = 2 });
        Assert.Equal(new ReplicationFactors(2, 2), Find(1).Options.Replication);
    }

    [Fact]
    public async Task An_expired_pin_returns_only_when_it_is_named_and_a_denied_one_never()
    {
        await _old.PinAsync(TestPeer.Request(1, TestPeer.Factors(1, 1) with { ExpireAt = In(Hour / 4) }));
        await _old.PinAsync(TestPeer.Request(2, TestPeer.Factors(1, 1)));
        await _new.ForceAsync(new DeniedCid(TestPeer.Cid(2), "", "", _new.Clock.GetUtcNow()).ToPin());
        _new.Clock.Advance(Hour / 2);
        var saved = new SavedCluster(_old);

        Assert.All(await saved.RestorePinsAsync(_new, new()), static result => Assert.Equal(Outcome.Skipped, result.Outcome));
        var named = await saved.RestorePinsAsync(_new, new() { Named = true });

        Assert.Equal([(Outcome.Restored, ""), (Outcome.Skipped, "CID_DENIED")], named.Select(static each => (each.Outcome, each.Cause)));
        Assert.False(Find(1).Options.HasExpiry);
    }

    [Fact]
    public async Task A_clock_that_has_jumped_ahead_does_not_make_a_saved_pin_look_expired()
    {
        await _old.PinAsync(TestPeer.Request(1, TestPeer.Factors(1, 1) with { ExpireAt = In(Hour) }));
        var wall = new ShiftedTimeProvider(_new.Clock);
        var guard = new ClockGuard(wall);
        wall.Shift = 3 * Hour;

        var results = await new SavedCluster(_old).RestorePinsAsync(_new, new(), guard, wall);

        Assert.Equal(Outcome.Restored, Assert.Single(results).Outcome);
        Assert.Equal(In(Hour), Find(1).Options.ExpireAt);
    }

    [Fact]
    public async Task A_pin_whose_holder_is_gone_keeps_its_options_and_gets_the_peer_of_the_upload()
    {
        await _old.PinAsync(TestPeer.Request(1, TestPeer.Factors(1, 1)));
        await _new.ForceAsync(TestPeer.Request(1, TestPeer.Factors(1, 1) with { Name = "new" }) with { Allocations = [TestPeer.Id(9)] });
        _new.Copies.States[TestPeer.Id(9)] = Contracts.V1.CopyState.Absent;

        Assert.Equal(Outcome.Restored, Assert.Single(await new SavedCluster(_old).RestorePinsAsync(_new, new())).Outcome);

        Assert.Equal(("new", false), (Find(1).Options.Name, Find(1).IsAllocatedTo(TestPeer.Id(9))));
    }

    [Fact]
    public async Task A_version_is_committed_with_its_request_but_not_without_its_site()
    {
        var site = new Site(Guid.NewGuid(), "docs", _old.Clock.GetUtcNow()) { Hosts = ["docs.example"] };
        var version = new SiteVersion(PinningRequestId.Create(1), site.Id, 1, TestPeer.Cid(1)) { HadCopies = true };
        var request = new PinningRequest { Id = version.Id, Cid = version.Cid, Replication = new(1, 1), Parent = site.RecordCid };
        var content = RequestedContent.Mark(TestPeer.Request(1, TestPeer.Factors(1, 1))) with { Allocations = [TestPeer.Id(1)] };
        await _old.ForceAsync(site.ToPin(), request.ToPin(), content, version.ToPin());
        var saved = new SavedCluster(_old);

        Assert.Equal(Outcome.Restored, Assert.Single(await saved.RestorePinsAsync(_new, new() { ValidateOnly = true })).Outcome);
        Assert.Equal(Outcome.Skipped, Assert.Single(await saved.RestorePinsAsync(_new, new())).Outcome);
        await saved.RestoreRecordsAsync(_new, new());
        await saved.RestorePinsAsync(_new, new());

        Assert.Equal(version.Cid, _new.State.Sites.Current.GetServed(site.Id)?.Cid);
    }

    [Fact]
    public async Task A_saved_site_takes_neither_the_name_nor_a_host_of_another()
    {
        var old = _old.Clock.GetUtcNow() - Hour;
        await _old.ForceAsync(new Site(Guid.NewGuid(), "a", old).ToPin());
        await _old.ForceAsync(new Site(Guid.NewGuid(), "b", old) { Hosts = ["x.test"] }.ToPin());
        await _new.ForceAsync(new Site(Guid.NewGuid(), "a", old + Hour) { Hosts = ["x.test"] }.ToPin());

        var results = await new SavedCluster(_old).RestoreRecordsAsync(_new, new());

        Assert.Equal([Outcome.Skipped, Outcome.Skipped], results.Where(static each => each.Kind == "site").Select(each => each.Outcome));
    }

    [Fact]
    public async Task Keys_return_only_on_request_and_never_for_another_user_of_the_same_name()
    {
        var anna = CreateUser("anna");
        var ben = CreateUser("ben");
        await _old.ForceAsync(CreateKey(anna, 'a').ToPin(), CreateKey(ben, 'b').ToPin());
        await _new.ForceAsync((ben with { Created = ben.Created + Hour, Role = UserRole.Admin }).ToPin());
        var saved = new SavedCluster(_old);
        Assert.True(SavedRecordRule.ClosesApis(saved.Records[0]));

        await saved.RestoreRecordsAsync(_new, new());
        Assert.False(_new.State.Access.Current.IsClosed);
        await saved.RestoreRecordsAsync(_new, new() { Keys = true });

        Assert.Equal("anna", Assert.Single(_new.State.Access.Current.Keys).User);
        Assert.Equal(UserRole.Admin, _new.State.Access.Current.Users["ben"].Role);

        static ApiKey CreateKey(User user, char digit) => new(new string(digit, 64), user.Name, user.Created, user.Created);
    }

    [Fact]
    public async Task A_suspension_returns_only_with_its_user_and_a_void_key_stays_void()
    {
        var anna = CreateUser("anna");
        var ben = CreateUser("ben");
        var successor = new ApiKey(new('a', 64), anna.Name, anna.Created, anna.Created) { Predecessors = new('b', 16) };
        await _old.ForceAsync(successor.ToPin(), new KeyRevocation(successor.FirstId, anna.Name, anna.Created).ToPin());
        await _old.ForceAsync([.. ((User[])[anna, ben]).Select(user => new Suspension(user.Name, user.Created, user.Created).ToPin())]);
        await _new.ForceAsync(ben.ToPin());

        await new SavedCluster(_old).RestoreRecordsAsync(_new, new() { Keys = true });

        var access = _new.State.Access.Current;
        Assert.Equal((anna.Created, null), (access.Users["anna"].Suspended, access.Users["ben"].Suspended));
        Assert.Empty(access.Keys);
    }

    [Fact]
    public async Task A_failed_request_is_saved_but_neither_a_job_nor_the_record_of_a_backup()
    {
        var failed = new PinningRequest { Id = PinningRequestId.Create(1), Cid = TestPeer.Cid(1), Owner = "anna", Failure = "over quota" };
        var backup = new BackupRecord("first", DateTimeOffset.UnixEpoch + Hour, 2, null, Hour) { IsPartial = true };
        var history = Enumerable.Range(0, 20).Aggregate(
            new BackupHistoryRecord("one", []), (each, i) => each.Remember(new($"/mnt/{i}", "first", i % 2 == 0 ? backup.Started : null)));
        await _old.ForceAsync(history.ToPin(GoTime.Now(_old.Clock)));
        Assert.Equivalent(history, _old.State.BackupHistory, strict: true);
        Assert.Equal((8, 0), (history.CountMissing(backup.Started + Hour), history.CountMissing(backup.Started.AddDays(7))));
        await _old.ForceAsync(failed.ToPin(), new ClusterJob(ClusterJobType.Rebalance).ToPin(), backup.ToPin());
        Assert.Equal((backup, 1, 0UL), (_old.State.LastBackup, _old.State.Jobs.All.Count, _old.State.Totals.Count));

        var results = await new SavedCluster(_old).RestoreRecordsAsync(_new, new());

        Assert.Equal(["user", "user", "request"], results.Select(static result => result.Kind));
        Assert.NotNull(FindOwned("anna", 1));
    }

    [Fact]
    public async Task The_root_of_a_sharded_file_comes_last_and_is_not_restored_without_its_parts()
    {
        var root = TestPeer.Request(1, TestPeer.Factors(1, 1)) with { Type = PinType.Meta, MaxDepth = 0, Reference = TestPeer.Cid(2) };
        var list = TestPeer.Request(2, TestPeer.Factors(-1, -1)) with { Type = PinType.ClusterDag, MaxDepth = 0, Reference = root.Cid };
        await _old.ForceAsync(root, list, TestPeer.Request(3, TestPeer.Factors(1, 1)) with { Type = PinType.Shard, MaxDepth = 1 });
        var saved = new SavedCluster(_old);

        Assert.Collection(
            saved.Pins,
            static lines => Assert.Contains("shard-pin", lines),
            static lines => Assert.Contains("clusterdag-pin", lines),
            static lines => Assert.Contains("meta-pin", lines));
        saved.Pins.RemoveRange(0, 2);
        var error = await Assert.ThrowsAsync<ClusterException>(() => saved.RestorePinsAsync(_new, new()));
        Assert.Contains($"its part {list.Cid}", error.Message);
    }

    [Fact]
    public async Task A_pin_with_megabytes_of_requests_is_split_into_groups_that_fit_a_message()
    {
        var requests = Enumerable.Range(1, 100).Select(static number => new PinningRequest
        {
            Id = PinningRequestId.Create(number),
            Cid = TestPeer.Cid(1),
            Name = new string('x', 40_000),
            Replication = new(1, 1),
        });
        await _old.ForceAsync([.. requests.Select(static request => request.ToPin()), TestPeer.Request(1, TestPeer.Factors(1, 1))]);
        var saved = new SavedCluster(_old);

        await saved.RestorePinsAsync(_new, new());

        Assert.Equal((4, 100L), (saved.Pins.Count, _new.State.Requests.GetTally(TestPeer.Cid(1)).Count));
    }

    [Theory]
    [InlineData("")]
    [InlineData("{\n")]
    [InlineData("[]\n")]
    [InlineData("{\"name\":\"no CID\"}\n")]
    [InlineData("{\"cid\":\"bafkqaatine\",\"type\":\"meta-pin\"}\n")]
    [InlineData("{\"cid\":\"bafkqaatine\",\"type\":\"pin\",\"replication_factor_min\":3,\"replication_factor_max\":1}\n")]
    public async Task Invalid_lines_fail_only_their_own_pin(string lines)
    {
        var request = new PlanRestoreRequest { Items = { new PlanRestoreRequest.Types.Item { Lines = ByteString.CopyFromUtf8(lines) } } };

        var plan = Assert.Single((await _new.Get<ContentRestorer>().PlanAsync(request, default)).Items);

        Assert.Equal(Outcome.Failed, plan.Result.Outcome);
    }

    [Fact]
    public async Task A_plan_names_the_placement_rule_that_a_substitute_for_a_failed_peer_must_meet()
    {
        var metadata = Metadata.From([new(PlacementKeys.Only, "zone=eu"), new("year", "2026")]);
        await _old.ForceAsync(TestPeer.Request(1, TestPeer.Factors(1, 1) with { Metadata = metadata }));
        var zone = new Model.Metric { Name = "tag:zone", Peer = TestPeer.Self, Value = "eu", Valid = true };
        _new.HaveFreeSpace(0);
        _new.Metrics.Update([zone with { Expire = In(Hour).UnixNanoseconds }], []);
        var item = new PlanRestoreRequest.Types.Item { Lines = ByteString.CopyFromUtf8(new SavedCluster(_old).Pins.Single()) };

        var plan = Assert.Single((await _new.Get<ContentRestorer>().PlanAsync(new() { Items = { item } }, default)).Items);

        Assert.Equal((Outcome.Restored, ""), (plan.Result.Outcome, plan.Result.Reason));
        Assert.Equal([new(PlacementKeys.Only, "zone=eu")], plan.Pin.Options.Metadata.ToList());
    }

    [Theory]
    [InlineData(2, 3, 1, 0, 1, 3)]
    [InlineData(2, 3, 4, 0, 4, 4)]
    [InlineData(2, 3, 0, 1, 1, 1)]
    [InlineData(2, 3, -1, 0, -1, -1)]
    [InlineData(-1, -1, 1, 0, -1, -1)]
    [InlineData(-1, -1, 0, 2, 2, 2)]
    public void A_lone_factor_in_the_options_keeps_the_other_one_valid(int min, int max, int newMin, int newMax, int gotMin, int gotMax) =>
        Assert.Equal(new(gotMin, gotMax), RestoreInput.Override(new(min, max), new() { MinCopies = newMin, MaxCopies = newMax }));

    private static User CreateUser(string name) => new(name, UserRole.Pin, DateTimeOffset.UnixEpoch + Hour);

    private GoTime In(TimeSpan time) => GoTime.FromDateTimeOffset(_old.Clock.GetUtcNow() + time);

    private Pin Find(int number) => _new.State.Find(TestPeer.Cid(number))!;

    private Pin? FindOwned(string owner, int number)
    {
        using var snapshot = _new.State.CreateSnapshot();
        return snapshot.Owned.Find(owner, TestPeer.Cid(number));
    }

    private async Task PinAsAsync(string owner, int number, PinOptions options) => await _old.Operations.PinAsync(
        PinScope.FromCaller(new Caller { User = owner, Role = Role.Pin }), TestPeer.Request(number, options), default);
}
