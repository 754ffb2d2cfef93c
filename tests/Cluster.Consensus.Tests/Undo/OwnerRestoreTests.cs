using Cluster.Consensus.Replication;
using Cluster.Consensus.Tests.Users;
using Cluster.Consensus.Undo;
using Cluster.Model;
using Cluster.Pinset.Claims;
using Cluster.Pinset.SystemRecords;
using Microsoft.Extensions.Logging.Abstractions;
using static Cluster.Consensus.Tests.TestPeer;
using static Cluster.Consensus.Tests.Users.UserActions;

namespace Cluster.Consensus.Tests.Undo;

public sealed class OwnerRestoreTests : IAsyncLifetime
{
    private static readonly TimeSpan Hour = TimeSpan.FromHours(1);

    private readonly TestPeer _peer = new(
        wrap: static inner => new PeerRpc.FakePeersetConsensus(inner, Self) { Kinds = OperationKinds.Current.Understood });

    private PinRestorer Restorer => _peer.Get<PinRestorer>();

    public async ValueTask InitializeAsync() => await _peer.ForceAsync(Alice.ToPin(), Bob.ToPin());

    public ValueTask DisposeAsync() => _peer.DisposeAsync();

    [Theory]
    [InlineData("alice", new[] { 1, 2, 3, 5 }, 4, 1)]
    [InlineData("bob", new[] { 3, 4 }, 0, 3)]
    [InlineData("", new[] { 1, 2, 3, 4, 5 }, 4, 3)]
    public async Task The_list_shows_what_the_restore_does(string owner, int[] expected, int pinsOfAlice, int pinsOfBob)
    {
        // 1 is hers alone, he keeps 2, both remove 3, 4 is his alone, and an administrator removes 5 after her.
        foreach (var number in (int[])[1, 2, 3, 5])
            await Alice.PinAsync(_peer, number, new() { Name = "hers" });
        foreach (var number in (int[])[2, 3, 4])
            await Bob.PinAsync(_peer, number, new() { Name = "his" });
        await _peer.PinAsync(Request(5));
        foreach (var (user, number) in ((User, int)[])[(Alice, 1), (Alice, 2), (Alice, 3), (Bob, 3), (Bob, 4), (Alice, 5)])
        {
            await user.UnpinAsync(_peer, number);
            _peer.Clock.Advance(TimeSpan.FromSeconds(1));
        }

        await _peer.UnpinAsync(5);
        var scope = PinScope.All.ForOwner(owner);

        var listed = List(scope);
        var restored = (await Restorer.RestoreAsync(scope, Hour, default).ToListAsync()).SelectMany(page => page.Restored);

        Assert.Equal(expected.Select(Cid), listed.Select(each => each.Pin.Cid));
        Assert.Equal(expected.Select(Cid).ToHashSet(), restored.Select(each => each.Pin.Cid).ToHashSet());
        Assert.Equal((pinsOfAlice, pinsOfBob), (CountPins(Alice), CountPins(Bob)));
        Assert.Empty(List(scope));
        if (owner != "alice")
            return;
        Assert.All(listed, each => Assert.Equal(("hers", "alice"), (each.Pin.Options.Name, each.Pin.RemovedBy)));
        Assert.Equal("hers", _peer.State.Find(Cid(3))!.Options.Name);
        Assert.Null(ClaimRule.GetOwn(_peer.State.Find(Cid(5))!));
    }

