using Cluster.Consensus.Replication;
using Cluster.Consensus.Tests.CrdtReplication;
using Cluster.Consensus.Users;
using Cluster.Contracts;
using Cluster.Pinset.SystemRecords;
using Microsoft.Extensions.Logging.Abstractions;
using static Cluster.Consensus.Tests.Users.UserActions;
using Api = Cluster.Contracts.Api.V1;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.Tests.Users;

public sealed class UserAdministrationTests : IAsyncLifetime
{
    private readonly TestPeer _peer = new();
    private readonly UserAdministration _users;
    private V1.Caller? _caller;
    private readonly PeerRpc.FakePeersetConsensus _peerset;
    private bool _checksKeys = true;

    public UserAdministrationTests()
    {
        _peerset = new(_peer.Consensus, TestPeer.Self) { HasExplicitPeerset = true };
        var known = new KnownMembers(_peerset, _peer.Clock);
        var pending = _peer.Get<PendingRevocations>();
        var held = _peer.Get<ReservedNames>();
        _users = new(
            _peer.Consensus, known, pending, held, _peer.Operations, _peer.Planner, _ => _checksKeys, _peer.Clock, NullLogger.Instance);
    }

    private AccessList Access => _peer.State.Access.Current;

    private SinglePeerConsensus Consensus => (SinglePeerConsensus)_peer.Consensus;

    public async ValueTask InitializeAsync()
    {
        await _users.CreateUserAsync(_caller, new() { Name = "root", Role = Api.UserRole.Admin }, default);
        await _users.CreateUserAsync(_caller, new() { Name = "alice", Limits = new() { MaxPins = 5 } }, default);
    }

    public async ValueTask DisposeAsync()
    {
        await _peer.DisposeAsync();
        _users.Dispose();
    }

    [Fact]
    public async Task Health_names_a_trusted_peer_that_ignores_the_keys()
    {
        _peerset.Trusted.Add(TestPeer.Id(1));
        V1.PeerFigures[] peers = [Report(0, V1.PeerPresence.Present), Report(1, V1.PeerPresence.Legacy), Report(2, V1.PeerPresence.Legacy)];
        Assert.Empty(Figures.IgnoredKeys.FindProblems(peers, _peerset));

        await _users.CreateKeyAsync(_caller, new() { User = "root" }, default);

        Assert.StartsWith("peer1 runs IPFS Cluster v1.1.6", Assert.Single(Figures.IgnoredKeys.FindProblems(peers, _peerset)).Message);

        static V1.PeerFigures Report(int peer, V1.PeerPresence presence) =>
            new() { Peer = new() { Id = TestPeer.Id(peer).ToByteString(), Name = $"peer{peer}" }, Presence = presence };
    }

    [Fact]
    public async Task The_first_key_is_a_lasting_one_of_an_administrator_and_names_open_peers()
    {
        await RejectAsync("first key", _users.CreateKeyAsync(_caller, new() { User = "alice" }, default));
        await RejectAsync("first key", _users.CreateKeyAsync(_caller, new() { User = "root", Ttl = new() { Seconds = 60 } }, default));
        _checksKeys = false;
        await RejectAsync($"{TestPeer.Self}", _users.CreateKeyAsync(_caller, new() { User = "root" }, default));
        Assert.False(Access.IsClosed);

        var created = await _users.CreateKeyAsync(_caller, new() { User = "root", Force = true }, default);
        Assert.True(Access.IsClosed && created is { First: true, UnprotectedPeers.Count: 1 });
        Assert.Contains(created.Key.Id, CrdtTestPeer.Export(_peer.State));
        Assert.DoesNotContain(created.Secret[4..], CrdtTestPeer.Export(_peer.State));
        Assert.Equal(0UL, _peer.State.Totals.Count);
    }

    [Fact]
    public async Task The_last_key_goes_only_with_a_password_and_leaves_the_apis_closed()
    {
        var id = (await _users.CreateKeyAsync(_caller, new() { User = "root" }, default)).Key.Id;
        await RejectAsync("no administrator", _users.RevokeKeyAsync(_caller, id, default));
        await RejectAsync("no administrator", _users.UpdateUserAsync(_caller, new() { Name = "root", Role = Api.UserRole.Read }, default));
        await RejectAsync("no administrator", _users.DeleteUserAsync(_caller, new() { Name = "root" }, default));
        await RejectAsync("last user", _users.DeleteUserAsync(_caller, new() { Name = "root", OpenApis = true }, default));

        _caller = new V1.Caller { User = "operator" };
        await _users.RevokeKeyAsync(_caller, id, default);
        await _users.DeleteUserAsync(_caller, new() { Name = "alice" }, default);
        Assert.True(Access is { IsClosed: true, Keys: [] });
        await _users.DeleteUserAsync(_caller, new() { Name = "root", OpenApis = true }, default);
        Assert.False(Access.IsClosed);
    }

