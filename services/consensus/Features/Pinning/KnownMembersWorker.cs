using Cluster.Consensus.Replication;
using Cluster.Hosting.Workers;
using Libp2p;

namespace Cluster.Consensus.Pinning;

/// <summary>
/// Has a peer remembered as soon as it is in the peerset. A peer that restarts before it has stored the others would take itself for a
/// majority, and expire pins by its own clock.
/// </summary>
internal sealed class KnownMembersWorker(IConsensus consensus, KnownMembers known) : IWorker
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(2);

    private IReadOnlyList<PeerId> _remembered = [];

    public string Name => "known-members";

    public Pace FirstStep => consensus.HasExplicitPeerset ? Pace.Done : Pace.Busy;

    public async Task<Pace> StepAsync(CancellationToken cancellationToken)
    {
        var peerset = await consensus.PeersAsync(cancellationToken);
        if (!peerset.SequenceEqual(_remembered))
            await known.GetQuorumAsync(cancellationToken);
        _remembered = peerset;
        return Pace.After(Interval);
    }
}
