using Cluster.Consensus;
using Cluster.Consensus.Copies;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Simulation.Tests.Clusters;

// The histories in which only followers store content, so that the trusted peers have nothing but the pinset.
internal sealed partial class ScriptedScenario
{
    /// <summary>The only trusted peer that runs has no copy, but no other trusted peer has its last record.</summary>
    private async Task RetireLastPublisherAsync()
    {
        cluster.Machines[1].KillPeer();
        cluster.Machines[2].KillPeer();
        await StoreOnFollowerAsync([Subject]);
        var placement = new V1.PlacementService.PlacementServiceClient(Peer.Channel);
        var order = new V1.PlacementOrder { Type = V1.OrderType.Drain, Peer = Peer.Machine.Peer };
        await placement.StartOrderAsync(new() { Order = order });
        Assert.False(await IsDrainedAsync(), "the drain has ended");
        Assert.Contains("no other trusted peer", (await Assert.ThrowsAsync<ClusterException>(CountLastCopiesAsync)).Message);

        cluster.Machines[1].StartPeer();
        Assert.True(await IsDrainedAsync());
        Assert.True(cluster.Machines[1].Replica!.State.Contains(Subject.Root.Cid));
        Assert.Equal(0, await CountLastCopiesAsync());

        async Task<bool> IsDrainedAsync()
        {
            for (var polls = 0; polls < 20; polls++, await PassAsync(5))
            {
                if ((await placement.SurveyMovesAsync(new() { Order = order })).Report is { Settled: true, Blocked: 0 })
                    return true;
            }

            return false;
        }

        async Task<long> CountLastCopiesAsync() =>
            (await Peer.Get<CopyQueries>().CountAsync(new() { Stopping = { order.Peer } }, default)).LastCopies;
    }
}
