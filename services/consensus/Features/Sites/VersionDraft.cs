using Cluster.Contracts;
using Cluster.Pinset.SystemRecords;
using Ipld;

namespace Cluster.Consensus.Sites;

/// <summary>The content and the options that a publisher gives for a new version.</summary>
/// <param name="Cid">The content.</param>
internal sealed record VersionDraft(Cid Cid)
{
    private const int MaxMessageLength = 2000;
    private const int MaxNameLength = 200;

    /// <inheritdoc cref="SiteVersion.Message"/>
    public string Message { get; init; } = string.Empty;

    /// <inheritdoc cref="SiteVersion.IsPreview"/>
    public bool IsPreview { get; init; }

    /// <inheritdoc cref="SiteVersion.PreviewName"/>
    public string PreviewName { get; init; } = string.Empty;

    /// <inheritdoc cref="SiteVersion.SkipsBadRules"/>
    public bool SkipsBadRules { get; init; }

    /// <inheritdoc cref="SiteVersion.RestoredNumber"/>
    public long RestoredNumber { get; init; }

    /// <summary>Whether the version replaces the caller's short-lived pin of the content.</summary>
    public bool EndsUpload { get; init; }

    /// <summary>Returns the draft with its message as it is stored: with line feeds as line ends, and without space around it.</summary>
    /// <exception cref="ClusterException">The message or the name cannot be used.</exception>
    public VersionDraft Normalize()
    {
        var message = Message.ReplaceLineEndings("\n").Trim();
        ThrowIfTooLong("message", "a message", message.EnumerateRunes().Count(), MaxMessageLength);
        ThrowIfTooLong("preview_name", "the name of a preview", PreviewName.Length, MaxNameLength);
        if (message.Any(static c => char.IsControl(c) && c is not ('\n' or '\t')))
            throw Invalid("a message cannot have control characters, except line ends and tabs");
        if (PreviewName.Any(char.IsControl))
            throw Invalid("the name of a preview is one line without control characters");
        if (PreviewName.Length > 0 && PreviewName.All(char.IsAsciiDigit))
            throw Invalid($"this name of a preview would be taken for the number of a version: use one such as pr-{PreviewName}");
        return this with { Message = message };
    }

    private static void ThrowIfTooLong(string field, string subject, int length, int limit)
    {
        if (length > limit)
        {
            throw Invalid($"{subject} has at most {limit} characters, and this one has {length}")
                .WithCause(ErrorCause.TextTooLong, ("field", field), ("limit", limit));
        }
    }

    private static ClusterException Invalid(string text) => new(ClusterErrorKind.InvalidArgument, text);
}

/// <summary>The result of publishing.</summary>
/// <param name="Version">The version that has the content.</param>
/// <param name="IsUnchanged">Whether that version existed already, so that none was added.</param>
internal sealed record Publication(SiteVersion Version, bool IsUnchanged);
