using Cluster.Pinset.SystemRecords;
using Ipld;

namespace Cluster.Consensus.Sites;

/// <summary>The content and the options that a publisher gives for a new version.</summary>
/// <param name="Cid">The content.</param>
internal sealed record VersionDraft(Cid Cid)
{
    /// <inheritdoc cref="SiteVersion.Message"/>
    public string Message { get; init; } = string.Empty;

    /// <inheritdoc cref="SiteVersion.IsPreview"/>
    public bool IsPreview { get; init; }

    /// <inheritdoc cref="SiteVersion.SkipsBadRules"/>
    public bool SkipsBadRules { get; init; }

    /// <inheritdoc cref="SiteVersion.RestoredNumber"/>
    public long RestoredNumber { get; init; }

    /// <summary>Whether the version replaces the caller's short-lived pin of the content.</summary>
    public bool EndsUpload { get; init; }
}

/// <summary>The result of publishing.</summary>
/// <param name="Version">The version that has the content.</param>
/// <param name="IsUnchanged">Whether that version existed already, so that none was added.</param>
internal sealed record Publication(SiteVersion Version, bool IsUnchanged);
