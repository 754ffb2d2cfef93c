using Cluster.Consensus.Events;
using Cluster.Consensus.Pinning;
using Cluster.Consensus.Replication;
using Cluster.Consensus.Tests.CrdtReplication;
using Cluster.Consensus.Tests.Events;
using Cluster.Consensus.Tests.Sites;
using Cluster.Consensus.Users;
using Cluster.Model;
using Cluster.Pinset.Claims;
using Cluster.Pinset.SystemRecords;
using static Cluster.Consensus.Tests.TestPeer;
using static Cluster.Consensus.Tests.Users.UserActions;

namespace Cluster.Consensus.Tests.Handover;

/// <summary>The effect of a handover from Alice to Bob on her pins and sites.</summary>
public sealed class HandoverTests : IAsyncLifetime
{
    private readonly TestPeer _peer = new(
        wrap: static inner => new PeerRpc.FakePeersetConsensus(inner, Self) { Kinds = OperationKinds.Current.Understood });

    private PeerRpc.FakePeersetConsensus Consensus => (PeerRpc.FakePeersetConsensus)_peer.Consensus;

    public async ValueTask InitializeAsync()
    {
        _peer.HaveFreeSpace(0, 1, 2);
        await _peer.ForceAsync(Alice.ToPin(), Bob.ToPin());
    }

    public ValueTask DisposeAsync() => _peer.DisposeAsync();

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_pin_keeps_its_labels_date_expiry_and_holders_and_is_not_removed(bool hasOlderMember)
    {
        Consensus.Kinds = hasOlderMember ? OperationKinds.Current.Assumed : Consensus.Kinds;
        var options = Factors(2, 2) with { Name = "thesis", Metadata = Meta("year", "27"), ExpireAt = After(900) };
        await Alice.UploadAsync(_peer, 1, 700, options);
        await Alice.UploadAsync(_peer, 2, 50);
        var hers = Alice.FindRequest(_peer, 1)!;
        var holders = _peer.State.Find(Cid(1))!.Allocations;
        _peer.HaveFreeSpace();

        var response = await _peer.HandOverAsync();

        var now = _peer.Clock.GetUtcNow().ToUnixTimeMilliseconds();
        var given = hers with { Owner = "bob", IsHandedOver = true, HandoverMilliseconds = now };
        Assert.Equal(given.ToPin().Options.Metadata, Bob.FindRequest(_peer, 1)!.ToPin().Options.Metadata);
        Assert.Equal((hers.Id, "thesis"), (Bob.FindRequest(_peer, 1)!.Id, Bob.FindRequest(_peer, 1)!.Name));
        Assert.Equal(holders, _peer.State.Find(Cid(1))!.Allocations);
        Assert.Equal((default, new OwnerUsage(2, 750)), (GetUsage(Alice), GetUsage(Bob)));
        Assert.Equal((2, 0, 750), (response.PinCount, response.Before.UsedBytes, response.After.UsedBytes));
        Assert.Empty(_peer.State.History.Requests.Find(Cid(1), HistoryTtl));
        Assert.Equal(hasOlderMember ? "alice" : "bob", _peer.State.Find(Cid(1))!.Author);

        await Bob.UnpinAsync(_peer, 1);
        Assert.False(_peer.State.Contains(Cid(1)));
    }

    [Fact]
    public async Task Both_users_get_an_event_that_names_the_administrator()
    {
        await Alice.PinAsync(_peer, 1);
        await _peer.HandOverAsync();

        Assert.Equal(["pin.added alice", "pin.removed root"], Read(Alice));
        Assert.Equal(["pin.added root"], Read(Bob));

        IEnumerable<string> Read(User user) => _peer.State.ReadEvents(EventFilter.Create(user.GetScope(), [], default))
            .Select(static each => $"{each.Type} {each.Author}");
    }

