using Cluster.Consensus.Events;
using Cluster.Consensus.PeerCalls;
using Cluster.Consensus.Replication;
using Cluster.Consensus.Tests.Events;
using Cluster.Consensus.Users;
using Cluster.Contracts;
using Cluster.Model;
using Cluster.Pinset.SystemRecords;
using Cluster.Pinset.Transfer;
using Libp2p;
using Microsoft.Extensions.DependencyInjection;
using static Cluster.Consensus.Tests.Users.UserActions;
using Api = Cluster.Contracts.Api.V1;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.Tests.Users;

/// <summary>Suspensions, and what users do with their own keys, in a cluster of two peers.</summary>
public sealed class AccountTests : IAsyncLifetime
{
    private static readonly PeerId Other = TestPeer.Id(1);

    private readonly OtherPeer _other = new();
    private readonly TestPeer _peer;
    private SinglePeerConsensus _consensus = null!;
    private V1.Caller _root = null!;

    public AccountTests() => _peer = new(
        wrap: inner => new PeerRpc.FakePeersetConsensus(_consensus = (SinglePeerConsensus)inner, TestPeer.Self)
        {
            HasExplicitPeerset = true,
            Members = { Other },
            Trusted = { Other },
            Kinds = OperationKinds.Current.Understood,
        },
        replace: services => services.AddSingleton<IPeerCalls>(_other));

    private UserAdministration Users => _peer.Get<UserAdministration>();

    private AccessList Access => _peer.State.Access.Current;

    public async ValueTask InitializeAsync()
    {
        await _peer.ForceAsync(Alice.ToPin(), Bob.ToPin(), (Alice with { Name = "root", Role = UserRole.Admin }).ToPin());
        _root = await CreateKeyAsync("root");
    }

    public ValueTask DisposeAsync() => _peer.DisposeAsync();

    [Fact]
    public async Task A_suspension_keeps_keys_and_pins_and_names_those_that_expire_first()
    {
        var alice = await CreateKeyAsync("alice");
        await Alice.PinAsync(_peer, 0);
        for (var number = 1; number <= 25; number++)
            await Alice.PinAsync(_peer, number, new() { ExpireAt = GoTime.Now(_peer.Clock).Add(GoDuration.FromSeconds(1000 - number)) });

        var preview = await SuspendAsync(new() { Name = "alice", ValidateOnly = true });
        Assert.Null(Access.Users["alice"].Suspended);
        Assert.Equal(25, preview.ExpiringCount);
        Assert.Equal(Enumerable.Range(6, 20).Reverse().Select(i => $"{TestPeer.Cid(i)}"), preview.ExpiringPins.Select(pin => pin.Cid));

        await SuspendAsync(new() { Name = "alice" });
        var changed = await Users.UpdateUserAsync(_root, new() { Name = "alice", Limits = new() { MaxPins = 99 } }, default);
        Assert.True(changed is { SuspendTime: not null, UsedPins: 26 });
        await AssertFailsAsync(ClusterErrorKind.Denied, "suspended", Users.RotateKeyAsync(alice, "", default));

        await Users.ResumeAsync(_root, "alice", default);
        await Users.RotateKeyAsync(alice, "", default);
        var events = _peer.State.ReadEvents(new EventFilter(new HashSet<string> { AuditTypes.UserSuspended, AuditTypes.SuspensionEnded }));
        Assert.Equal(["root alice", "root alice"], events.Select(each => $"{each.Author} {each.User}"));
    }

    [Fact]
    public async Task The_last_administrator_who_can_sign_in_is_not_suspended_and_keeps_the_last_key()
    {
        await RejectAsync("no administrator", SuspendAsync(new() { Name = "root" }));
        await Users.UpdateUserAsync(_root, new() { Name = "bob", Role = Api.UserRole.Admin }, default);
        await CreateKeyAsync("bob");

        await SuspendAsync(new() { Name = "bob" });

        await RejectAsync("no administrator", SuspendAsync(new() { Name = "root" }));
        await RejectAsync("no administrator", Users.RevokeKeyAsync(_root, _root.KeyId, default));
        await _peer.Get<Suspender>().SuspendAsync(new() { User = "has-a-password" }, new() { Name = "root" }, default);
        Assert.True(Access.IsClosed);
    }

