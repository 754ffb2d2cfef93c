using Cluster.Hosting.Stores;

namespace Cluster.Simulation.Tests.Clusters;

/// <summary>The counters on the disk of the IPFS daemon.</summary>
internal sealed class SimStoreCounters(PeerProcess process) : IStoreCounters
{
    public StoreCounts? Read() => process.IsAlive ? process.Machine.Repo.Counts : null;

    public void Write(long count) => process.Machine.Repo.Counts = new(count, count);
}