    [Theory]
    [InlineData(900, 3600, 3600)]
    [InlineData(3600, 900, 3600)]
    [InlineData(0, 900, 0)]
    [InlineData(900, 0, 0)]
    public async Task A_cid_that_both_have_gets_the_later_expiry_and_the_higher_factors(int hers, int his, int expected)
    {
        await Alice.UploadAsync(_peer, 1, 700, Factors(2, 2) with { Name = "hers", Metadata = Meta("ward", "7"), ExpireAt = After(hers) });
        await Bob.PinAsync(_peer, 1, Factors(1, 3) with { Name = "his", Metadata = Meta("year", "27"), ExpireAt = After(his) });
        var own = Bob.FindRequest(_peer, 1)!;

        var preview = await _peer.HandOverAsync(dryRun: true);
        var response = await _peer.HandOverAsync();
        await _peer.Create<RequestExpirer>().StepAsync(default);

        var joined = Assert.Single(_peer.State.GetKeepers(1));
        Assert.Equal((own.Id, "bob", "his", new ReplicationFactors(2, 3)), (joined.Id, joined.Owner, joined.Name, joined.Replication));
        Assert.Equal(After(expected).UnixSeconds, joined.ExpireAt.UnixSeconds);
        Assert.Equal(["ward", "year"], joined.Meta.Keys);
        Assert.Equal((default, new OwnerUsage(1, 700)), (GetUsage(Alice), GetUsage(Bob)));
        Assert.Equal((1, preview), (response.SharedPinCount, response));
        Assert.Empty(_peer.State.History.Requests.Find(Cid(1), HistoryTtl));
    }

    [Fact]
    public async Task The_expiry_of_the_receivers_pin_that_is_on_its_way_takes_nothing_along()
    {
        await Alice.PinAsync(_peer, 1);
        await Bob.PinAsync(_peer, 1, new() { ExpireAt = After(5) });
        var expiry = RequestPlanner.PlanRemoval([Bob.FindRequest(_peer, 1)!]);

        await _peer.HandOverAsync();
        await _peer.Consensus.CommitAsync(expiry, default);

        Assert.True(Assert.Single(_peer.State.GetKeepers(1)) is { Owner: "bob", IsHidden: false, ExpireAt.IsZero: true });
    }

    [Theory]
    [InlineData("alice")]
    [InlineData("bob")]
    public async Task A_failed_request_of_either_gives_way_to_the_other(string failing)
    {
        await Alice.PinAsync(_peer, 1, Factors(1, 1));
        await Bob.PinAsync(_peer, 1, Factors(1, 1));
        await _peer.ForceAsync(((failing == "bob" ? Bob : Alice).FindRequest(_peer, 1)! with { Failure = "not found" }).ToPin());

        await _peer.HandOverAsync();
        await _peer.Create<RequestExpirer>().StepAsync(default);

        Assert.Empty(Bob.FindRequest(_peer, 1)!.Failure);
        Assert.Equal((default, new OwnerUsage(1, 0)), (GetUsage(Alice), GetUsage(Bob)));
    }

    [Fact]
    public async Task An_unpin_a_claim_and_a_denial_of_an_administrator_stay_as_they_are()
    {
        foreach (var number in (int[])[1, 2, 3])
            await Alice.PinAsync(_peer, number);
        await _peer.UnpinAsync(1);
        await _peer.PinAsync(Request(2, new() { Name = "archive", ExpireAt = After(900) }));
        await _peer.ForceAsync(new DeniedCid(Cid(3), "", "root", _peer.Clock.GetUtcNow()).ToPin());

        await _peer.HandOverAsync();

        Assert.Equal((false, 3), (_peer.State.Contains(Cid(1)), GetUsage(Bob).Pins));
        var claim = ClaimRule.GetOwn(_peer.State.Find(Cid(2))!)!.Options;
        Assert.Equal(("archive", After(900).UnixSeconds), (claim.Name, claim.ExpireAt.UnixSeconds));
    }

