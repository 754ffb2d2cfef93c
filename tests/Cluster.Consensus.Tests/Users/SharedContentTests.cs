using Cluster.Consensus.Events;
using Cluster.Consensus.Pinning;
using Cluster.Consensus.Pins;
using Cluster.Consensus.Replication;
using Cluster.Consensus.Search;
using Cluster.Consensus.Sites;
using Cluster.Consensus.Tests.Events;
using Cluster.Consensus.Tests.Sites;
using Cluster.Consensus.Users;
using Cluster.Contracts;
using Cluster.Model;
using Cluster.Model.PinningService;
using Cluster.Pinset.Claims;
using Cluster.Pinset.SystemRecords;
using static Cluster.Consensus.Tests.TestPeer;
using static Cluster.Consensus.Tests.Users.UserActions;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.Tests.Users;

/// <summary>What an administrator sees of content that users keep, and what is left of a user who no longer does. It has CID 1.</summary>
public sealed class SharedContentTests : IAsyncLifetime
{
    private static readonly User Carol = Alice with { Name = "carol" };
    private static readonly PinScope Root = PinScope.FromCaller(new() { User = "root", Role = V1.Role.Admin, KeyId = "00ff" });

    private readonly TestPeer _peer = new(
        wrap: static inner => new PeerRpc.FakePeersetConsensus(inner, Self) { Kinds = OperationKinds.Current.Understood });

    private Pin Shown => Assert.IsType<Pin>(_peer.State.Find(Cid(1)));

    private string Labels =>
        $"{Shown.Options.Name} {Shown.Author} {string.Join(',', RequestedContent.Unmark(Shown).Options.Metadata ?? Metadata.Empty)}";

    public async ValueTask InitializeAsync() => await _peer.ForceAsync(Alice.ToPin(), Bob.ToPin(), Carol.ToPin());

    public ValueTask DisposeAsync() => _peer.DisposeAsync();

    [Fact]
    public async Task An_unpin_for_one_owner_spares_the_others_and_an_unpin_for_all_names_them()
    {
        foreach (var user in (User[])[Carol, Alice, Bob])
            await user.PinAsync(_peer, 1);

        await _peer.Operations.UnpinAsync(Root.ForOwner("alice"), Cid(1), default);
        Assert.True(_peer.State.Contains(Cid(1)) && Alice.FindRequest(_peer, 1) is null);
        await Assert.ThrowsAsync<ClusterException>(() => _peer.Operations.UnpinAsync(Root.ForOwner("alice"), Cid(1), default).AsTask());

        await _peer.Operations.UnpinAsync(Root, Cid(1), default);
        Assert.Equal(["bob", "carol"], _peer.Operations.ListLosingOwners(Root, Cid(1)));
        Assert.Empty(_peer.Operations.ListLosingOwners(Bob.GetScope(), Cid(1)));
        Assert.Equal(ClusterErrorKind.Denied, Assert.Throws<ClusterException>(() => Bob.GetScope().ForOwner("carol")).Kind);
    }

    [Fact]
    public async Task The_labels_follow_a_rename_and_pass_to_the_next_user_when_a_request_ends()
    {
        await Alice.PinAsync(_peer, 1, Named("hers") with { Metadata = Metadata.From([new("ward", "7")]) });
        await Bob.PinAsync(_peer, 1, Named("data"));
        await Carol.PinAsync(_peer, 1, Named("data"));
        await Bob.PinAsync(_peer, 1, Named("data"));
        Assert.Equal("hers alice [ward, 7]", Labels);

        await Alice.PinAsync(_peer, 1, Named("renamed") with { Metadata = Metadata.From([new("ward", "8")]) });
        Assert.Equal("renamed alice [ward, 8]", Labels);
        await Alice.UnpinAsync(_peer, 1);
        Assert.Equal("data bob ", Labels);
        await Bob.UnpinAsync(_peer, 1);
        Assert.Equal("data carol ", Labels);

        Assert.True(RequestedContent.IsMetered(Shown.Options.Metadata!) && ClaimRule.GetOwn(Shown) is null);
        Assert.DoesNotContain(Read(EventTypes.PinAdded), static each => each.Author == "carol");
        await Carol.UnpinAsync(_peer, 1);
        Assert.False(_peer.State.Contains(Cid(1)));
    }

    [Fact]
    public async Task The_labels_of_an_expired_request_go_with_it()
    {
        await Alice.PinAsync(_peer, 1, Named("hers") with { ExpireAt = After(60) });
        await Bob.PinAsync(_peer, 1, Named("his"));
        _peer.Clock.Advance(TimeSpan.FromMinutes(2));

        await _peer.Create<RequestExpirer>().StepAsync(default);

        Assert.Equal("his bob ", Labels);
    }

    [Fact]
    public async Task The_labels_of_an_administrator_stay()
    {
        await Alice.PinAsync(_peer, 1, Named("hers"));
        await Bob.PinAsync(_peer, 1, Named("his"));
        await _peer.Operations.PinAsync(Root, Request(1, Named("archive")), default);
        await Alice.UnpinAsync(_peer, 1);
        Assert.Equal("archive root ", Labels);
    }

