using System.Collections.Concurrent;
using Cluster.Consensus.Census;
using Ipld;
using Libp2p;

namespace Cluster.Consensus.Deltas;

/// <summary>
/// Tells which pieces of a resumable upload can no longer be used. Pieces are not repaired, so a holder that stays away has lost them.
/// One that only restarts must not cost the client days of sending. Thread-safe.
/// </summary>
internal sealed class PieceAvailability(ICopyCensus census, TimeProvider timeProvider)
{
    /// <summary>The time for which an upload waits for the holders of a piece, from the first request that has missed them.</summary>
    public static readonly TimeSpan Patience = TimeSpan.FromMinutes(10);

    /// <summary>If no request has checked a peer for this long, it may have been online meanwhile.</summary>
    private static readonly TimeSpan MaxGap = TimeSpan.FromHours(1);

    private readonly ConcurrentDictionary<PeerId, (long First, long Last)> _absences = new();

    /// <summary>Returns the pieces that are lost, and those whose holders are away but may still return.</summary>
    public async Task<(HashSet<Cid> Lost, HashSet<Cid> Away)> CheckAsync(IReadOnlyList<Cid> pieces, CancellationToken cancellationToken)
    {
        var counted = await census.CountAsync(pieces, cancellationToken);
        Observe(counted.Values.SelectMany(static piece => piece.Copies));
        var (lost, away) = (new HashSet<Cid>(), new HashSet<Cid>());
        foreach (var piece in pieces)
        {
            var copies = counted.GetValueOrDefault(piece)?.Copies ?? [];
            var absent = copies.Where(static copy => copy.State == CopyState.Absent).ToList();

            // The holders of the root would inherit the damage of any copy.
            if (copies.Any(static copy => copy.State == CopyState.Damaged))
                lost.Add(piece);
            else if (copies.Any(static copy => copy.State is CopyState.Good or CopyState.Retained))
                continue;
            else if (absent.Count > 0)
                (absent.TrueForAll(HasStayedAway) ? lost : away).Add(piece);
            else if (!copies.Any(IsUnreported))
                lost.Add(piece);
        }

        return (lost, away);
    }

    /// <summary>Returns whether a pin has a good copy now; null if a holder that may have one does not answer.</summary>
    public async Task<bool?> HasCopyAsync(Cid root, CancellationToken cancellationToken)
    {
        var copies = (await census.CountAsync([root], cancellationToken)).GetValueOrDefault(root)?.Copies ?? [];
        return copies.Any(static copy => copy.State is CopyState.Good or CopyState.Retained) ? true
            : copies.Any(static copy => copy.State is CopyState.Absent or CopyState.Unknown) ? null
            : false;
    }

    /// <summary>A tracker takes a new piece over a moment after its commit. One that has to try again lacks its blocks.</summary>
    private static bool IsUnreported(PeerCopy copy) => copy is { State: CopyState.Unknown } or { State: CopyState.Waiting, Attempts: <= 1 };

    private bool HasStayedAway(PeerCopy copy) =>
        _absences.TryGetValue(copy.Peer, out var absence) && timeProvider.GetElapsedTime(absence.First) >= Patience;

    private void Observe(IEnumerable<PeerCopy> copies)
    {
        foreach (var stale in _absences.Where(each => timeProvider.GetElapsedTime(each.Value.Last) >= MaxGap))
            _absences.TryRemove(stale);
        var now = timeProvider.GetTimestamp();
        foreach (var peer in copies.GroupBy(static copy => copy.Peer))
        {
            if (peer.All(static copy => copy.State == CopyState.Absent))
                _absences[peer.Key] = (_absences.TryGetValue(peer.Key, out var absence) ? absence.First : now, now);
            else
                _absences.TryRemove(peer.Key, out _);
        }
    }
}