    [Fact]
    public async Task A_pin_that_others_have_kept_is_restored_only_for_a_named_owner_and_only_once()
    {
        await Bob.PinAsync(_peer, 1);
        foreach (var name in (string[])["first", "last"])
        {
            await Alice.PinAsync(_peer, 1, new() { Name = name, ExpireAt = GoTime.Now(_peer.Clock).Add(GoDuration.FromSeconds(60)) });
            await Alice.UnpinAsync(_peer, 1);
            _peer.Clock.Advance(TimeSpan.FromMinutes(2));
        }

        Assert.Equal(RestoreRule.Expired, Assert.Single(List(PinScope.All.ForOwner("alice"))).Plan.Skipped);
        await AssertFailsAsync(ClusterErrorKind.NotFound, "of alice, give --owner", Restorer.RestoreAsync(PinScope.All, Cid(1), default));

        await Restorer.RestoreAsync(PinScope.All.ForOwner("alice"), Cid(1), default);

        Assert.True(Alice.FindRequest(_peer, 1) is { Name: "last", ExpireAt.IsZero: true } && CountPins(Alice) == 1);
        await AssertFailsAsync(ClusterErrorKind.NotFound, "owner", Restorer.RestoreAsync(PinScope.All.ForOwner("alice"), Cid(1), default));
    }

    [Theory]
    [InlineData(null, false)]
    [InlineData(null, true)]
    [InlineData("alice", false)]
    [InlineData("alice", true)]
    public async Task A_list_continues_after_each_of_its_items_without_a_gap(string? owner, bool newestFirst)
    {
        // Several removals of both histories share each time.
        for (var number = 0; number < 24; number++)
        {
            if (number % 2 == 0)
                await Bob.PinAsync(_peer, number);
            await Alice.PinAsync(_peer, number);
            await Alice.UnpinAsync(_peer, number);
            _peer.Clock.Advance(TimeSpan.FromSeconds(number % 6 / 5));
        }

        var scope = PinScope.All.ForOwner(owner ?? "");
        var all = Restorer.Plans.List(scope, Hour, null, newestFirst, default).ToList();

        Assert.Equal(24, all.DistinctBy(each => each.Pin.Cid).Count());
        foreach (var (index, item) in all.Index())
        {
            var after = ((item.RemovedAt, item.Pin.Cid), item.IsStillPinned || owner is not null);
            var rest = Restorer.Plans.List(scope, Hour, after, newestFirst, default);
            Assert.Equal(all.Skip(index + 1).Select(each => each.Pin.Cid), rest.Select(each => each.Pin.Cid));
        }
    }

    [Fact]
    public async Task Denied_content_is_skipped_and_does_not_stop_the_rest()
    {
        foreach (var number in (int[])[1, 2])
        {
            await Alice.PinAsync(_peer, number);
            await Alice.UnpinAsync(_peer, number);
        }

        await _peer.ForceAsync(new DeniedCid(Cid(1), "court order", "root", _peer.Clock.GetUtcNow()).ToPin());

        var (restored, skipped) = await Restorer.RestoreAsync(PinScope.All.ForOwner("alice"), Hour, default).SingleAsync();

        Assert.Equal((Cid(2), RestoreRule.Denied), (restored.Single().Pin.Cid, skipped.Single().Plan.Skipped));
    }

    [Fact]
    public async Task A_user_restores_only_what_the_account_has_removed_itself()
    {
        // A namesake has removed 1, an administrator 2, Bob 3 and she 4. The removal of 5 by her namesake arrives late.
        foreach (var number in (int[])[1, 5])
            await Alice.PinAsync(_peer, number);
        await Alice.UnpinAsync(_peer, 1);
        _peer.Clock.Advance(TimeSpan.FromSeconds(1));
        var account = Alice with { Created = _peer.Clock.GetUtcNow(), FollowsNamesake = true };
        await _peer.ForceAsync(account.ToPin());
        await Alice.UnpinAsync(_peer, 5);
        foreach (var (user, number) in ((User, int)[])[(Alice, 2), (Bob, 3), (Bob, 4), (Alice, 4)])
            await user.PinAsync(_peer, number, new() { Name = user.Name });
        await _peer.Operations.UnpinAsync(PinScope.FromCaller(new() { User = "root" }).ForOwner("alice"), Cid(2), default);
        await Bob.UnpinAsync(_peer, 3);
        await Alice.UnpinAsync(_peer, 4);

        var undo = new UndoRequests(_peer.Consensus, Restorer, null!, null!, null!, NullLoggerFactory.Instance);
        var listed = Assert.Single(undo.List(Alice.GetScope(), new(), default));
        Assert.True(listed is { Pin.Options.Name: "alice", StillPinned: false, Owners.Count: 0 });
        foreach (var number in (int[])[1, 2, 3, 5])
            await AssertFailsAsync(ClusterErrorKind.NotFound, "not removed", Restorer.RestoreAsync(Alice.GetScope(), Cid(number), default));
        await Restorer.RestoreAsync(Alice.GetScope(), Hour, default).ToListAsync();
        Assert.Equal((1, "alice"), (CountPins(Alice), Alice.FindRequest(_peer, 4)?.Name));

        // Without a namesake, a pin that is older than the account was given to it.
        await _peer.ForceAsync((account with { FollowsNamesake = false }).ToPin());
        Assert.Equal(Cid(5), Assert.Single(List(Alice.GetScope())).Pin.Cid);
    }

