using Cluster.Model.PinningService;
using Cluster.Pinset.SystemRecords;
using Ipld;

namespace Cluster.Consensus.Pinning;

/// <summary>The content of the same party from which a root was made.</summary>
public sealed record IntentSources
{
    /// <summary>The earlier version with which the root shares blocks; undefined if there is none.</summary>
    public Cid Base { get; init; }

    /// <summary>Whether the receivers that hold the base have just found it whole.</summary>
    public bool IsBaseSound { get; init; }

    /// <summary>If the upload had all blocks, the bytes that the base has too; otherwise null.</summary>
    public long? ResentBytes { get; init; }

    /// <summary>The pieces of which the root has blocks, the oldest first.</summary>
    public IReadOnlyList<PinningRequest> Pieces { get; init; } = [];

    /// <summary>The upload to which the pieces belong, and whose end also ends the need for the base.</summary>
    public UploadKey Upload { get; init; }

    /// <summary>Other pins to whose content the root links.</summary>
    public IReadOnlyList<Cid> Links { get; init; } = [];

    /// <summary>Whether the root merges the base with its only link.</summary>
    public bool IsMerge { get; init; }
}
