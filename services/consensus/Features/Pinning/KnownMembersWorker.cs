using Cluster.Consensus.Metrics;
using Cluster.Consensus.Replication;
using Cluster.Hosting.Workers;
using Libp2p;

namespace Cluster.Consensus.Pinning;

/// <summary>
/// Has a peer and its name remembered as soon as it is in the peerset. A peer that restarts before it has stored the others would take
/// itself for a majority, and expire pins by its own clock.
/// </summary>
internal sealed class KnownMembersWorker(IConsensus consensus, KnownMembers known, PeerMemory memory) : IWorker
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(2);

    private IReadOnlyList<PeerId> _remembered = [];

    public string Name => "known-members";

    public async Task<Pace> StepAsync(CancellationToken cancellationToken)
    {
        var peerset = await consensus.PeersAsync(cancellationToken);
        if (!peerset.SequenceEqual(_remembered) || known.AwaitsReturn)
        {
            var quorum = await known.GetQuorumAsync(cancellationToken);
            using var snapshot = consensus.State.CreateSnapshot();
            memory.KeepOnly([.. quorum.Members, .. snapshot.GetAllocatedPeers(), .. consensus.State.Jobs.All.Select(job => job.Peer)]);
        }

        _remembered = peerset;
        memory.Update(peerset.Where(consensus.IsTrusted));
        return Pace.After(Interval);
    }
}
