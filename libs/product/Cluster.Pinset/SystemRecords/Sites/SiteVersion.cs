using Cluster.Model.PinningService;
using Ipld;

namespace Cluster.Pinset.SystemRecords;

/// <summary>One version of a site. Each is a record of its own, so that concurrent publishers overwrite nothing.</summary>
/// <param name="Id">The ID of the version, and of the hidden request that keeps its content.</param>
/// <param name="SiteId">The site.</param>
/// <param name="Number">The time of publication in milliseconds, raised above the highest number that the accepting peer knew.</param>
/// <param name="Cid">The root of the content.</param>
public sealed record SiteVersion(PinningRequestId Id, Guid SiteId, long Number, Cid Cid)
{
    /// <summary>The failure of a version whose request was removed, for example through a peer that does not know sites.</summary>
    public const string RequestRemoved = "the request that kept its content was removed; publish the content again";

    /// <summary>A number for people, counted from 1 within the site; 0 if an older peer has written the record.</summary>
    public int ShortNumber { get; init; }

    /// <summary>The user who published it; empty if there is none.</summary>
    public string Author { get; init; } = string.Empty;

    /// <summary>The ID of the key that the author used; empty if there is none.</summary>
    public string AuthorKeyId { get; init; } = string.Empty;

    /// <summary>The publisher's note about it; empty if there is none.</summary>
    public string Message { get; init; } = string.Empty;

    /// <summary>Whether it is read only under its own host, and never becomes the served version.</summary>
    public bool IsPreview { get; init; }

    /// <summary>The name of a preview, such as a branch; empty if it has none.</summary>
    public string PreviewName { get; init; } = string.Empty;

    /// <summary>The style of the site at its publication. Peers that disagree about the site's style still check it alike.</summary>
    public bool HasWebStyle { get; init; }

    /// <summary>Whether unusable lines of its rule files are warnings, and do not reject it.</summary>
    public bool SkipsBadRules { get; init; }

    /// <summary>Whether a peer has seen the content with its minimum of copies, and has not rejected it.</summary>
    public bool HadCopies { get; init; }

    /// <summary>The findings for which the check has rejected it, one on each line; empty if it was not rejected.</summary>
    public string Errors { get; init; } = string.Empty;

    /// <summary>The other findings of the check, one on each line.</summary>
    public string Warnings { get; init; } = string.Empty;

    /// <summary>The number of the version that a roll-back has brought back; 0 for any other version.</summary>
    public long RestoredNumber { get; init; }

    /// <summary>
    /// The numbers of the kept versions that had been rolled back at its publication, separated by spaces. They thus stay rolled back when
    /// the rollback itself is dropped.
    /// </summary>
    public string RolledBackNumbers { get; init; } = string.Empty;

    /// <summary>The reason why the cluster does not keep the content; null if it does. It is derived locally and not replicated.</summary>
    public string? Failure { get; init; }

    /// <summary>Whether the version can be read under its own host.</summary>
    public bool IsReady => HadCopies && Failure is null;

    /// <summary>Whether the version can be the served one. Texts for people call only that one live, and the others kept.</summary>
    public bool IsLive => IsReady && !IsPreview;

    public bool IsRejected => Errors.Length > 0;

    /// <summary>Whether the version still waits for its copies, or for the check that follows them.</summary>
    public bool IsWaiting => !HadCopies && !IsRejected && Failure is null;

    /// <summary>The time of publication, by the clock of the accepting peer.</summary>
    public DateTimeOffset Created => DateTimeOffset.FromUnixTimeMilliseconds(Id.Microseconds / 1000);

    public Cid RecordCid => SiteRecordCodec.GetVersionCid(Id);
}
