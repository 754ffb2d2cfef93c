using Ipld;

namespace Cluster.Tracker.Deletion;

/// <summary>A copy that waits for its deletion, as reports show it. Its size is 0 if it is unknown.</summary>
public sealed record SpareCopy(Cid Cid, DateTimeOffset Since, long Size, Obstacle Obstacle)
{
    /// <summary>The time after which the obstacle ends by itself; null if that is unknown or does not happen.</summary>
    public TimeSpan? Remaining { get; init; }

    /// <summary>The listed pin whose copies or whose removal would end the obstacle; null if there is none.</summary>
    public Cid? AwaitedPin { get; init; }

    /// <summary>Whether the CID is in the pinset, as that of a pin which has become direct. It cannot be purged then.</summary>
    public bool IsListed { get; init; }
}

/// <summary>Remembers why the rule has kept the pins of uploads, which have no rows. It only serves reports. Not thread-safe.</summary>
public sealed class WaitingUploads
{
    private const int MaxUploads = 100_000;

    /// <summary>The connector asks about an upload several times a minute for as long as it is spare.</summary>
    private static readonly TimeSpan Ttl = TimeSpan.FromMinutes(1);

    private readonly Dictionary<Cid, (SpareCopy Copy, DateTimeOffset JudgedAt)> _uploads = [];

    public void Note(Cid root, Obstacle obstacle, DateTimeOffset now)
    {
        if (_uploads.TryGetValue(root, out var known) || _uploads.Count < MaxUploads)
            _uploads[root] = (new(root, known.Copy?.Since ?? now, 0, obstacle), now);
    }

    public void Forget(Cid root) => _uploads.Remove(root);

    /// <summary>Lists the uploads that still wait, and forgets the others.</summary>
    public List<SpareCopy> List(DateTimeOffset now)
    {
        foreach (var (root, _) in _uploads.Where(upload => (now - upload.Value.JudgedAt).Duration() > Ttl))
            _uploads.Remove(root);
        return [.. _uploads.Values.Select(static upload => upload.Copy)];
    }
}
