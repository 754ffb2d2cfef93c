using Cluster.Contracts;

namespace Cluster.Consensus.Pinning;

/// <summary>The errors after which a client sends more than it has tried to.</summary>
internal static class DeltaErrors
{
    public static ClusterException NeedsFullUpload(string reason) =>
        new(ClusterErrorKind.FailedPrecondition, ErrorCause.FullUploadNeeded, $"{reason}: only a whole upload is possible");

    public static ClusterException SourceRemoved() => new(
        ClusterErrorKind.FailedPrecondition,
        ErrorCause.BlocksMissing,
        "the base or a piece of the upload was removed meanwhile: list the known blocks again, or send everything");
}