    [Theory]
    [InlineData("by time", false)]
    [InlineData("by CID", false)]
    [InlineData("with adoption", true)]
    [InlineData("for an adopting user", true)]
    public async Task The_pin_of_a_removed_user_goes_to_a_namesake_only_if_that_is_asked_for(string restore, bool isAdopted)
    {
        await Alice.PinAsync(_peer, 1);
        await Alice.UnpinAsync(_peer, 1);
        _peer.Clock.Advance(TimeSpan.FromSeconds(1));
        var namesake = Alice with { Created = _peer.Clock.GetUtcNow(), AdoptsPins = restore == "for an adopting user" };
        await _peer.ForceAsync(namesake.ToPin());
        var scope = PinScope.All.WithAdoption(restore == "with adoption");

        if (restore == "by CID")
            await Restorer.RestoreAsync(scope, Cid(1), default);
        else
            await Restorer.RestoreAsync(scope, Hour, default).ToListAsync();

        var former = Alice with { Name = NamesakeRule.GetFormerName(namesake) };
        Assert.Equal(isAdopted ? (1, 0) : (0, 1), (CountPins(Alice), CountPins(former)));
        Assert.Empty(List(PinScope.All));
        Assert.Throws<ClusterException>(() => Alice.GetScope().WithAdoption(true));
    }

    [Theory]
    [InlineData(2, 0, 0, 2)]
    [InlineData(0, 150, 0, 1)]
    [InlineData(0, 0, 1, 0)]
    public async Task A_restore_by_the_user_stays_within_the_limits(int maxPins, int maxBytes, int maxReplication, int fitting)
    {
        foreach (var number in (int[])[1, 2, 3])
        {
            await Alice.UploadAsync(_peer, number, bytes: 100, Factors(-1, -1));
            await Alice.UnpinAsync(_peer, number);
        }

        await _peer.ForceAsync((Alice with { MaxPins = maxPins, MaxBytes = maxBytes, MaxReplication = maxReplication }).ToPin());

        var (restored, skipped) = await Restorer.RestoreAsync(Alice.GetScope(), Hour, default).SingleAsync();

        Assert.Equal((fitting, fitting, 3 - fitting), (restored.Count, CountPins(Alice), skipped.Count(each => each.IsOverQuota)));
        await AssertFailsAsync(ClusterErrorKind.Denied, "quota", Restorer.RestoreAsync(Alice.GetScope(), skipped[0].Pin.Cid, default));
        await Restorer.RestoreAsync(PinScope.All.ForOwner("alice"), Hour, default).ToListAsync();
        Assert.Equal(3, CountPins(Alice));
    }

    private int CountPins(User user) => (int)_peer.State.Owners.GetUsage(user.Name).Pins;

    private List<Restoration> List(PinScope scope) => [.. Restorer.Plans.List(scope, Hour, null, newestFirst: false, default)];
}