    [Fact]
    public async Task A_silent_peer_stops_a_suspension_unless_it_is_forced()
    {
        _other.Error = PeerError.TimedOut;
        await RejectAsync($"--force: {Other}", SuspendAsync(new() { Name = "alice" }));
        Assert.Equal([$"{Other}"], (await SuspendAsync(new() { Name = "bob", Force = true })).UnconfirmedPeers);
        Assert.Null(Access.Users["alice"].Suspended);

        var both = await Assert.ThrowsAsync<ClusterException>(() => SuspendAsync(new() { Name = "root" }));
        Assert.Equal((ErrorCause.PeersMayStayOpen, "LAST_ADMIN_KEY"), (both.Cause, both.Facts["also"]));
    }

    [Fact]
    public async Task The_refusal_names_the_password_that_force_needs_while_no_other_peer_runs()
    {
        _other.Error = PeerError.TimedOut;
        await RejectAsync("you must sign in with a password", SuspendAsync(new() { Name = "alice" }));

        var withPassword = _peer.Get<Suspender>().SuspendAsync(new() { User = "operator" }, new() { Name = "alice" }, default);
        Assert.DoesNotContain("sign in", (await Assert.ThrowsAsync<ClusterException>(() => withPassword)).Message);
    }

    [Fact]
    public async Task A_removed_user_leaves_no_suspension_for_a_namesake()
    {
        await Users.RevokeKeyAsync(_root, (await CreateKeyAsync("alice")).KeyId, default);
        await SuspendAsync(new() { Name = "alice" });
        await Users.DeleteUserAsync(_root, new() { Name = "alice" }, default);
        Assert.DoesNotContain(new Backup.SavedCluster(_peer).Records, static pin => AccessRecordCodec.ReadSuspension(pin) is not null);

        await _peer.ForceAsync(new Suspension("alice", Alice.Created, Alice.Created).ToPin());
        await Users.CreateUserAsync(_root, new() { Name = "alice" }, default);
        Assert.Null(Access.Users["alice"].Suspended);
    }

    [Fact]
    public async Task A_new_user_is_marked_only_if_a_namesake_has_removed_pins_lately()
    {
        await Alice.PinAsync(_peer, 1, new() { Name = "for bob" });
        await Alice.UnpinAsync(_peer, 1);
        foreach (var name in (string[])["alice", "bob"])
        {
            await Users.DeleteUserAsync(_root, new() { Name = name }, default);
            await Users.CreateUserAsync(_root, new() { Name = name }, default);
        }

        Assert.Equal((true, false), (Access.Users["alice"].FollowsNamesake, Access.Users["bob"].FollowsNamesake));
    }

    [Fact]
    public async Task A_successor_keeps_the_expiry_and_ends_with_any_of_its_predecessors()
    {
        var created = await Users.CreateKeyAsync(_root, new() { User = "alice", Label = "ci", Ttl = new() { Seconds = 600 } }, default);
        var spare = await CreateKeyAsync("alice");
        var keys = new List<Api.Key> { created.Key };
        for (var i = 0; i < 5; i++)
        {
            _peer.Clock.Advance(TimeSpan.FromMinutes(1));
            keys.Add((await Users.RotateKeyAsync(new(spare) { KeyId = keys[^1].Id }, "", default)).Key);
        }

        Assert.Equal(("ci", created.Key.ExpireTime, keys[^2].Id), (keys[^1].Label, keys[^1].ExpireTime, keys[^1].PreviousId));
        Assert.Equal(3, Access.Keys.Count);

        Assert.Equal(keys[^1].Id, (await Users.RevokeKeyAsync(spare, keys[2].Id, default)).Id);
        Assert.Equal(spare.KeyId, Access.Keys.Single(key => key.User == "alice").Id);
    }

    [Fact]
    public async Task A_user_rotates_only_the_key_in_use_and_revokes_no_key_of_another()
    {
        var alice = await CreateKeyAsync("alice");
        var second = await CreateKeyAsync("alice");
        var bob = await CreateKeyAsync("bob");

        await AssertFailsAsync(ClusterErrorKind.Denied, "only the key that you", Users.RotateKeyAsync(alice, second.KeyId, default));
        await AssertFailsAsync(ClusterErrorKind.NotFound, "no key", Users.RevokeKeyAsync(alice, bob.KeyId, default));

        Assert.Equal(bob.KeyId, (await Users.RotateKeyAsync(_root, bob.KeyId, default)).Key.PreviousId);
    }

