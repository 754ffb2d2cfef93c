using Cluster.Consensus.Census;
using Ipld;
using Libp2p;

namespace Cluster.Consensus.Placement;

/// <summary>Measures how long faults have lasted, to tell when a holder is replaced. Does no I/O. Thread-safe.</summary>
public sealed class FaultClock(ClusterOptions options, TimeProvider timeProvider)
{
    /// <summary>Further copies are timed by their holder alone, whose time starts again with every retry.</summary>
    private const int MaxCopies = 16_384;

    /// <summary>Time for peers to reconnect after a partition has healed. They do so one by one, with a backoff of up to 30 s.</summary>
    private static readonly TimeSpan RejoinDelay = TimeSpan.FromMinutes(1);

    private readonly Lock _lock = new();
    private readonly HashSet<PeerId> _alerted = [];
    private readonly Dictionary<PeerId, long> _missing = [];
    private readonly Dictionary<PeerId, long> _ipfsDown = [];
    private readonly Dictionary<(Cid, PeerId), (long First, long Last)> _copies = [];

    /// <summary>For each peer that has been missing since then, the last time at which the local peer had no majority.</summary>
    private readonly Dictionary<PeerId, long> _cutOffAt = [];

    private bool _hasMajority = true;

    /// <summary>Notes that the pings of a peer have stopped.</summary>
    public void OnAlert(PeerId peer)
    {
        lock (_lock)
            _alerted.Add(peer);
    }

    /// <summary>Notes the present faults of peers; all others have ended.</summary>
    /// <param name="missing">Holders without a valid ping.</param>
    /// <param name="ipfsDown">Holders that are up while their IPFS daemon is not.</param>
    /// <param name="hasMajority">Whether the pings of a majority of the known members arrive.</param>
    public void Observe(IEnumerable<PeerId> missing, IEnumerable<PeerId> ipfsDown, bool hasMajority = true)
    {
        lock (_lock)
        {
            Update(_missing, [.. missing]);
            Update(_ipfsDown, [.. ipfsDown]);
            _alerted.IntersectWith(_missing.Keys);
            _hasMajority = hasMajority;
            foreach (var peer in _cutOffAt.Keys.Where(peer => !_missing.ContainsKey(peer)))
                _cutOffAt.Remove(peer);
            foreach (var peer in _missing.Keys.Where(_ => !hasMajority))
                _cutOffAt[peer] = timeProvider.GetTimestamp();
        }
    }

    /// <summary>Forgets copies that were not seen to be faulty for some time. Between two failures a copy is waiting.</summary>
    public void ForgetCopies(TimeSpan ttl)
    {
        lock (_lock)
        {
            foreach (var (key, _) in _copies.Where(copy => timeProvider.GetElapsedTime(copy.Value.Last) > ttl))
                _copies.Remove(key);
        }
    }

    /// <summary>Returns whether a peer or its IPFS daemon has been away for too long.</summary>
    public bool IsOverdue(PeerId peer)
    {
        lock (_lock)
        {
            // When the first peers are back, the others look long dead to the peer that was cut off.
            if (_hasMajority && _cutOffAt.TryGetValue(peer, out var cutOffAt) && timeProvider.GetElapsedTime(cutOffAt) < RejoinDelay)
                return false;
            return _missing.TryGetValue(peer, out var since)
                ? timeProvider.GetElapsedTime(since) is var silence && silence >= options.Replicas.SilenceDelay.ToTimeSpan()
                    && (_alerted.Contains(peer) || silence >= options.StateSyncInterval)
                : _ipfsDown.TryGetValue(peer, out since) && timeProvider.GetElapsedTime(since) >= options.RepairDelay;
        }
    }

    /// <summary>Estimates the time until <see cref="IsOverdue(PeerId)"/> holds for a peer that does not respond.</summary>
    /// <param name="peer">The peer.</param>
    /// <param name="pingLeft">If the peer itself is silent, the time for which its last ping stays valid; null if it responds.</param>
    /// <param name="expectsAlert">Whether a ping of it has arrived since the start, so that its silence causes an alert.</param>
    public TimeSpan GetTimeLeft(PeerId peer, TimeSpan? pingLeft, bool expectsAlert)
    {
        lock (_lock)
        {
            var silenceDelay = options.Replicas.SilenceDelay.ToTimeSpan();
            var silenceLimit = expectsAlert || _alerted.Contains(peer) ? silenceDelay : Max(silenceDelay, options.StateSyncInterval);
            var left = pingLeft is { } valid
                ? valid + silenceLimit - GetAge(_missing)
                : options.RepairDelay - GetAge(_ipfsDown);
            var rejoinLeft = _hasMajority && _cutOffAt.ContainsKey(peer) ? RejoinDelay - GetAge(_cutOffAt) : TimeSpan.Zero;
            return Max(Max(left, rejoinLeft), TimeSpan.Zero);
        }

        TimeSpan GetAge(Dictionary<PeerId, long> times) =>
            times.TryGetValue(peer, out var since) ? timeProvider.GetElapsedTime(since) : TimeSpan.Zero;

        static TimeSpan Max(TimeSpan a, TimeSpan b) => a > b ? a : b;
    }

    /// <summary>Notes a faulty copy, and returns whether it has been so for too long.</summary>
    public bool IsOverdue(Cid cid, PeerCopy copy)
    {
        if (copy.State == CopyState.Absent)
            return IsOverdue(copy.Peer);
        lock (_lock)
        {
            var now = timeProvider.GetTimestamp();
            var isKnown = _copies.TryGetValue((cid, copy.Peer), out var seen);
            var first = isKnown ? seen.First : now;
            if (isKnown || _copies.Count < MaxCopies)
                _copies[(cid, copy.Peer)] = (first, now);
            return timeProvider.GetElapsedTime(first) >= options.RepairDelay
                || timeProvider.GetUtcNow() - copy.Since >= options.RepairDelay;
        }
    }

    private void Update(Dictionary<PeerId, long> since, HashSet<PeerId> peers)
    {
        foreach (var peer in since.Keys.Where(peer => !peers.Contains(peer)))
            since.Remove(peer);
        foreach (var peer in peers)
            since.TryAdd(peer, timeProvider.GetTimestamp());
    }
}
