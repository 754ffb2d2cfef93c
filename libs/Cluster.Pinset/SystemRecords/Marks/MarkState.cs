using Cluster.Model;
using Libp2p;

namespace Cluster.Pinset.SystemRecords;

/// <summary>The marks of a pinset, in memory: there are two for each peer at most. Thread-safe.</summary>
public sealed class MarkState
{
    private volatile Mark[] _all = [];
    private TaskCompletionSource _changed = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>Occurs for a removed mark just before it leaves <see cref="All"/>. Handlers run within the commit.</summary>
    public event Action<Mark>? Removed;

    /// <summary>All marks, expired ones included.</summary>
    public IReadOnlyList<Mark> All => _all;

    /// <summary>A task that completes at the next change.</summary>
    public Task WhenChanged => Volatile.Read(ref _changed).Task;

    /// <summary>Returns a mark unless it has expired.</summary>
    public Mark? Find(MarkType type, PeerId peer, DateTimeOffset now)
    {
        foreach (var mark in _all)
        {
            if (mark.Type == type && mark.Peer == peer && mark.IsActive(now))
                return mark;
        }

        return null;
    }

    /// <summary>Returns the peers that have an unexpired mark of a type.</summary>
    public IReadOnlyList<PeerId> GetPeers(MarkType type, DateTimeOffset now) =>
        [.. _all.Where(mark => mark.Type == type && mark.IsActive(now)).Select(static mark => mark.Peer)];

    /// <summary>Returns whether a peer must get no new copies.</summary>
    public bool IsClosed(PeerId peer, TimeProvider timeProvider) => _all.Length > 0 && timeProvider.GetUtcNow() is var now
        && (Find(MarkType.Drain, peer, now) ?? Find(MarkType.Maintenance, peer, now)) is not null;

    internal void Load(IReadOnlyList<Pin> records)
    {
        Mark[] all = [.. records.Select(Mark.FromPin).OfType<Mark>()];
        foreach (var mark in _all.ExceptBy(all.Select(mark => mark.Cid), mark => mark.Cid))
            Removed?.Invoke(mark);
        _all = all;
        Interlocked.Exchange(ref _changed, new(TaskCreationOptions.RunContinuationsAsynchronously)).SetResult();
    }
}
