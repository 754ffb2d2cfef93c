using Cluster.Model;
using Libp2p;

namespace Cluster.Pinset.SystemRecords;

/// <summary>The jobs of a pinset, in memory: there are two for each peer at most. Thread-safe.</summary>
public sealed class ClusterJobState
{
    private volatile ClusterJob[] _all = [];
    private TaskCompletionSource _changed = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>Occurs for a removed job just before it leaves <see cref="All"/>. Handlers run within the commit.</summary>
    public event Action<ClusterJob>? Removed;

    /// <summary>All jobs, expired ones included.</summary>
    public IReadOnlyList<ClusterJob> All => _all;

    /// <summary>A task that completes at the next change.</summary>
    public Task WhenChanged => Volatile.Read(ref _changed).Task;

    /// <summary>Returns a job unless it has expired.</summary>
    public ClusterJob? Find(ClusterJobType type, PeerId peer, DateTimeOffset now)
    {
        foreach (var job in _all)
        {
            if (job.Type == type && job.Peer == peer && job.IsActive(now))
                return job;
        }

        return null;
    }

    /// <summary>Returns the peers that have an unexpired job of a type.</summary>
    public IReadOnlyList<PeerId> GetPeers(ClusterJobType type, DateTimeOffset now) =>
        [.. _all.Where(job => job.Type == type && job.IsActive(now)).Select(static job => job.Peer)];

    /// <summary>Returns the peers that are being drained. They may be destroyed at any time, so no upload may rely on them.</summary>
    public IReadOnlyList<PeerId> GetDraining(TimeProvider timeProvider) =>
        _all.Length == 0 ? [] : GetPeers(ClusterJobType.Drain, timeProvider.GetUtcNow());

    /// <summary>Returns whether a peer must get no new copies.</summary>
    public bool IsClosed(PeerId peer, TimeProvider timeProvider) => _all.Length > 0 && timeProvider.GetUtcNow() is var now
        && (Find(ClusterJobType.Drain, peer, now) ?? Find(ClusterJobType.Maintenance, peer, now)) is not null;

    internal void Load(IReadOnlyList<Pin> records)
    {
        ClusterJob[] all = [.. records.Select(ClusterJob.FromPin).OfType<ClusterJob>()];
        foreach (var job in _all.ExceptBy(all.Select(job => job.Cid), job => job.Cid))
            Removed?.Invoke(job);
        _all = all;
        Interlocked.Exchange(ref _changed, new(TaskCreationOptions.RunContinuationsAsynchronously)).SetResult();
    }
}