    [Fact]
    public async Task A_key_that_could_not_record_one_more_predecessor_is_not_rotated()
    {
        var key = new ApiKey(new('a', 64), "alice", Alice.Created, Alice.Created) { Predecessors = new('b', 500 * 16) };
        await _peer.ForceAsync(key.ToPin());
        await RejectAsync("500 times", Users.RotateKeyAsync(_root, key.Id, default));
    }

    [Fact]
    public async Task A_successor_that_arrives_after_the_revocation_is_void_and_is_cleared_away()
    {
        await CreateKeyAsync("alice");
        var stolen = Access.Keys.Single(key => key.User == "alice");
        await Users.RevokeKeyAsync(_root, stolen.Id, default);

        await _peer.ForceAsync((stolen with { Hash = new('a', 64), Predecessors = stolen.Id }).ToPin());

        Assert.Equal((1, 1), (Access.Keys.Count, Access.VoidKeys.Count));
        _peer.Clock.Advance(TimeSpan.FromDays(91));
        await Users.RevokeKeyAsync(_root, (await CreateKeyAsync("bob")).KeyId, default);
        Assert.Equal((1, 0), (Access.Keys.Count, Access.VoidKeys.Count));

        await _peer.ForceAsync(stolen.ToPin());
        Assert.Equal(_root.KeyId, Access.Keys.Single().Id);
    }

    [Fact]
    public async Task A_removed_user_whose_record_is_written_again_stays_removed()
    {
        var id = (await CreateKeyAsync("alice")).KeyId;
        var key = Access.FindKey(id)!;
        await Users.DeleteUserAsync(_root, new() { Name = "alice" }, default);

        await _peer.ForceAsync(Alice.ToPin(), key.ToPin());
        Assert.DoesNotContain("alice", Access.Users.Keys);

        await Users.CreateUserAsync(_root, new() { Name = "alice" }, default);
        Assert.NotEqual(Alice.Created, Access.Users["alice"].Created);
        Assert.Equal(_root.KeyId, Access.Keys.Single().Id);
    }

    [Fact]
    public async Task Only_a_restore_with_keys_brings_back_a_revoked_key_or_those_of_a_removed_user()
    {
        var revoked = (await CreateKeyAsync("alice")).KeyId;
        var ofBob = (await Users.RotateKeyAsync(await CreateKeyAsync("bob"), "", default)).Key.Id;
        var saved = new Backup.SavedCluster(_peer);
        var keys = Access.Keys;
        await Users.RevokeKeyAsync(_root, revoked, default);
        await Users.DeleteUserAsync(_root, new() { Name = "bob" }, default);
        var stolen = keys.Single(key => key.Id == revoked);
        await _peer.ForceAsync([.. keys.Add(stolen with { Hash = new('a', 64), Predecessors = revoked }).Select(key => key.ToPin())]);
        var later = new Backup.SavedCluster(_peer);

        await later.RestoreRecordsAsync(_peer, new() { Keys = true });
        await saved.RestoreRecordsAsync(_peer, new());
        Assert.Contains("bob", Access.Users.Keys);
        Assert.Equal(_root.KeyId, Access.Keys.Single().Id);

        await saved.RestoreRecordsAsync(_peer, new() { Keys = true });
        await later.RestoreRecordsAsync(_peer, new() { Keys = true });
        Assert.Equal(((string[])[_root.KeyId, revoked, ofBob]).Order(), Access.Keys.Select(static key => key.Id).Order());
    }

    [Fact]
    public async Task An_export_has_the_revocations_that_wait_for_a_Raft_leader()
    {
        var stolen = (await CreateKeyAsync("alice")).KeyId;
        _consensus.CatchUp = () => throw new ClusterException(ClusterErrorKind.Unavailable, "timed out waiting for leader");
        await Users.RevokeKeyAsync(_root, stolen, default);

        using var export = new MemoryStream();
        await StateExport.RunAsync(_peer.State, export, default);

        Assert.All([BackupLines.Read(export.ToArray()), new Backup.SavedCluster(_peer).Records], records =>
        {
            Assert.Equal(_root.KeyId, records.Select(AccessRecordCodec.ReadKey).OfType<ApiKey>().Single().Id);
            Assert.Equal(stolen, records.Select(AccessRecordCodec.ReadRevocation).OfType<KeyRevocation>().Single().FirstId);
        });
    }