    [Fact]
    public async Task The_receivers_limits_are_reported_and_end_only_its_own_fetch()
    {
        var auditor = _peer.Get<RequestAuditor>();
        var limited = Bob with { MaxPins = 1, MaxBytes = 100, MaxReplication = 1, FetchTimeout = TimeSpan.FromSeconds(9) };
        await _peer.ForceAsync(limited.ToPin());
        await Alice.UploadAsync(_peer, 1, 700, Factors(2, 2));
        await Alice.PinAsync(_peer, 2, Factors(1, 1));
        await Bob.PinAsync(_peer, 4);
        var before = CrdtTestPeer.Export(_peer.State);

        var preview = await _peer.HandOverAsync(dryRun: true);
        Assert.Equal(before, CrdtTestPeer.Export(_peer.State));
        Assert.Equal(preview, await _peer.HandOverAsync());
        Assert.Equal(["3 pins are more", "700 B are more ", "some content ha"], preview.Warnings.Select(static text => text[..15]));

        _peer.Copies.Size = 0;
        Array.ForEach([0, 1, 2], holder => _peer.Copies.States[Id(holder)] = CopyState.Waiting);
        _peer.Clock.Advance(TimeSpan.FromMinutes(1));
        await auditor.MeasureAsync(SizeQueue.Fetching, _peer.Clock.GetUtcNow(), default);
        Assert.All([1, 2], number => Assert.Equal("bob", Assert.Single(_peer.State.GetKeepers(number)).Owner));
        Assert.NotEmpty(Bob.FindRequest(_peer, 4)!.Failure);
        Assert.Equal(2, _peer.State.Find(Cid(1))!.Allocations!.Count);
        await AssertFailsAsync(ClusterErrorKind.Denied, "3 of 1 pins", Bob.PinAsync(_peer, 3));
    }

    [Fact]
    public async Task No_limit_ends_a_fetch_on_a_peer_that_has_never_seen_it_as_the_givers_or_after_the_receiver_has_changed_it()
    {
        await Alice.PinAsync(_peer, 1, Factors(1, 1));
        await Alice.PinAsync(_peer, 2, Factors(1, 1));
        await Bob.PinAsync(_peer, 2, Factors(1, 1));
        await _peer.HandOverAsync();
        await Bob.PinAsync(_peer, 1, Factors(1, 1) with { Name = "renamed" });
        await using var late = new TestPeer();

        await late.ForceAsync([.. _peer.State.GetKeepers(1).Concat(_peer.State.GetKeepers(2)).Select(static each => each.ToPin())]);

        foreach (var peer in (TestPeer[])[_peer, late])
        {
            Assert.False(peer.Get<RequestAuditor>().HasRequests(SizeQueue.Fetching));
            Assert.True(peer.Get<RequestAuditor>().HasRequests(SizeQueue.Unmeasured));
        }
    }

    [Fact]
    public async Task A_replaced_version_goes_on_waiting_for_its_successor()
    {
        await Alice.UploadAsync(_peer, 1, 700);
        await Alice.PinAsync(_peer, 2, new() { PinUpdate = Cid(1) });
        await Alice.UnpinAsync(_peer, 1);

        Assert.Equal(await _peer.HandOverAsync(dryRun: true), await _peer.HandOverAsync());

        Assert.Equal(Bob.FindRequest(_peer, 2)!.Id.ToEntryCid(), Assert.Single(_peer.State.GetKeepers(1)).Parent);
        Assert.Equal((default, new OwnerUsage(1, 700, Hidden: 1)), (GetUsage(Alice), GetUsage(Bob)));
    }

