namespace Cluster.Model.PinningService;

/// <summary>The reason why a pin exists. <see cref="PinPurposeRules"/> says how each kind is treated.</summary>
/// <remarks>It remains for programs that were built with release 2.2. New code asks <c>UploadPiece.IsPiece</c>.</remarks>
public enum PinPurpose
{
    /// <summary>A client has asked the cluster to keep it.</summary>
    Content,

    /// <summary>It keeps blocks of an unfinished upload, whose sender still has them.</summary>
    UploadPiece,
}
