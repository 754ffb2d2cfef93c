using Cluster.Consensus.Pinning;
using Cluster.Model;
using Cluster.Model.PinningService;
using Cluster.Pinset.SystemRecords;
using Ipld;

namespace Cluster.Consensus.Deltas;

/// <summary>A finished upload with the content that it builds on, and the rule for its charge. No I/O.</summary>
/// <param name="Root">The pin of the root, with the peers that have received blocks.</param>
/// <param name="ReceivedBytes">The bytes of the last request, as the gateway has counted them.</param>
/// <param name="Base">The earlier version with which the root shares blocks; undefined if there is none.</param>
/// <param name="Pieces">The pieces of which the root has blocks, the oldest first.</param>
/// <param name="ResentBytes">The bytes that the base has too if the request had all blocks; otherwise null.</param>
internal sealed record DeltaUpload(Pin Root, long ReceivedBytes, Cid Base, IReadOnlyList<PinningRequest> Pieces, long? ResentBytes)
{
    /// <summary>Whether blocks of the root exist only as a part of the base until the root is pinned.</summary>
    public bool NeedsBase => Base.IsDefined && ResentBytes is null;

    /// <summary>The base, with the most that the root can have beyond it.</summary>
    public Ancestor Parent => new(Base, ReceivedBytes - (ResentBytes ?? 0) + PieceBytes);

    private long PieceBytes => Pieces.Sum(UploadPiece.GetSize);

    /// <summary>Returns the charge for the root.</summary>
    /// <param name="isVersion">Whether the root and the base are versions of one site, and so share their charge.</param>
    /// <param name="getCharge">Returns the sender's charge for other content.</param>
    public DeltaCharge GetCharge(bool isVersion, Func<Cid, ContentCharge> getCharge)
    {
        var wholeBytes = ReceivedBytes + PieceBytes + (NeedsBase ? getCharge(Base).WholeBytes : 0);
        List<Ancestor> parents = isVersion ? [Parent] : [];

        // The pieces are paid for while they exist. They are discarded together and expire in order, so the oldest stands for all.
        if (Pieces.Count > 0)
            parents.Add(new(Pieces[0].Cid, wholeBytes - PieceBytes));
        return new(wholeBytes, SharedCharge.Derive(parents, getCharge), (isVersion ? Parent.AddedBytes : wholeBytes) - PieceBytes);
    }
}
