using Cluster.Model;
using Cluster.Pinset.SystemRecords;

namespace Cluster.Consensus.Pinning;

/// <summary>
/// The rule that an upload never weakens an existing pin. The sender of an upload does not know its CID, and so cannot know that it
/// overwrites a pin: a preview that expires may have the same bytes as the live site. No I/O.
/// </summary>
public static class UploadRule
{
    /// <summary>The beginning of the names of a site's pins, and of the uploads for its next version.</summary>
    public const string SitePrefix = "site ";

    /// <summary>Returns whether options are those that clients are told to give the upload of a site's next version.</summary>
    public static bool IsForSite(PinOptions options) => options.HasExpiry && options.Name.StartsWith(SitePrefix, StringComparison.Ordinal);

    /// <summary>Returns the options of an upload with the later expiry and the higher factors of itself and the sender's pin.</summary>
    /// <param name="uploaded">The options of the upload, with the default factors applied.</param>
    /// <param name="existing">The options that the same party has given the CID before.</param>
    public static PinOptions Merge(PinOptions uploaded, PinOptions existing)
    {
        // Invalid factors must reach the validation as they were sent.
        var merged = uploaded.Replication.Validate() is null
            ? uploaded with { Replication = StrengtheningRule.Max(uploaded.Replication, existing.Replication) }
            : uploaded;

        // A pin that outlives the upload also keeps its labels. A lasting pin named "preview" would invite its removal.
        if (uploaded.EndsBefore(existing))
            return merged with { ExpireAt = existing.ExpireAt, Name = existing.Name, Metadata = existing.Metadata };

        // A refused publication removes the pin that has the name of its upload, so an earlier pin must not get that name.
        return IsForSite(uploaded) ? merged with { Name = existing.Name } : merged;
    }

    /// <summary>Applies <see cref="PinOptions.KeepsLabels"/>: returns the options with the labels that they do not set.</summary>
    /// <param name="uploaded">The options of the upload.</param>
    /// <param name="existing">The options that the same party has given the CID before; null if there are none.</param>
    public static PinOptions KeepLabels(PinOptions uploaded, PinOptions? existing)
    {
        if (!uploaded.KeepsLabels)
            return uploaded;
        var plain = uploaded with { KeepsLabels = false, HasDefaultName = false };
        if (existing is null)
            return plain;
        var setsName = uploaded is { Name.Length: > 0, HasDefaultName: false };
        var given = uploaded.Metadata ?? Metadata.Empty;
        var metadata = Metadata.From(given.UnionBy(existing.Metadata ?? Metadata.Empty, static entry => entry.Key));
        return plain with
        {
            Name = setsName || existing.Name.Length == 0 ? uploaded.Name : existing.Name,
            Metadata = metadata.Count > 0 ? metadata : null,
            Origins = existing.Origins is { Count: > 0 } origins ? [.. origins.Union(uploaded.Origins ?? [])] : uploaded.Origins,
        };
    }
}
