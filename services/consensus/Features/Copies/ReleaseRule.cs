using Cluster.Consensus.Census;
using Cluster.Model;
using Libp2p;

namespace Cluster.Consensus.Copies;

/// <summary>The response of one peer for one CID.</summary>
/// <param name="IpfsId">Peer ID of its IPFS daemon; empty if it is unknown.</param>
/// <param name="Obstacle">The reason why it does not confirm its copy; null if it does.</param>
public readonly record struct PeerConfirmation(string IpfsId, string? Obstacle);

/// <summary>Decides whether enough copies are confirmed to release the local one. Does no I/O.</summary>
public static class ReleaseRule
{
    /// <summary>Returns the reason to keep the local copy; null if it may be released.</summary>
    /// <param name="pin">The record in the local pinset.</param>
    /// <param name="localPeer">The peer that retains the copy.</param>
    /// <param name="localIpfsId">Peer ID of its IPFS daemon.</param>
    /// <param name="getConfirmation">Returns the response of an allocated peer.</param>
    public static string? FindObstacle(Pin? pin, PeerId localPeer, string localIpfsId, Func<PeerId, PeerConfirmation> getConfirmation)
    {
        ArgumentNullException.ThrowIfNull(getConfirmation);
        var allocations = pin?.Allocations ?? [];
        if (pin is null || pin.IsOnAllPeers || allocations.Contains(localPeer))
            return "its record has changed";

        var reason = "too few peers are allocated; pin it again";
        HashSet<string> daemons = [localIpfsId];
        var confirmed = 0;
        foreach (var peer in allocations.Distinct())
        {
            var (ipfsId, obstacle) = getConfirmation(peer);
            obstacle ??= RelianceRule.FindDoubt(new CopyEvidence(CopyState.Good)
            {
                IsLeaving = pin.LeavingPeers.Contains(peer),
                SharesIpfsDaemon = ipfsId.Length > 0 && daemons.Contains(ipfsId),
            });
            if (obstacle is not null)
            {
                reason = $"{peer}: {obstacle}";
                continue;
            }

            daemons.Add(ipfsId);
            confirmed++;
        }

        var needed = Math.Max(1, pin.Options.Replication.Minimum);
        return confirmed >= needed ? null : $"{confirmed} of {needed} copies are confirmed ({reason})";
    }
}
