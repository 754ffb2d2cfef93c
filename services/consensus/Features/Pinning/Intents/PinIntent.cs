using Cluster.Model;

namespace Cluster.Consensus.Pinning;

/// <summary>A feature's request to keep a root. <see cref="IntentPlanner"/> alone turns it into operations.</summary>
/// <param name="Scope">The caller. Its owner keeps the root, or else the administrators do, unless the purpose names a site.</param>
/// <param name="Root">The CID and its options. The allocations are the peers that have received its blocks, if any have.</param>
/// <param name="Purpose">The reason for keeping it.</param>
public readonly record struct PinIntent(PinScope Scope, Pin Root, IntentPurpose Purpose)
{
    /// <summary>The content from which the root was made; null if all of its blocks were sent or will be fetched.</summary>
    public IntentSources? Sources { get; init; }

    /// <summary>The pins and bytes that the owner is about to give up for this root; null if there are none.</summary>
    public QuotaCredit? Credit { get; init; }

    /// <summary>Returns the intent of <c>pin add</c>, or of <c>pin update</c> if the options name a source.</summary>
    public static PinIntent ForCid(PinScope scope, Pin root) => new(scope, root, IntentPurpose.ByCid.Instance);
}
