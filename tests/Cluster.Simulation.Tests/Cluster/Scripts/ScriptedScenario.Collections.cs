using Cluster.Consensus.Census;
using Grpc.Core;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Simulation.Tests.Clusters;

// The histories in which a peer that has lost its records is told to collect garbage.
internal sealed partial class ScriptedScenario
{
    /// <summary>A peer that has kept only its blocks starts while it is cut off, accepts a pin, and is told to collect.</summary>
    private async Task CollectOnBlankPeerAsync()
    {
        var holder = Peer.Machine;
        Array.ForEach(Subject.Blocks, holder.Repo.Put);
        await PutAsync(CreatePin(Subject, holder));
        await PassAsync(5);
        holder.KillPeer();
        holder.ErasePeerDisk();
        holder.Repo.LosePinList();
        holder.Side = 1;
        await PassAsync(1);
        holder.StartPeer();
        await PutAsync(CreatePin(cluster.Contents[1], holder));

        var error = await Assert.ThrowsAsync<RpcException>(CollectAsync);
        Assert.Contains("may lack the pins of its cluster", error.Status.Detail);
        holder.Side = 0;
        await CollectAsync();
        await UntilAsync(() => holder.Repo.Keeps(Subject));
    }

    /// <summary>A peer with a minimum retention has lost all but its blocks, so no record names the removed content among them.</summary>
    private async Task RetainUnknownBlocksAsync()
    {
        await PutAsync(CreatePin(cluster.Contents[1], cluster.Machines[1]));
        Array.ForEach(Subject.Blocks, Peer.Machine.Repo.Put);

        var error = await Assert.ThrowsAsync<RpcException>(CollectAsync);
        Assert.Contains("until it has run for its replicas.min_retention", error.Status.Detail);
        Assert.True(Peer.Machine.Repo.Has(Subject.Root));
        cluster.Leap(TimeSpan.FromHours(2));
        await PassAsync(5);
        await CollectAsync();
        Assert.False(Peer.Machine.Repo.Has(Subject.Root));
    }

    private async Task CollectAsync()
    {
        using var collection = new V1.Connector.ConnectorClient(Peer.Channel).RepoGc(new());
        await collection.ResponseStream.ReadAllAsync().CountAsync();
    }
}