    [Fact]
    public async Task A_site_stays_live_and_its_versions_count_for_the_receiver()
    {
        await _peer.AddSiteAsync("alice");
        await _peer.AddSiteAsync(name: "other");
        await Alice.UploadAsync(_peer, 1, 700, Factors(2, 2));
        await _peer.PublishLiveAsync(1, 2);
        await Alice.UnpinAsync(_peer, 1);

        var preview = await _peer.HandOverAsync(dryRun: true);
        var response = await _peer.HandOverAsync();
        await _peer.Get<UserAdministration>().DeleteUserAsync(null, new() { Name = "alice", Unpin = true }, default);

        Assert.Equal((preview, "docs", 2), (response, Assert.Single(response.Sites), _peer.GetServed()));
        Assert.Equal((default, new OwnerUsage(0, 700)), (GetUsage(Alice), GetUsage(Bob)));
        Assert.Equal(Cid(3), (await _peer.PublishAsync(3, Bob.GetScope())).Cid);
        Assert.Equal(Cid(1), (await _peer.RollBackAsync()).Cid);
    }

    [Fact]
    public async Task The_versions_follow_a_site_that_the_receiver_has_got_before()
    {
        var site = await _peer.AddSiteAsync("alice");
        await _peer.PublishLiveAsync(1);
        await _peer.ForceAsync((site with { Owner = "bob" }).ToPin());

        await _peer.HandOverAsync();

        Assert.Equal("bob", Assert.Single(_peer.State.GetKeepers(1)).Owner);
    }

    [Fact]
    public async Task The_kept_pins_and_folders_of_a_removed_user_can_be_given_away()
    {
        await _peer.AddFolderAsync(Alice, "docs", 1, 2);
        await _peer.Get<UserAdministration>().DeleteUserAsync(null, new() { Name = "alice", KeepPins = true }, default);

        await _peer.HandOverAsync();

        Assert.Empty(UsageReader.ListRemoved(_peer.State));
        Assert.Equal(("bob/docs 2", new OwnerUsage(2, 20)), (Assert.Single(_peer.State.ListFolders()), GetUsage(Bob)));
        await AssertFailsAsync(ClusterErrorKind.NotFound, "no user alice", _peer.HandOverAsync());
    }

    [Theory]
    [InlineData("alice", "alice", ClusterErrorKind.InvalidArgument, "name two users")]
    [InlineData("", "bob", ClusterErrorKind.InvalidArgument, "a user's name")]
    [InlineData("alice", "", ClusterErrorKind.InvalidArgument, "a user's name")]
    [InlineData("Alice", "bob", ClusterErrorKind.NotFound, "no user Alice")]
    [InlineData("alice", "carol", ClusterErrorKind.NotFound, "no user carol")]
    [InlineData("alice", "root", ClusterErrorKind.FailedPrecondition, "role pin")]
    public async Task Wrong_users_change_nothing(string giver, string receiver, ClusterErrorKind kind, string text)
    {
        await _peer.ForceAsync((Alice with { Name = "root", Role = UserRole.Admin }).ToPin());
        await Alice.PinAsync(_peer, 1);
        await AssertFailsAsync(kind, text, _peer.CallAsync(new() { Giver = giver, Receiver = receiver }));
        Assert.Equal(1, GetUsage(Alice).Pins);
    }

    [Fact]
    public async Task Large_labels_are_committed_in_pages_and_a_pin_made_meanwhile_is_reported()
    {
        foreach (var number in Enumerable.Range(1, 30))
            await Alice.PinAsync(_peer, number, new() { Name = "same", Metadata = Meta("text", new string('x', 60_000)) });
        var commits = 0;
        Consensus.BeforeCommit = _ => ++commits == 1 ? Alice.PinAsync(_peer, 31) : Task.CompletedTask;

        var response = await _peer.HandOverAsync();

        Assert.InRange(commits, 4, 6);
        Assert.Contains("pins left: 1", Assert.Single(response.Warnings));
        Assert.Equal((1, 30), (GetUsage(Alice).Pins, GetUsage(Bob).Pins));
    }

    private static Metadata Meta(string key, string value) => Metadata.From([new(key, value)]);

    private OwnerUsage GetUsage(User user) => _peer.State.Owners.GetUsage(user.Name);

    private GoTime After(int seconds) => seconds == 0 ? GoTime.Zero : GoTime.Now(_peer.Clock).Add(GoDuration.FromSeconds(seconds));
}
