using Cluster.Contracts.Api.V1;
using Cluster.Hosting;

namespace Cluster.Consensus.Figures;

/// <summary>Estimates how much new content fits into the cluster, given that each of its copies needs room on another peer.</summary>
internal static class UsableSpace
{
    /// <summary>Returns whether a peer is a volunteer, which is meant to be nearly full and limits nothing.</summary>
    public static bool IsVolunteer(Peer peer) => Volunteers.ParseBudget(peer.Tags.GetValueOrDefault(Volunteers.Tag)) is not null;

    /// <param name="peers">All peers. Those that do not respond are left out, and those that share an IPFS daemon count once.</param>
    /// <param name="minCopies">The default minimum; -1 for all peers.</param>
    /// <param name="maxCopies">The default maximum; -1 for all peers.</param>
    public static long Estimate(IEnumerable<Peer> peers, int minCopies, int maxCopies)
    {
        // A draining peer takes only the pins that are stored on all peers.
        var isEverywhere = maxCopies < 0;
        var free = peers
            .Where(peer => peer is { State: PeerState.Present or PeerState.Legacy, Space: not null } && (isEverywhere || !peer.Draining))
            .Where(peer => !IsVolunteer(peer))
            .DistinctBy(peer => peer.IpfsId.Length > 0 ? peer.IpfsId : peer.Id)
            .Select(peer => Math.Max(0, peer.Space.CapacityBytes - peer.Space.UsedBytes))
            .Where(bytes => isEverywhere || bytes > 0)
            .OrderDescending()
            .ToArray();
        if (free.Length == 0 || free.Length < minCopies)
            return 0;

        // The n largest peers hold at most one copy each, so the others must have room for the remaining copies.
        var copies = isEverywhere ? free.Length : Math.Clamp(maxCopies, 1, free.Length);
        return long.CreateSaturating(Enumerable.Range(0, copies).Min(n => free.Skip(n).Sum(bytes => (decimal)bytes) / (copies - n)));
    }
}
