using Libp2p;

namespace Cluster.Consensus.Commits;

/// <summary>
/// Keeps an upload away from the peers whose IPFS daemon collects garbage, which can take days. Such a peer stays allocated, and fetches
/// the content afterwards. Does no I/O.
/// </summary>
/// <param name="Collecting">The allocated peers that collect, and the contacted one if it does.</param>
/// <param name="Ready">The allocated peers on which the upload can rely in their place.</param>
internal sealed record CollectionDetour(IReadOnlyList<PeerId> Collecting, IReadOnlyList<PeerId> Ready)
{
    /// <summary>Returns the peers that receive the blocks. They are the planned ones if the upload cannot do without any of them.</summary>
    /// <param name="planned">The allocated peers, or only the contacted one.</param>
    /// <param name="required">The number of copies that the acknowledgement promises.</param>
    public List<PeerId> Choose(List<PeerId> planned, int required)
    {
        if (Ready.Count < required)
            return planned;
        var others = planned.FindAll(peer => !Collecting.Contains(peer));
        return others.Count > 0 ? others : [.. Ready.Take(required)];
    }
}
