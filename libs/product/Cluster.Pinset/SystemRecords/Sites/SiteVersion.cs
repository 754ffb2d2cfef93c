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

    /// <summary>The user who published it; empty if there is none.</summary>
    public string Author { get; init; } = string.Empty;

    /// <summary>Whether a peer has seen the content with its minimum of copies.</summary>
    public bool HadCopies { get; init; }

    /// <summary>The number of the version that a roll-back has brought back; 0 for any other version.</summary>
    public long RestoredNumber { get; init; }

    /// <summary>The reason why the cluster does not keep the content; null if it does. It is derived locally and not replicated.</summary>
    public string? Failure { get; init; }

    /// <summary>Whether the version can be served.</summary>
    public bool IsLive => HadCopies && Failure is null;

    /// <summary>Whether the version still waits for its copies.</summary>
    public bool IsWaiting => !HadCopies && Failure is null;

    /// <summary>The time of publication, by the clock of the accepting peer.</summary>
    public DateTimeOffset Created => DateTimeOffset.FromUnixTimeMilliseconds(Id.Microseconds / 1000);

    public Cid RecordCid => SiteRecordCodec.GetVersionCid(Id);
}
