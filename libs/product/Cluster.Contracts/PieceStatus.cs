using Cluster.Model.PinningService;

namespace Cluster.Contracts;

/// <summary>Recognizes an <see cref="UploadPiece"/> in the encoded statuses that services store and pass on.</summary>
public static class PieceStatus
{
    /// <summary>Returns whether an encoded <c>PinInfo</c> is that of a piece.</summary>
    public static bool IsPiece(ReadOnlySpan<byte> pinInfo) =>
        UploadPiece.MayBeIn(pinInfo) && UploadPiece.IsPiece(V1.PinInfo.Parser.ParseFrom(pinInfo).Metadata);
}
