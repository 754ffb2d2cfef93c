using Cluster.Contracts;
using Cluster.Pinset;
using Ipld;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.Status;

/// <summary>Keeps the pieces of unfinished uploads out of lists of statuses, by the same rule as for lists of pins.</summary>
internal static class PieceFilter
{
    /// <summary>Returns whether an encoded <c>PinInfo</c> is that of a piece which no party wants as content.</summary>
    public static bool IsOnlyPiece(this PinStore state, ReadOnlySpan<byte> pinInfo)
    {
        if (!PieceStatus.IsPiece(pinInfo) || !Cid.TryFromBytes(V1.PinInfo.Parser.ParseFrom(pinInfo).Cid.Span, out var cid, out _))
            return false;
        using var snapshot = state.CreateSnapshot();
        return snapshot.Find(cid) is not { } pin || snapshot.Uploads.IsOnlyPiece(pin);
    }
}
