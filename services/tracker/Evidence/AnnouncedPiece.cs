using Ipld;

namespace Cluster.Tracker.Evidence;

/// <summary>
/// A piece that an IPFS daemon with <c>Datastore.HashOnRead</c> had not pinned yet. To pin it later, that daemon must hash every block.
/// Unlike <see cref="HashEvidence"/>, this is never stored, and counts only for the run that sends the piece.
/// </summary>
/// <param name="Cid">The piece.</param>
/// <param name="Life">The number of the <see cref="StoreLife"/> in which it had no pin.</param>
/// <param name="Date">The time of day at which it had no pin.</param>
public sealed record AnnouncedPiece(Cid Cid, long Life, DateTimeOffset Date);
