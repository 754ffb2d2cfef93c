using Cluster.Model;
using Cluster.Pinset.SystemRecords;

namespace Cluster.Consensus.Pinning;

/// <summary>
/// The rule that an upload never weakens an existing pin. The sender of an upload does not know its CID, and so cannot know that it
/// overwrites a pin: a preview that expires may have the same bytes as the live site. No I/O.
/// </summary>
public static class UploadRule
{
    /// <summary>Returns the options of an upload with the later expiry and the higher factors of itself and the sender's pin.</summary>
    /// <param name="uploaded">The options of the upload, with the default factors applied.</param>
    /// <param name="existing">The options that the same party has given the CID before.</param>
    public static PinOptions Merge(PinOptions uploaded, PinOptions existing)
    {
        // Invalid factors must reach the validation as they were sent.
        var merged = uploaded.Replication.Validate() is null
            ? uploaded with { Replication = HoldRule.Max(uploaded.Replication, existing.Replication) }
            : uploaded;
        var endsSooner = uploaded.HasExpiry && (!existing.HasExpiry || uploaded.ExpireAt < existing.ExpireAt);

        // A pin that outlives the upload also keeps its labels. A lasting pin named "preview" would invite its removal.
        return endsSooner ? merged with { ExpireAt = existing.ExpireAt, Name = existing.Name, Metadata = existing.Metadata } : merged;
    }
}
