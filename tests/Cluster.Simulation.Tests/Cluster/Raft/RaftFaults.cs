using Cluster.Contracts;
using Grpc.Core;
using Libp2p;
using ClusterClient = Cluster.Contracts.V1.Cluster.ClusterClient;

namespace Cluster.Simulation.Tests.Clusters;

/// <summary>The faults and the commands that only Raft mode has.</summary>
internal sealed class RaftFaults(SimCluster cluster, Faults faults)
{
    private static readonly TimeSpan Tick = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan MaxWait = TimeSpan.FromMinutes(3);

    private readonly Random _random = cluster.Choices;

    /// <summary>
    /// Returns whether the cluster outlives the directory of a machine. Raft promises nothing if a majority of the directories is lost, so
    /// the faults take one at a time.
    /// </summary>
    public static bool CanLoseFolder(Machine machine)
    {
        var cluster = machine.Cluster;
        var others = cluster.Machines.FindAll(other => other != machine);
        return !cluster.Raft!.IsRemoving && others.TrueForAll(other =>
            others.TrueForAll(each => other.RaftMembers.Contains(each.Id)) && 2 * others.Count > other.RaftMembers.Count);
    }

    /// <summary>Takes so many machines down that the others have no majority.</summary>
    public Task LoseMajorityAsync()
    {
        cluster.Count("lost majorities");
        cluster.Oracle.OnDisturbed(cluster.Machines);
        return Task.WhenAll(_random.Sample(cluster.Machines, (cluster.Machines.Count + 1) / 2).Select(faults.RebootAsync));
    }

    /// <summary>Runs <c>peers rm</c> for a machine, which joins again with its blocks once it has noticed that.</summary>
    public async Task RemoveMemberAsync()
    {
        var machine = _random.Pick(cluster.Machines);
        if (!CanLoseFolder(machine) || !machine.IsRaftVoter)
            return;
        cluster.Raft!.IsRemoving = true;
        cluster.Oracle.OnDraining(machine);
        cluster.Note("removals of members", $"{machine} is removed from the members");

        // A removal without an answer may still be in a log.
        if (!await TryRemoveAsync(machine.Id, force: false))
            await cluster.Scheduler.DelayAsync(TimeSpan.FromSeconds(20));
        await cluster.Scheduler.DelayAsync(Tick);
        cluster.Raft.IsRemoving = false;
    }

    /// <summary>Removes the members whose machines were destroyed.</summary>
    public async Task RemoveDestroyedAsync()
    {
        var gone = cluster.Machines.SelectMany(machine => machine.RaftMembers).Except(cluster.Machines.Select(machine => machine.Id));
        foreach (var peer in gone.ToList())
            await TryRemoveAsync(peer, force: true);
    }

    /// <summary>Removes all other members by force, so that the last one keeps a majority.</summary>
    public async Task RemoveAllButAsync(Machine last)
    {
        await RemoveDestroyedAsync();
        foreach (var machine in cluster.Machines.FindAll(other => other != last))
        {
            // It must not join again.
            machine.IsClaimed = true;
            await WaitAsync($"{machine} cannot be removed", () => TryRemoveAsync(machine.Id, force: true, last.Process));
            faults.RemoveForGood(machine);
        }
    }

    /// <summary>
    /// Copies the directory of a machine, and later puts the copy back. It does so only if all others have applied what the machine has
    /// stored, because the log could fork otherwise. A script plays that case.
    /// </summary>
    public async Task RestoreFolderAsync()
    {
        var machine = _random.Pick(cluster.Machines);
        if (!machine.IsRaftVoter)
            return;
        var original = machine.RaftFolder;
        var copy = machine.CopyRaftFolder();
        await cluster.Scheduler.DelayAsync(_random.Seconds(5, 30));
        if (machine is not { IsClaimed: false, Process.Raft: { } raft } || machine.RaftFolder != original || !CanLoseFolder(machine)
            || !cluster.Machines.TrueForAll(other => other.Process?.Raft!.Consensus.Applied >= raft.LastIndex))
        {
            return;
        }

        await faults.StopAsync(machine, "directories from older copies", "gets an older copy of its Raft directory", () =>
        {
            machine.KillPeer();
            machine.ReplaceRaftFolder(copy);
            cluster.Oracle.OnReplicaLost();
        });
    }

    /// <summary>Waits until every machine runs as a member, and each of them knows that of all others.</summary>
    public Task WaitForMembersAsync() => WaitAsync("a peer has not become a member", () => Task.FromResult(cluster.Machines.TrueForAll(
        machine => machine.Process?.Get<Consensus.Readiness>().IsReady == true
            && cluster.Machines.TrueForAll(other => machine.RaftMembers.Contains(other.Id)))));

    private async Task WaitAsync(string violation, Func<Task<bool>> isDone)
    {
        var end = cluster.Scheduler.RunningTime + MaxWait;
        while (!await isDone())
        {
            if (cluster.Scheduler.RunningTime > end)
                cluster.Fail($"check 39: {MaxWait.TotalMinutes} minutes after the last fault, {violation}");
            await cluster.Scheduler.DelayAsync(Tick);
        }
    }

    private async Task<bool> TryRemoveAsync(PeerId member, bool force, PeerProcess? through = null)
    {
        if ((through ?? cluster.PickPeer()) is not { } peer)
            return false;
        try
        {
            await new ClusterClient(peer.Channel).PeerRemoveAsync(new() { Peer = member.ToByteString(), Force = force });
            return true;
        }
        catch (RpcException error)
        {
            cluster.Trace($"peers rm fails on {peer.Machine}: {error.Status.Detail}");
            return false;
        }
    }
}
