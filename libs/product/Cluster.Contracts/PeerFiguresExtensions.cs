using Cluster.Contracts.V1;

namespace Cluster.Contracts;

/// <summary>Derives the figures that the overview and its series share.</summary>
public static class PeerFiguresExtensions
{
    /// <summary>Returns the free bytes; null unless the peer and its IPFS daemon respond.</summary>
    public static ulong? GetFreeBytes(this PeerFigures peer) =>
        peer is { Presence: PeerPresence.Present or PeerPresence.Legacy, Space: { } space }
            ? space.StorageMax - Math.Min(space.StorageMax, space.RepoSize)
            : null;

    /// <summary>Returns the number of failed copies; null if the peer reports no counts.</summary>
    public static ulong? GetFailed(this PeerFigures peer) =>
        peer is { Counts.Queue: { } queue } ? queue.PinErrors + queue.UnpinErrors + queue.UnexpectedlyUnpinned : null;
}
