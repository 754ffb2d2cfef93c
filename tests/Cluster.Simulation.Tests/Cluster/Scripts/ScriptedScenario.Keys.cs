using Cluster.Consensus;
using Cluster.Consensus.Replication;
using Cluster.Consensus.Users;
using Cluster.Pinset.Transfer;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Simulation.Tests.Clusters;

// Changes of users and keys that race with each other.
internal sealed partial class ScriptedScenario
{
    /// <summary>An administrator with a password, who needs no other peer.</summary>
    private static readonly V1.Caller Operator = new() { User = "operator" };

    private async Task ChangeKeysInPartitionAsync()
    {
        var near = Peer.Get<UserAdministration>();
        var far = cluster.Machines[^1].Process!.Get<UserAdministration>();
        var stolen = (await near.CreateKeyAsync(Operator, new() { User = Bob.User }, default)).Key.Id;
        await UntilAsync(() => cluster.Machines.TrueForAll(machine => machine.Replica!.State.Access.Current.Keys.Count == 1));
        cluster.Machines[2..].ForEach(machine => machine.Side = 1);

        await near.RevokeKeyAsync(Operator, stolen, default);
        var suspender = Peer.Get<Suspender>();
        await Assert.ThrowsAsync<ClusterException>(() => suspender.SuspendAsync(Operator, new() { Name = Bob.User }, default));
        var suspended = await suspender.SuspendAsync(Operator, new() { Name = Bob.User, Force = true }, default);
        Assert.Equal(2, suspended.UnconfirmedPeers.Count);
        await far.RotateKeyAsync(new(Bob) { KeyId = stolen }, string.Empty, default);
        await far.UpdateUserAsync(Operator, new() { Name = Bob.User, Limits = new() { MaxPins = 7 } }, default);
        cluster.Machines.ForEach(machine => machine.Side = 0);

        await UntilAsync(() => cluster.Machines.TrueForAll(machine =>
            machine.Replica!.State.Access.Current is { VoidKeys.Count: 1, Keys.Count: 0, IsClosed: true } access
            && access.Users[Bob.User] is { MaxPins: 7, Suspended: not null }));
    }

    /// <summary>
    /// Two peers miss a suspension. They restart together and find each other at once, but reach the third only some seconds later. The
    /// first list that their gateways get must have the suspension all the same, and a peer that stays alone must get a list too.
    /// </summary>
    private async Task RestartAfterSuspensionAsync()
    {
        var absent = cluster.Machines[1..];
        await CreateKeyAsync(Bob);
        absent.ForEach(machine => machine.KillPeer());
        await PassAsync(60);
        var suspender = Peer.Get<Suspender>();
        await Assert.ThrowsAsync<ClusterException>(() => suspender.SuspendAsync(Operator, new() { Name = Bob.User }, default));
        await suspender.SuspendAsync(Operator, new() { Name = Bob.User, Force = true }, default);

        absent.ForEach(machine => machine.Side = 1);
        absent.ForEach(machine => machine.StartPeer());
        var lists = Task.WhenAll(absent.Select(IsSuspendedAtFirstAsync));
        await PassAsync(4);
        absent.ForEach(machine => machine.Side = 0);
        Assert.All(await lists, Assert.True);

        cluster.Machines.ForEach(machine => machine.KillPeer());
        await PassAsync(5);
        absent[0].StartPeer();
        var started = cluster.Scheduler.Now;
        Assert.True(await IsSuspendedAtFirstAsync(absent[0]));
        Assert.InRange(cluster.Scheduler.Now - started, TimeSpan.Zero, TimeSpan.FromSeconds(15));

        static async Task<bool> IsSuspendedAtFirstAsync(Machine machine)
        {
            using var watch = new V1.AccessService.AccessServiceClient(machine.Process!.Channel).WatchAccess(new());
            Assert.True(await watch.ResponseStream.MoveNext(default));
            return watch.ResponseStream.Current.Grants.Single().Suspended;
        }
    }

    /// <summary>A member of v1.1.6 checks no keys, so a suspension needs force. It delays no restart, and makes no handover.</summary>
    private async Task SuspendBesideOlderMemberAsync()
    {
        var restarted = cluster.Machines[1];
        var older = cluster.Machines[2];
        await AddUsersAsync(Alice);
        await CreateKeyAsync(Alice);
        Subject.IsPublished = true;
        await PinAsUserAsync(Alice, Subject, copies: 2);
        await PinAsUserAsync(Bob, Subject, copies: 1);
        await PassAsync(60);
        older.LacksProtocols = true;

        var suspender = Peer.Get<Suspender>();
        await Assert.ThrowsAsync<ClusterException>(() => suspender.SuspendAsync(Operator, new() { Name = Alice.User }, default));
        var forced = await suspender.SuspendAsync(Operator, new() { Name = Alice.User, Force = true }, default);
        Assert.Equal([$"{older.Id}"], forced.UnconfirmedPeers);
        Assert.True(await HandOverAsync(Peer.Machine, caller: Operator) is { After.UsedPins: 1, Warnings.Count: 0 });

        restarted.KillPeer();
        await PassAsync(5);
        restarted.StartPeer();
        var started = cluster.Scheduler.Now;
        await restarted.Process!.Get<KeyCatchUp>().RunAsync(default);
        Assert.InRange(cluster.Scheduler.Now - started, TimeSpan.Zero, TimeSpan.FromSeconds(5));
        await PassAsync(120);
        Assert.Equal(2, cluster.Machines.Count(machine => machine.Repo.Keeps(Subject)));
    }

    /// <summary>A member of v1.1.6 imports its own older export, which writes every record in it again.</summary>
    private async Task ImportOlderExportAsync()
    {
        var users = Peer.Get<UserAdministration>();
        var older = cluster.Machines[2];
        await AddUsersAsync(Alice);
        await CreateKeyAsync(Alice);
        var revoked = await CreateKeyAsync(Bob);
        var rotated = await CreateKeyAsync(Bob);
        older.LacksProtocols = true;
        using var export = new MemoryStream();
        await StateExport.RunAsync(older.Replica!.State, export, default);

        await users.RevokeKeyAsync(Operator, revoked, default);
        var successor = (await users.RotateKeyAsync(Operator, rotated, default)).Key.Id;
        await users.DeleteUserAsync(Operator, new() { Name = Alice.User }, default);
        await UntilAsync(() => !older.Replica!.State.Access.Current.Users.ContainsKey(Alice.User));
        await older.Replica!.CommitAsync([.. BackupLines.Read(export.ToArray()).Select(StateOperation.Put)], default);
        await PassAsync(120);

        // The older member does not judge keys.
        Assert.All(cluster.Machines[..2].Select(static machine => machine.Replica!.State.Access.Current), access =>
        {
            Assert.Equal([successor], access.Keys.Select(static key => key.Id));
            Assert.Equal([Bob.User], access.Users.Keys);
            Assert.Equal(3, access.VoidKeys.Count);
        });
    }

    /// <summary>Returns the ID of a new key when every peer has it.</summary>
    private async Task<string> CreateKeyAsync(V1.Caller user)
    {
        var id = (await Peer.Get<UserAdministration>().CreateKeyAsync(Operator, new() { User = user.User }, default)).Key.Id;
        await UntilAsync(() => cluster.Machines.TrueForAll(machine => machine.Replica!.State.Access.Current.FindKey(id) is not null));
        return id;
    }
}