    [Fact]
    public async Task A_peer_that_has_not_caught_up_changes_users_and_keys_only_for_a_password()
    {
        var caller = await CreateAdminAsync();
        Func<Task>[] changes =
        [
            () => _users.CreateKeyAsync(caller, new() { User = "root" }, default),
            () => _users.CreateUserAsync(caller, new() { Name = "eve" }, default),
            () => _users.UpdateUserAsync(caller, new() { Name = "alice", Role = Api.UserRole.Admin }, default),
            () => _users.DeleteUserAsync(caller, new() { Name = "alice" }, default),
        ];

        Consensus.CatchUp = () => Task.FromResult(PeerContact.None);
        await _users.CreateUserAsync(caller, new() { Name = "alone" }, default);
        _peerset.Members.Add(TestPeer.Id(1));
        foreach (var change in changes)
            await AssertFailsAsync(ClusterErrorKind.Unavailable, "say so with 'peers drain NAME...'", change());
        await _users.CreateUserAsync(new V1.Caller { User = "operator" }, new() { Name = "bob" }, default);
    }

    [Fact]
    public async Task In_CRDT_mode_a_peer_that_has_met_no_other_revokes_a_key()
    {
        var caller = await CreateAdminAsync();
        var leaked = await CreateAdminAsync();
        Consensus.CatchUp = () => Task.FromResult(PeerContact.None);
        var crdt = new PeerRpc.FakePeersetConsensus(_peer.Consensus, TestPeer.Self) { Members = { TestPeer.Id(1) } };
        using var users = _peer.Create<UserAdministration>(crdt, (Libp2p.PeerId _) => true);

        Assert.False((await users.RevokeKeyAsync(caller, leaked.KeyId, default)).RevocationPending);
        Assert.Equal(caller.KeyId, Assert.Single(Access.Keys).Id);
    }

    [Fact]
    public async Task Without_a_Raft_leader_a_key_ends_on_this_peer_and_later_on_all()
    {
        var caller = await CreateAdminAsync();
        var leaked = await CreateAdminAsync();
        Consensus.CatchUp = () => throw new ClusterException(ClusterErrorKind.Unavailable, "timed out waiting for leader");

        Assert.True((await _users.RevokeKeyAsync(caller, leaked.KeyId, default)).RevocationPending);
        Assert.Equal(caller.KeyId, Assert.Single(_users.Keys).Id);
        await AssertFailsAsync(ClusterErrorKind.Denied, "revoked", _users.RevokeKeyAsync(leaked, caller.KeyId, default));
        await RejectAsync("no administrator", _users.RevokeKeyAsync(caller, caller.KeyId, default));

        var restarted = new PendingRevocations(_peer.State);
        await _peer.Create<RevocationWorker>(restarted).StepAsync(default);
        Assert.Equal(caller.KeyId, Assert.Single(Access.Keys).Id);
        Assert.Empty(new PendingRevocations(_peer.State).Current.Ids);
        var revocations = Events.EventReader.ReadEvents(_peer.State, new(new HashSet<string> { Contracts.AuditTypes.KeyRevoked }));
        Assert.Equal(("root", caller.KeyId), (Assert.Single(revocations).Author, revocations[0].AuthorKeyId));
    }

    [Fact]
    public async Task Access_that_ends_while_the_peer_catches_up_creates_no_key()
    {
        ReceiveWhileCatchingUp(StateOperation.Put(AccessRecordCodec.CreateClosingPin()));
        await AssertFailsAsync(ClusterErrorKind.Denied, "requires credentials", CreateAdminAsync());

        var revoked = await CreateAdminAsync();
        ReceiveWhileCatchingUp(StateOperation.Remove(Access.Keys[0].ToPin().Cid));
        await AssertFailsAsync(ClusterErrorKind.Denied, "revoked", _users.CreateKeyAsync(revoked, new() { User = "root" }, default));
        Assert.Empty(Access.Keys);

        void ReceiveWhileCatchingUp(StateOperation change) => Consensus.CatchUp = async () =>
        {
            await Consensus.CommitAsync([change], default);
            return PeerContact.Current;
        };
    }

    [Fact]
    public async Task Removing_a_user_needs_a_decision_and_spares_shared_content()
    {
        await _peer.PinAsync(TestPeer.Request(1));
        await Alice.PinAsync(_peer, 1);
        await Alice.PinAsync(_peer, 2);
        await RejectAsync("has 2 pins", _users.DeleteUserAsync(_caller, new() { Name = "alice" }, default));
        Assert.Equal(2, (await _users.DeleteUserAsync(_caller, new() { Name = "alice", KeepPins = true }, default)).KeptPins);
        Assert.True(_peer.State.Contains(TestPeer.Cid(2)));
        Assert.Equal(2, (await _users.DeleteUserAsync(_caller, new() { Name = "alice", Unpin = true }, default)).RemovedPins);
        Assert.Equal((true, false), (_peer.State.Contains(TestPeer.Cid(1)), _peer.State.Contains(TestPeer.Cid(2))));
    }

