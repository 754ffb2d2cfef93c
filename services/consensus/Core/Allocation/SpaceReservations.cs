using Cluster.Model;
using Libp2p;

namespace Cluster.Consensus.Allocation;

/// <summary>
/// Estimates the bytes that the local peer has allocated to each peer and that its <c>freespace</c> does not show yet. A reservation falls
/// with the reported space. It also fades, because content may be smaller than assumed or never arrive. Not thread-safe.
/// </summary>
public sealed class SpaceReservations(TimeProvider timeProvider)
{
    /// <summary>Share of a weight that may be reserved before it is computed again; well below the tolerance of equal weights.</summary>
    private const double MaxDrift = 0.01;

    private static readonly TimeSpan HalfLife = TimeSpan.FromMinutes(10);

    private Dictionary<PeerId, Account> _accounts = [];
    private long _subtractedAt = timeProvider.GetTimestamp();

    /// <summary>Whether the last result of <see cref="Subtract"/> is too far off to be used further.</summary>
    public bool HasDrifted { get; private set; }

    /// <summary>Reserves bytes on a peer whose free space was among the last metrics.</summary>
    public void Add(PeerId peer, long bytes)
    {
        if (!_accounts.TryGetValue(peer, out var account))
            return;
        account.Added += bytes;
        HasDrifted |= account.Added > Math.Abs(account.Reported - account.Reserved) * MaxDrift;
    }

    /// <summary>Returns the latest metrics with the reservations subtracted. They stay valid: an estimate rejects no pin.</summary>
    public List<Metric> Subtract(IEnumerable<Metric> metrics)
    {
        var fading = Math.Pow(0.5, timeProvider.GetElapsedTime(_subtractedAt) / HalfLife);
        var before = _accounts;
        (_accounts, _subtractedAt, HasDrifted) = ([], timeProvider.GetTimestamp(), false);
        return [.. metrics.Select(metric => metric.Name == "freespace" ? Adjust(metric) : metric)];

        Metric Adjust(Metric metric)
        {
            var reserved = before.TryGetValue(metric.Peer, out var old)
                ? Math.Max(0, ((old.Reserved + old.Added) * fading) - Math.Max(0, old.Reported - metric.Weight))
                : 0;
            _accounts[metric.Peer] = new Account(metric.Weight, reserved);
            return metric with { Weight = long.CreateSaturating(metric.Weight - reserved) };
        }
    }

    private sealed record Account(double Reported, double Reserved)
    {
        public double Added { get; set; }
    }
}
