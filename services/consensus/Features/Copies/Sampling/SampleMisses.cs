using System.Collections.Concurrent;
using Ipld;
using Libp2p;

namespace Cluster.Consensus.Copies;

/// <summary>A block that a follower did not send, although it reported a good copy of the pin.</summary>
public readonly record struct SampleMiss(PeerId Follower, Cid Pin, Cid Block);

/// <summary>Remembers the blocks that followers owe, and decides from them which followers fail. Does no I/O. Thread-safe.</summary>
/// <remarks>
/// A block can rot on an honest follower too. Such a follower reports the damage once it has hashed the copy, and then only that copy is
/// taken for damaged. The miss is kept until the block arrives, so that the follower cannot simply call the copy good again.
/// The follower may also have lost everything, so it stays a suspect until all its other copies have been sampled again.
/// </remarks>
public sealed class SampleMisses(TimeProvider timeProvider)
{
    /// <summary>A follower that owes so many blocks fails even if it admits them all.</summary>
    public const int MaxPerFollower = 64;

    /// <summary>A follower whose pins have moved away cannot send the block any more, and gets another chance after this time.</summary>
    public static readonly TimeSpan Ttl = TimeSpan.FromDays(1);

    private readonly Lock _lock = new();
    private readonly Dictionary<SampleMiss, (long DeniedAt, bool IsAdmitted)> _misses = [];
    private readonly ConcurrentDictionary<PeerId, long> _suspects = new();

    // Every allocation reads this, so it is replaced as a whole and needs no lock.
    private volatile Dictionary<PeerId, SampleMiss> _failing = [];

    /// <summary>Returns whether a follower's copies must not count.</summary>
    public bool IsFailing(PeerId peer) => _failing.ContainsKey(peer);

    /// <summary>Returns whether each copy of a follower counts only with a sample that is newer than its last miss.</summary>
    public bool IsSuspect(PeerId peer) => _suspects.ContainsKey(peer);

    /// <summary>Returns the number of samples that a follower has failed since it became a suspect.</summary>
    public long CountFailures(PeerId peer) => _suspects.GetValueOrDefault(peer);

    /// <summary>Notes that a copy has failed its sample. Returns the new result of <see cref="CountFailures"/>.</summary>
    public long OnFailed(SampleMiss miss)
    {
        OnDenied(miss);
        return _suspects.AddOrUpdate(miss.Follower, 1, static (_, failures) => failures + 1);
    }

    /// <summary>Ends the suspicion after a round that left out no copy, unless a sample has failed since that round began.</summary>
    public void OnAllSampled(PeerId peer, long failuresAtStart) => _suspects.TryRemove(new(peer, failuresAtStart));

    /// <summary>Returns the reason why a follower's copies do not count; null if they do.</summary>
    public string? FindFailure(PeerId peer) => _failing.TryGetValue(peer, out var miss)
        ? $"it reported a good copy of {miss.Pin}, but did not send its block {miss.Block}"
        : null;

    /// <summary>Notes that a follower calls a copy good and does not send the block.</summary>
    public void OnDenied(SampleMiss miss) => Change(() => _misses[miss] = (timeProvider.GetTimestamp(), false));

    /// <summary>Notes that the follower itself reports the copy as damaged or incomplete.</summary>
    public void OnAdmitted(SampleMiss miss) => Change(() =>
    {
        if (_misses.TryGetValue(miss, out var entry))
            _misses[miss] = entry with { IsAdmitted = true };
    });

    /// <summary>Ends a miss, because the block has arrived or its pin has left the pinset.</summary>
    public void Remove(SampleMiss miss) => Change(() => _misses.Remove(miss));

    /// <summary>Notes that the pin has moved away from the follower. That ends only a miss that it has admitted.</summary>
    public void OnReleased(SampleMiss miss) => Change(() =>
    {
        if (_misses.GetValueOrDefault(miss).IsAdmitted)
            _misses.Remove(miss);
    });

    /// <summary>Forgets the misses that have expired, and returns the others.</summary>
    public SampleMiss[] ListOpen()
    {
        SampleMiss[] open = [];
        Change(() =>
        {
            foreach (var (miss, _) in _misses.Where(each => timeProvider.GetElapsedTime(each.Value.DeniedAt) >= Ttl))
                _misses.Remove(miss);
            open = [.. _misses.Keys];
        });
        return open;
    }

    private void Change(Action change)
    {
        lock (_lock)
        {
            change();
            _failing = _misses.OrderBy(static each => each.Value.IsAdmitted).GroupBy(static each => each.Key.Follower)
                .Where(static owed => !owed.First().Value.IsAdmitted || owed.Count() >= MaxPerFollower)
                .ToDictionary(static owed => owed.Key, static owed => owed.First().Key);
        }
    }
}
