using System.Collections.Concurrent;
using Ipld;

namespace Cluster.Connector.Uploads;

/// <summary>Remembers the roots that this peer has received and whose new record is still expected. Does no I/O. Thread-safe.</summary>
/// <remarks>
/// The sender counts these copies. Until its record arrives, the tracker follows an older one that may allocate the root to other peers.
/// The journal cannot tell, because it has no entry for a root that was pinned before the upload.
/// </remarks>
internal sealed class UncommittedUploads(TimeProvider timeProvider)
{
    private readonly ConcurrentDictionary<Cid, long> _receivedAt = new();

    public void Add(Cid root) => _receivedAt[root] = timeProvider.GetTimestamp();

    /// <summary>Notes that the tracker pins the root, so a record has allocated it to this peer.</summary>
    public void Remove(Cid root) => _receivedAt.TryRemove(root, out _);

    public bool Contains(Cid root) => _receivedAt.TryGetValue(root, out var time) && IsRecent(time);

    /// <summary>Forgets the roots whose record is overdue, which limits the memory to the uploads of about a minute.</summary>
    public void RemoveExpired()
    {
        foreach (var entry in _receivedAt.Where(entry => !IsRecent(entry.Value)))
            _receivedAt.TryRemove(entry);
    }

    private bool IsRecent(long time) => timeProvider.GetElapsedTime(time) < UploadPinSweeper.RecordDelay;
}
