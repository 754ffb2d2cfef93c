using Cluster.Consensus.Replication;
using Crdt;

namespace Cluster.Consensus.CrdtReplication;

/// <summary>
/// Decides whether the missing nodes of the history may still arrive. A failed fetch does not show that a node is lost, because a silent
/// peer may have it, so a node is awaited for as long as a silent member is. Thread-safe.
/// </summary>
internal sealed class MissingNodeTimer(TimeProvider timeProvider)
{
    private readonly Lock _lock = new();
    private Dictionary<BlockId, long> _missingSince = [];

    /// <summary>Returns whether any missing node is awaited. The wait for a node begins with the first call that names it.</summary>
    public bool IsAnyAwaited(IReadOnlyCollection<BlockId> missing)
    {
        lock (_lock)
        {
            var now = timeProvider.GetTimestamp();
            _missingSince = missing.ToDictionary(static node => node, node => _missingSince.GetValueOrDefault(node, now));
            return _missingSince.Values.Any(since => timeProvider.GetElapsedTime(since, now) < KnownMembers.SilenceTtl);
        }
    }
}
