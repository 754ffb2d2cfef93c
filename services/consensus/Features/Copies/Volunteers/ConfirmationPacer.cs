using Libp2p;

namespace Cluster.Consensus.Copies;

/// <summary>
/// Limits how often untrusted peers get confirmations, each of which costs a request to the IPFS daemon. One peer gets 64 a second, and
/// all together get 256, because a new identity costs nothing. A request waits for its turn, so that a volunteer with many copies reaches
/// the last of them. Does no I/O. Thread-safe.
/// </summary>
public sealed class ConfirmationPacer
{
    /// <summary>A smaller request is charged for so many copies.</summary>
    private const int MinCopies = 16;

    private static readonly TimeSpan PeerInterval = TimeSpan.FromSeconds(1) / 64;
    private static readonly TimeSpan TotalInterval = TimeSpan.FromSeconds(1) / 256;
    private static readonly TimeSpan MaxDelay = TimeSpan.FromSeconds(5);

    private readonly Lock _lock = new();

    /// <summary>The next turns that lie in the future. The limit for all peers keeps them few.</summary>
    private readonly Dictionary<PeerId, TimeSpan> _turns = [];

    private TimeSpan _commonTurn;

    /// <summary>Returns the time for which a request must wait; null if it would be too long, in which case nothing is reserved.</summary>
    /// <param name="peer">The peer that asks.</param>
    /// <param name="copies">The number of copies in its request.</param>
    /// <param name="now">The monotonic time.</param>
    public TimeSpan? Reserve(PeerId peer, int copies, TimeSpan now)
    {
        copies = Math.Max(copies, MinCopies);
        lock (_lock)
        {
            foreach (var (past, _) in _turns.Where(turn => turn.Value <= now))
                _turns.Remove(past);
            var common = Max(_commonTurn, now);
            var start = Max(common, _turns.GetValueOrDefault(peer));
            if (start - now > MaxDelay)
                return null;
            (_turns[peer], _commonTurn) = (start + (PeerInterval * copies), common + (TotalInterval * copies));
            return start - now;
        }
    }

    private static TimeSpan Max(TimeSpan a, TimeSpan b) => a > b ? a : b;
}
