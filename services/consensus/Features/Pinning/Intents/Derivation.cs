using Cluster.Model;
using Cluster.Model.PinningService;
using Ipld;

namespace Cluster.Consensus.Pinning;

/// <summary>The records that say that a root was made from other content, as <see cref="DerivationRule"/> decides them.</summary>
internal sealed record Derivation
{
    public static Derivation None { get; } = new();

    /// <summary>The base that the holders keep until they have the root, and from which they may pin it; undefined for none.</summary>
    public Cid PinUpdate { get; init; }

    /// <summary>The place of the root in a chain of versions; null if the options of the write decide that.</summary>
    public PinAncestry? Ancestry { get; init; }

    /// <summary>The mark of an administrator's pin that makes the holders read every block; null for none.</summary>
    public PinMark.UnprovenBase? Mark { get; init; }

    /// <summary>A user's charge, with the lineage by which it is shared; null if the root costs its whole size.</summary>
    public DeltaCharge? Charge { get; init; }

    /// <summary>The bytes that count as uploaded by a user, if they differ from those of the purpose; otherwise null.</summary>
    public long? UploadedBytes { get; init; }

    /// <summary>Whether a hidden request of the user keeps the base until the upload ends.</summary>
    public bool KeepsBase { get; init; }
}
