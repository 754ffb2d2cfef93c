using Cluster.Consensus;
using Cluster.Consensus.Users;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Simulation.Tests.Clusters;

// Changes of users and keys that race with each other.
internal sealed partial class ScriptedScenario
{
    private async Task ChangeKeysInPartitionAsync()
    {
        // A caller with a password needs no other peer.
        var (near, far) = (Peer.Get<UserAdministration>(), cluster.Machines[^1].Process!.Get<UserAdministration>());
        var admin = new V1.Caller { User = "operator" };
        var stolen = (await near.CreateKeyAsync(admin, new() { User = Bob.User }, default)).Key.Id;
        await UntilAsync(() => cluster.Machines.TrueForAll(machine => machine.Replica!.State.Access.Current.Keys.Count == 1));
        cluster.Machines[2..].ForEach(machine => machine.Side = 1);

        await near.RevokeKeyAsync(admin, stolen, default);
        var suspender = Peer.Get<Suspender>();
        await Assert.ThrowsAsync<ClusterException>(() => suspender.SuspendAsync(admin, new() { Name = Bob.User }, default));
        var suspended = await suspender.SuspendAsync(admin, new() { Name = Bob.User, Force = true }, default);
        Assert.Equal(2, suspended.UnconfirmedPeers.Count);
        await far.RotateKeyAsync(new(Bob) { KeyId = stolen }, string.Empty, default);
        await far.UpdateUserAsync(admin, new() { Name = Bob.User, Limits = new() { MaxPins = 7 } }, default);
        cluster.Machines.ForEach(machine => machine.Side = 0);

        await UntilAsync(() => cluster.Machines.TrueForAll(machine =>
            machine.Replica!.State.Access.Current is { VoidKeys.Count: 1, Keys.Count: 0, IsClosed: true } access
            && access.Users[Bob.User] is { MaxPins: 7, Suspended: not null }));
    }
}
