using Cluster.Consensus.Events;
using Cluster.Consensus.Replication;
using Cluster.Consensus.Sites;
using Cluster.Consensus.Tests.Sites;
using Cluster.Consensus.Tests.Users;
using Cluster.Consensus.Users;
using Cluster.Contracts;
using Cluster.Pinset.SystemRecords;
using Api = Cluster.Contracts.Api.V1;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.Tests.Events;

public sealed class AuditTests : IAsyncLifetime
{
    private static readonly V1.Caller Anna = new() { User = "anna" };
    private static readonly V1.Caller Ben = new() { User = "ben" };

    private readonly TestPeer _peer = new();

    private UserAdministration Administration => _peer.Get<UserAdministration>();

    public async ValueTask InitializeAsync() =>
        await Administration.CreateUserAsync(Anna, new() { Name = "alice", Limits = new() { MaxPins = 5 } }, default);

    public async ValueTask DisposeAsync() => await _peer.DisposeAsync();

    [Fact]
    public async Task Changes_of_users_and_keys_name_their_author_and_no_secret()
    {
        await Administration.UpdateUserAsync(Ben, new() { Name = "alice", Role = Api.UserRole.Admin }, default);
        await Administration.UpdateUserAsync(Anna, new() { Name = "alice", Role = Api.UserRole.Admin }, default);
        var key = await Administration.CreateKeyAsync(Anna, new() { User = "alice", Label = "laptop" }, default);
        await Administration.RevokeKeyAsync(Ben, key.Key.Id, default);
        await Administration.DeleteUserAsync(Ben, new() { Name = "alice", OpenApis = true }, default);

        var events = Read(PinScope.All);
        string[] expected =
        [
            "user.added alice anna", "user.changed alice ben", "key.created alice anna", "apis.closed  anna", "key.revoked alice ben",
            "user.removed alice ben", "apis.opened  ben",
        ];
        Assert.Equal(expected, events.Select(each => $"{each.Type["audit.".Length..]} {each.User} {each.Author}"));
        Assert.Equal("5", events[0].Settings["max_pins"]);
        Assert.Equal(KeyValuePair.Create("role", "admin"), events[1].Settings.Single());
        Assert.Equal(KeyValuePair.Create("role", "pin"), events[1].PreviousSettings.Single());
        Assert.Equal((key.Key.Id, "laptop"), (events[4].KeyId, events[4].PreviousSettings["label"]));
        Assert.DoesNotContain(KeySecret.Hash(key.Secret), string.Concat(events));
    }

    [Fact]
    public async Task Changes_of_sites_and_denials_name_their_author_and_pruning_is_no_such_change()
    {
        var anna = PinScope.FromCaller(Anna);
        var ben = PinScope.FromCaller(Ben);
        await _peer.AddSiteAsync(owner: "alice", keep: 2);
        await _peer.PublishLiveAsync(1, 2, 3);
        await _peer.PruneAsync();
        Assert.Equal([3, 2], _peer.GetContents());
        await _peer.Get<SitePublisher>().DeleteAsync(UserActions.Alice.GetScope(), "docs", $"{_peer.GetVersions()[1].Number}", default);
        await _peer.Get<SiteAdministration>().UpdateAsync(anna, new() { Name = "docs", Keep = 7 }, default);
        await _peer.Get<SiteAdministration>().DeleteAsync(ben, "docs", default);
        await _peer.Get<DenialAdministration>().AddAsync(anna, TestPeer.Cid(9), "ticket 17", default);
        await _peer.Get<DenialAdministration>().RemoveAsync(ben, TestPeer.Cid(9), default);

        var events = Read(PinScope.All, "audit.site", "audit.denial");
        string[] expected =
        [
            "site.added docs ", "site.version_removed docs alice", "site.changed docs anna", "site.removed docs ben", "denial.added  anna",
            "denial.removed  ben",
        ];
        Assert.Equal(expected, events.Select(each => $"{each.Type["audit.".Length..]} {each.Site} {each.Author}"));
        Assert.Equal(KeyValuePair.Create("keep", "7"), events[2].Settings.Single());
        Assert.Equal(($"{TestPeer.Cid(9)}", "ticket 17"), (events[4].Cid, events[4].Settings["reason"]));
    }

    [Theory]
    [InlineData(UserRole.Pin)]
    [InlineData(UserRole.Read)]
    public void Other_roles_get_no_audit_event_and_may_not_ask_for_one(UserRole role)
    {
        var scope = (UserActions.Alice with { Role = role }).GetScope();
        Assert.Empty(Read(scope));
        Assert.Equal(ClusterErrorKind.Denied, Assert.Throws<ClusterException>(() => Read(scope, "pin,audit.user")).Kind);
    }

    [Fact]
    public void Webhooks_and_Dapr_get_audit_events_only_if_they_name_them()
    {
        Assert.Empty(_peer.State.ReadEvents(new(EventTypes.Select([]))));
        Assert.Single(_peer.State.ReadEvents(new(EventTypes.Select(["audit"]))));
    }

    [Fact]
    public async Task Changes_of_one_record_in_one_commit_each_have_their_event()
    {
        var user = UserActions.Bob.ToPin();
        var reader = (UserActions.Bob with { Role = UserRole.Read }).ToPin();
        StateOperation[] operations =
            [StateOperation.Put(user), StateOperation.Put(reader), StateOperation.Remove(user.Cid), StateOperation.Remove(user.Cid)];
        await _peer.Consensus.CommitAsync(operations, default);

        Assert.Equal(
            [AuditTypes.UserAdded, AuditTypes.UserChanged, AuditTypes.UserRemoved],
            Read(PinScope.All).Where(each => each.User == "bob").Select(each => each.Type));
    }

    private List<Api.Event> Read(PinScope scope, params string[] types) =>
        _peer.State.ReadEvents(EventFilter.Create(scope, types, default));
}
