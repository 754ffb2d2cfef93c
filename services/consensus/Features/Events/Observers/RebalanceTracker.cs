using Cluster.Consensus.Figures;
using Cluster.Pinset;

namespace Cluster.Consensus.Events;

/// <summary>Lets the overview show a rebalance from the event of its start to that of its end. Thread-safe.</summary>
internal sealed class RebalanceTracker(PinStore state) : IRebalanceTracker
{
    public bool IsRunning => new ObservedJob(ObservedJob.Rebalance).ReadPhase(state.Database) == JobPhase.Running;
}
