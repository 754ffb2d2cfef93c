using Cluster.Consensus.Census;
using Cluster.Consensus.Clients;
using Cluster.Consensus.Replication;
using Cluster.Contracts;
using Cluster.Hosting.Workers;
using Cluster.Model;
using Google.Protobuf;
using Libp2p;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.Copies;

/// <summary>
/// Finds the pins that only the orphaned changes of a follower have (see <see cref="TrustedRecords"/>). No census counts them, although the
/// follower may have the only copies of acknowledged uploads. Thread-safe.
/// </summary>
public sealed class OrphanedPins(IConsensus consensus, IRemotePeers peers, ClusterOptions options, TimeProvider timeProvider)
{
    private const int MaxListed = 1000;

    private static readonly TimeSpan AnnouncementTimeout = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan PageTimeout = TimeSpan.FromMinutes(1);

    /// <summary>Returns the statuses of the first such pins. It lists nothing unless this peer lacks changes of the follower.</summary>
    /// <param name="follower">The peer whose pins are compared with the local pinset.</param>
    /// <param name="position">The position of its pinset; empty for any peer that is no follower.</param>
    /// <param name="cancellationToken">Cancels the search.</param>
    /// <returns>Null if the follower has not listed its pins.</returns>
    public async Task<List<V1.PinInfo>?> FindAsync(PeerId follower, ByteString position, CancellationToken cancellationToken)
    {
        if (position.IsEmpty || options.FollowerMode
            || await consensus.TryReachAsync(follower, position.Memory, AnnouncementTimeout, timeProvider, cancellationToken))
        {
            return [];
        }

        List<V1.PinInfo> orphaned = [];
        using var deadline = new Deadline(PageTimeout, timeProvider, cancellationToken);
        try
        {
            await foreach (var page in peers.TrackerOf(follower).StatusAllAsync((int)TrackerStatus.Pinned, 0, deadline.Token))
            {
                deadline.Restart(PageTimeout);
                orphaned.AddRange(page.Decode().Items.Where(IsUnknown).Take(MaxListed - orphaned.Count));
                if (orphaned.Count == MaxListed)
                    break;
            }
        }
        catch (Exception error) when (error is ClusterException || deadline.HasExpired)
        {
            return null;
        }

        return orphaned;
    }

    private bool IsUnknown(V1.PinInfo status) =>
        status.Cid.ToCid() is var cid && !consensus.State.Contains(cid) && consensus.State.History.Find(cid) is null;
}