    [Fact]
    public async Task The_import_of_an_older_export_undoes_no_revocation_and_no_removal()
    {
        var committed = await CreateKeyAsync("alice");
        var pending = await CreateKeyAsync("alice");
        using var export = new MemoryStream();
        await StateExport.RunAsync(_peer.State, export, default);
        await Users.RevokeKeyAsync(_root, committed.KeyId, default);
        await Users.DeleteUserAsync(_root, new() { Name = "bob" }, default);
        _peer.Get<PendingRevocations>().Add(pending.KeyId, null, null);

        export.Position = 0;
        await _peer.Consensus.ImportAsync(export, new StateImportOptions().WithRevocationsOf(_peer.State), default);

        Assert.Equal(_root.KeyId, Access.Keys.Single().Id);
        Assert.DoesNotContain("bob", Access.Users.Keys);
    }

    [Fact]
    public async Task A_revocation_without_a_Raft_leader_also_ends_the_successor_that_the_majority_has_made()
    {
        var id = (await CreateKeyAsync("alice")).KeyId;
        var stolen = Access.FindKey(id)!;
        _consensus.CatchUp = () => throw new ClusterException(ClusterErrorKind.Unavailable, "timed out waiting for leader");
        await Users.RevokeKeyAsync(_root, id, default);
        var successor = stolen with { Hash = new('a', 64), Predecessors = id };
        await _consensus.CommitAsync([StateOperation.Put(successor.ToPin()), StateOperation.Remove(stolen.ToPin().Cid)], default);
        Assert.Equal(_root.KeyId, Users.Keys.Single().Id);

        await _peer.Create<RevocationWorker>().StepAsync(default);

        Assert.Equal(_root.KeyId, Access.Keys.Single().Id);
    }

    [Fact]
    public async Task The_last_use_is_the_latest_of_all_peers_and_costs_no_replicated_write()
    {
        var here = (await CreateKeyAsync("alice")).KeyId;
        var there = (await CreateKeyAsync("alice")).KeyId;
        var now = _peer.Clock.GetUtcNow().ToUnixTimeSeconds();
        var before = CrdtReplication.CrdtTestPeer.Export(_peer.State);
        _other.Uses.Times[here] = now - 5;
        _other.Uses.Times[there] = now + 5;
        _peer.Get<KeyUses>().Record([here, there, _root.KeyId, "unknown"]);

        var restarted = _peer.Create<KeyUses>();
        var (times, unanswered) = await restarted.GatherAsync("alice", default);

        Assert.Equal((2, now, now + 5, 0), (times.Count, times[here], times[there], unanswered.Length));
        Assert.Equal(before, CrdtReplication.CrdtTestPeer.Export(_peer.State));
        _other.Error = PeerError.TimedOut;
        Assert.Equal([Other], (await restarted.GatherAsync("", default)).Unanswered);
    }

    private static Task RejectAsync(string text, Task call) => AssertFailsAsync(ClusterErrorKind.FailedPrecondition, text, call);

    private Task<Api.SuspendUserResponse> SuspendAsync(Api.SuspendUserRequest request) =>
        _peer.Get<Suspender>().SuspendAsync(_root, request, default);

    private async Task<V1.Caller> CreateKeyAsync(string user) => new()
    {
        User = user,
        Role = (V1.Role)Access.Users[user].Role,
        KeyId = (await Users.CreateKeyAsync(null, new() { User = user }, default)).Key.Id,
    };

    private sealed class OtherPeer : FakePeerCalls
    {
        public V1.KeyUsesResponse Uses { get; } = new();

        public PeerError? Error { get; set; }

        public override Task<PeerResult<TResponse>> CallAsync<TRequest, TResponse>(
            PeerId peer, PeerMethod<TRequest, TResponse> method, TRequest request, CancellationToken cancellationToken) =>
            Task.FromResult(Error is null ? new PeerResult<TResponse>((TResponse)(object)Uses) : new PeerResult<TResponse>(Error));
    }
}