    [Fact]
    public async Task Kept_pins_are_listed_and_go_to_a_new_user_only_on_request()
    {
        await Alice.PinAsync(_peer, 1);
        await _users.DeleteUserAsync(_caller, new() { Name = "alice", KeepPins = true }, default);
        Assert.True(UsageReader.List(_peer.State).Single() is { Name: "alice", UsedPins: 1, Role: Api.UserRole.Unspecified });

        await RejectAsync("--adopt-pins", _users.CreateUserAsync(_caller, new() { Name = "alice" }, default));
        await RejectAsync("--adopt-pins", _users.CreateUserAsync(_caller, new() { Name = "alice", Role = Api.UserRole.Read }, default));

        Assert.Equal(1, (await _users.CreateUserAsync(_caller, new() { Name = "alice", AdoptPins = true }, default)).UsedPins);
        Assert.Empty(UsageReader.ListRemoved(_peer.State));
    }

    [Fact]
    public async Task A_new_user_gets_no_folder_that_has_outlasted_the_kept_pins()
    {
        var folder = new FolderKey("kim", "diary");
        var version = new FolderVersion(folder, FolderRecordCodec.CreateId("", "1"), TestPeer.Cid(1), FolderVersionKind.First);
        await _peer.ForceAsync((version with { Created = _peer.Clock.GetUtcNow() }).After([]).ToPin());
        Assert.NotNull(_peer.State.Folders.Current.Find(folder));

        await _users.CreateUserAsync(_caller, new() { Name = "kim" }, default);

        Assert.Null(_peer.State.Folders.Current.Find(folder));
    }

    [Fact]
    public async Task A_new_name_must_differ_by_more_than_case_but_existing_ones_stay()
    {
        var similar = _users.CreateUserAsync(_caller, new() { Name = "Alice" }, default);
        await AssertFailsAsync(ClusterErrorKind.AlreadyExists, "only in case", similar);

        await _peer.ForceAsync((Alice with { Name = "ALICE" }).ToPin());
        Assert.Equal("ALICE", (await _users.UpdateUserAsync(_caller, new() { Name = "ALICE", Role = Api.UserRole.Read }, default)).Name);
    }

    [Theory]
    [InlineData(Api.UserRole.Read)]
    [InlineData(Api.UserRole.Admin)]
    public async Task The_limits_outlast_another_role(Api.UserRole role)
    {
        var changed = await _users.UpdateUserAsync(_caller, new() { Name = "alice", Role = role }, default);
        changed.Limits.MaxRequestsPerSecond = 7;
        await _users.UpdateUserAsync(_caller, new() { Name = "alice", Limits = changed.Limits }, default);

        var user = await _users.UpdateUserAsync(_caller, new() { Name = "alice", Role = Api.UserRole.Pin }, default);

        Assert.Equal((5, 7), (user.Limits.MaxPins, user.Limits.MaxRequestsPerSecond));
    }

    [Fact]
    public async Task A_key_is_revoked_by_its_secret()
    {
        var caller = await CreateAdminAsync();
        var leaked = await _users.CreateKeyAsync(caller, new() { User = "alice" }, default);

        Assert.Equal(leaked.Key.Id, (await _users.RevokeKeyAsync(caller, $" {leaked.Secret}\n", default)).Id);

        Assert.Equal(caller.KeyId, Assert.Single(Access.Keys).Id);
    }

    [Fact]
    public async Task A_key_of_an_earlier_user_of_the_same_name_is_void()
    {
        await _peer.ForceAsync(new ApiKey(new('a', 64), "root", DateTimeOffset.UnixEpoch, DateTimeOffset.UnixEpoch).ToPin());
        Assert.Empty(Access.Keys);
    }

    [Fact]
    public async Task A_change_keeps_the_limits_that_are_not_given_and_rejects_wrong_ones()
    {
        var user = await _users.UpdateUserAsync(_caller, new() { Name = "alice", Limits = new() { MaxBytes = 9 } }, default);
        Assert.True(user is { Role: Api.UserRole.Pin, Limits: { MaxPins: 5, MaxBytes: 9 } });
        var repeated = _users.CreateUserAsync(_caller, new() { Name = "alice" }, default);
        await AssertFailsAsync(ClusterErrorKind.AlreadyExists, "exists", repeated);
        (Api.CreateUserRequest Request, string Text)[] cases =
        [
            (new() { Name = "a\nb" }, "ASCII"),
            (new(), "ASCII"),
            (new() { Name = "a", Role = (Api.UserRole)9 }, "role"),
            (new() { Name = "a", Limits = new() { MaxPins = -1 } }, "negative"),
            (new() { Name = "a", Role = Api.UserRole.Admin, Limits = new() { MaxPins = 1 } }, "only the role pin"),
        ];
        foreach (var (request, text) in cases)
            await AssertFailsAsync(ClusterErrorKind.InvalidArgument, text, _users.CreateUserAsync(_caller, request, default));
    }

    private async Task<V1.Caller> CreateAdminAsync() =>
        new() { User = "root", Role = V1.Role.Admin, KeyId = (await _users.CreateKeyAsync(null, new() { User = "root" }, default)).Key.Id };

    private static Task RejectAsync(string text, Task call) => AssertFailsAsync(ClusterErrorKind.FailedPrecondition, text, call);
}