    [Fact]
    public void A_new_label_keeps_the_placement_rule_and_never_hides_the_pin()
    {
        var pin = RequestedContent.Mark(Request(1, Named("hers") with { Metadata = Metadata.From([new(PlacementKeys.Only, "group:eu")]) }));
        var forged = new PinningRequest { Id = PinningRequestId.Create(1), Cid = Cid(1), Owner = "bob", Meta = UploadPiece.CreateMark(1) };

        var metadata = LabelRule.Relabel(pin, [forged])!.Options.Metadata!;

        Assert.Equal("group:eu", metadata[PlacementKeys.Only]);
        Assert.False(UploadPiece.IsPiece(metadata));
    }

    [Fact]
    public async Task Removing_a_user_also_clears_the_labels_that_an_earlier_release_has_left()
    {
        await Alice.PinAsync(_peer, 1, Named("hers"));
        await Bob.PinAsync(_peer, 1, Named("his"));
        await _peer.Consensus.CommitAsync(RequestPlanner.PlanRemoval([Alice.FindRequest(_peer, 1)!]), default);
        Assert.Equal("hers alice ", Labels);

        await _peer.Get<UserAdministration>().DeleteUserAsync(null, new() { Name = "alice", Unpin = true }, default);

        Assert.Equal("his bob ", Labels);
    }

    [Fact]
    public async Task An_administrator_sees_the_time_at_which_the_last_claim_expires()
    {
        await Alice.PinAsync(_peer, 1, new() { ExpireAt = After(600) });
        await Bob.PinAsync(_peer, 1, new() { ExpireAt = After(60) });
        Assert.Equal(After(600).UnixSeconds, await ReadExpiryAsync());
        await _peer.PinAsync(Request(1, new() { ExpireAt = After(6000) }));
        Assert.Equal(After(6000).UnixSeconds, await ReadExpiryAsync());
        await Carol.PinAsync(_peer, 1);
        Assert.Null(await ReadExpiryAsync());
        await Carol.UnpinAsync(_peer, 1);
        await _peer.PinAsync(Request(1));
        Assert.Null(await ReadExpiryAsync());

        async Task<long?> ReadExpiryAsync() =>
            (await _peer.Get<PinQueries>().SearchAsync(Root, new(), default)).Pins.Single().Pin.Options.ExpireAt?.Seconds;
    }

    [Fact]
    public async Task Events_name_the_key_of_each_change()
    {
        var leaked = PinScope.FromCaller(new() { User = "alice", Role = V1.Role.Pin, KeyId = "1eaked" });
        await _peer.Operations.PinAsync(leaked, Request(1), default);
        await Alice.PinAsync(_peer, 2);
        await _peer.Operations.UnpinAsync(leaked, Cid(2), default);
        await Alice.UnpinAsync(_peer, 1);
        var dave = (Alice with { Name = "dave" }).ToPin();
        await _peer.Operations.WriteAsync(Root, dave.Cid, [StateOperation.Put(dave)], default);
        await _peer.Operations.WriteAsync(Root, dave.Cid, [StateOperation.Remove(dave.Cid)], default);

        foreach (var type in (string[])[EventTypes.RequestAdded, EventTypes.RequestRemoved, EventTypes.PinAdded, EventTypes.PinRemoved])
            Assert.Equal(["1eaked", ""], Read(type).Select(static each => each.AuthorKeyId));
        Assert.Equal("00ff dave", Read(AuditTypes.UserAdded).Select(static each => $"{each.AuthorKeyId} {each.User}").Last());
        Assert.Equal("00ff dave", Read(AuditTypes.UserRemoved).Select(static each => $"{each.AuthorKeyId} {each.User}").Single());
    }

    [Fact]
    public async Task The_event_of_a_published_site_names_the_key()
    {
        await _peer.AddSiteAsync();
        await _peer.PublishAsync(1, Root);
        await _peer.PromoteAsync();
        await _peer.Create<SiteObserver>().StepAsync(default);

        Assert.Equal("00ff", Assert.Single(Read(EventTypes.SitePublished)).AuthorKeyId);
    }

    [Fact]
    public async Task An_unpin_for_a_mistyped_owner_says_that_there_is_no_such_user()
    {
        await Alice.PinAsync(_peer, 1);

        await AssertFailsAsync(ClusterErrorKind.NotFound, "no user has the name", PlanAsync("alcie"));
        await Assert.ThrowsAsync<Grpc.Core.RpcException>(() => PlanAsync("bob"));

        Task PlanAsync(string owner) => _peer.Get<PinWritePlanner>().PlanUnpinAsync(Root.ForOwner(owner), $"{Cid(1)}", default);
    }

    [Fact]
    public async Task A_new_user_sees_no_events_of_an_earlier_one_of_the_same_name()
    {
        var users = _peer.Get<UserAdministration>();
        await Alice.PinAsync(_peer, 1, Named("secret"));
        await users.DeleteUserAsync(null, new() { Name = "alice", Unpin = true }, default);
        _peer.Clock.Advance(TimeSpan.FromSeconds(1));
        await users.CreateUserAsync(null, new() { Name = "alice" }, default);
        await Alice.PinAsync(_peer, 2, Named("own"));

        Assert.Equal("own", Assert.Single(_peer.State.ReadEvents(EventFilter.Create(Alice.GetScope(), [], default))).Name);
    }

    private static PinOptions Named(string name) => new() { Name = name };

    private GoTime After(int seconds) => GoTime.Now(_peer.Clock).Add(GoDuration.FromSeconds(seconds));

    private List<Contracts.Api.V1.Event> Read(string type) => _peer.State.ReadEvents(new(new HashSet<string> { type }));
}
