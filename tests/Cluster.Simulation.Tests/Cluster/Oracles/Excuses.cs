namespace Cluster.Simulation.Tests.Clusters;

/// <summary>A reason for which a check accepts what would otherwise be a violation. The guarantees cover none of these cases.</summary>
internal enum Excuse
{
    /// <summary>A fault has taken a copy so recently that its confirmation may still be valid.</summary>
    ConfirmedCopyFailed,

    /// <summary>The remaining copy was whole when it was last hashed, and has been damaged since.</summary>
    RotAfterHash,

    /// <summary>An ordinary follower or a peer of v1.1.6 has unpinned the last copy, because it asks for no confirmation.</summary>
    ReleaseWithoutConfirmation,

    /// <summary>A fault has taken the only pinned copy of an upload.</summary>
    FaultTookLastCopy,

    /// <summary>A holder has lost its copy between its receipt and the acknowledgement of the upload.</summary>
    LossDuringUpload,

    /// <summary>The clock is ahead on a peer that is the whole cluster by itself.</summary>
    LoneClock,

    /// <summary>A silent peer that was called safe to stop had a copy which had moved to other peers.</summary>
    UnreportedSpare,

    /// <summary>A drained peer had only what a failed upload had left.</summary>
    FailedUpload,

    /// <summary>A peer with a blank disk has expired a pin before it met the other members.</summary>
    PeerWithoutMembers,

    /// <summary>The administrator has unpinned the content of a served version, which may have superseded the older ones.</summary>
    VersionUnpinned,

    /// <summary>The peer knows that the site was removed.</summary>
    SiteRemoved,

    /// <summary>A peer of v1.1.6 has written the pin itself, or two writes were concurrent.</summary>
    ContestedWrite,

    /// <summary>Only a peer of v1.1.6 could replace a rotten block.</summary>
    OlderPeerHealsNothing,

    /// <summary>A follower lists a piece or a version of a site that the trusted peers have lost with their disks.</summary>
    OrphanedRecord,

    /// <summary>All trusted peers have lost the pinset, so the untracked blocks of a volunteer may be the last copies.</summary>
    VolunteerAwaitsFirstPin,

    /// <summary>A call on slow machines has failed for a reason of its own.</summary>
    CallFailedAnyway,
}

/// <summary>Counts the excuses of a run, so that one which hides too much stands out.</summary>
internal sealed class Excuses(SimCluster cluster)
{
    private readonly HashSet<(Excuse Excuse, object? Subject)> _applied = [];

    /// <summary>The excuses that have applied, each once for every subject, however often a check has looked at that.</summary>
    public IEnumerable<Excuse> Applied => _applied.Select(static each => each.Excuse);

    /// <summary>Returns whether an excuse holds, and counts it if so. Call it only where the check would otherwise fail.</summary>
    public bool Apply(Excuse excuse, object? subject, bool holds = true)
    {
        if (holds && _applied.Add((excuse, subject)))
            cluster.Trace($"the excuse {excuse} applies to {subject}");
        return holds;
    }
}
