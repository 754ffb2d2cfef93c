namespace Cluster.Model;

/// <summary>Status of a CID on a peer. The values are bits, which filters combine.</summary>
[Flags]
public enum TrackerStatus
{
    /// <summary>Unknown status. As a filter it matches everything.</summary>
    Undefined = 0,

    /// <summary>The peer did not respond, or could not query its pinset or its IPFS daemon.</summary>
    ClusterError = 1 << 1,
    PinError = 1 << 2,
    UnpinError = 1 << 3,
    Pinned = 1 << 4,
    Pinning = 1 << 5,
    Unpinning = 1 << 6,

    /// <summary>Not in the pinset.</summary>
    Unpinned = 1 << 7,

    /// <summary>In the pinset, but allocated to other peers only.</summary>
    Remote = 1 << 8,
    PinQueued = 1 << 9,
    UnpinQueued = 1 << 10,

    /// <summary>A meta pin, which is not pinned in IPFS.</summary>
    Sharded = 1 << 11,

    /// <summary>Should be pinned in IPFS but is not, and no operation is queued or running.</summary>
    UnexpectedlyUnpinned = 1 << 12,

    /// <summary>Filter for pin and unpin errors and cluster errors. Does not include <see cref="UnexpectedlyUnpinned"/>.</summary>
    Error = ClusterError | PinError | UnpinError,

    /// <summary>Filter for queued pins and unpins.</summary>
    Queued = PinQueued | UnpinQueued,
}

/// <summary>Converts <see cref="TrackerStatus"/> to and from names and filters.</summary>
public static class TrackerStatuses
{
    // Sorted by value, groups after their members. Combined values are written in this order.
    private static readonly (string Name, TrackerStatus Status)[] Names =
    [
        ("cluster_error", TrackerStatus.ClusterError),
        ("pin_error", TrackerStatus.PinError),
        ("unpin_error", TrackerStatus.UnpinError),
        ("error", TrackerStatus.Error),
        ("pinned", TrackerStatus.Pinned),
        ("pinning", TrackerStatus.Pinning),
        ("unpinning", TrackerStatus.Unpinning),
        ("unpinned", TrackerStatus.Unpinned),
        ("remote", TrackerStatus.Remote),
        ("pin_queued", TrackerStatus.PinQueued),
        ("unpin_queued", TrackerStatus.UnpinQueued),
        ("queued", TrackerStatus.Queued),
        ("sharded", TrackerStatus.Sharded),
        ("unexpectedly_unpinned", TrackerStatus.UnexpectedlyUnpinned),
    ];

    /// <summary>
    /// Returns the name of a status or group. Other combinations are written as a comma-separated list of all names that share a bit with
    /// them, in a fixed order (random in v1.1.6).
    /// </summary>
    public static string ToText(this TrackerStatus status)
    {
        switch (status)
        {
            case TrackerStatus.Undefined: return "undefined";
            case TrackerStatus.ClusterError: return "cluster_error";
            case TrackerStatus.PinError: return "pin_error";
            case TrackerStatus.UnpinError: return "unpin_error";
            case TrackerStatus.Error: return "error";
            case TrackerStatus.Pinned: return "pinned";
            case TrackerStatus.Pinning: return "pinning";
            case TrackerStatus.Unpinning: return "unpinning";
            case TrackerStatus.Unpinned: return "unpinned";
            case TrackerStatus.Remote: return "remote";
            case TrackerStatus.PinQueued: return "pin_queued";
            case TrackerStatus.UnpinQueued: return "unpin_queued";
            case TrackerStatus.Queued: return "queued";
            case TrackerStatus.Sharded: return "sharded";
            case TrackerStatus.UnexpectedlyUnpinned: return "unexpectedly_unpinned";
            default: return string.Join(',', Names.Where(n => (n.Status & status) != 0).Select(n => n.Name));
        }
    }

    /// <summary>
    /// Returns a comma-separated list that is parsed as exactly these bits, without the broader groups of <see cref="ToText"/>. Empty for
    /// the filter that matches everything.
    /// </summary>
    public static string ToFilterText(this TrackerStatus filter)
    {
        foreach (var (name, status) in Names)
        {
            if (status == filter)
                return name;
        }

        return string.Join(',', Names.Where(n => int.IsPow2((int)n.Status) && (n.Status & filter) != 0).Select(n => n.Name));
    }

    /// <summary>Parses a comma-separated list of names. Spaces and unknown names are ignored; returns 0 if no name is known.</summary>
    public static TrackerStatus Parse(ReadOnlySpan<char> filter)
    {
        if (filter.Contains(' '))
            filter = filter.ToString().Replace(" ", string.Empty, StringComparison.Ordinal);
        var status = TrackerStatus.Undefined;
        foreach (var range in filter.Split(','))
        {
            foreach (var (name, known) in Names)
            {
                if (filter[range].SequenceEqual(name))
                {
                    status |= known;
                    break;
                }
            }
        }

        return status;
    }

    /// <summary>Parses a filter. Returns false if it is not empty and contains no known name (<c>invalid filter value</c>).</summary>
    public static bool TryParseFilter(ReadOnlySpan<char> filter, out TrackerStatus status)
    {
        status = Parse(filter);
        return status != TrackerStatus.Undefined || filter.IsEmpty;
    }

    /// <summary>Whether a status matches a filter: they share a bit, or one of them is <see cref="TrackerStatus.Undefined"/>.</summary>
    public static bool Matches(this TrackerStatus status, TrackerStatus filter) =>
        status == TrackerStatus.Undefined || filter == TrackerStatus.Undefined || (status & filter) != 0;
}
