using Cluster.Model;
using Libp2p;

namespace Cluster.Consensus.Allocation;

/// <summary>
/// Peers partitioned by the values of one metric, each partition again by the next. The next peer comes from the partition with the fewest
/// copies, then with the highest weight. Between nearly equal weights a hash decides, because metrics lag behind a burst of pins.
/// </summary>
internal sealed class PartitionTree
{
    private const double Tolerance = 0.05;

    private List<PartitionTree>? _parts;
    private string? _sharedValue;
    private PeerId _peer;
    private double _weight;
    private double _totalWeight;
    private int _candidates;
    private int _remaining;
    private int _copies;

    // The highest lot of the remaining peers, so that the chance of a partition grows with their number.
    private ulong _lot;

    /// <summary>Adds candidates to holders until these are <paramref name="count"/> or no candidate is left.</summary>
    public static void Fill(List<PeerId> holders, int count, List<PeerId> candidates, PeerMetrics metrics, ulong seed)
    {
        if (candidates.Count == 0 || holders.Count >= count)
            return;
        var root = new PartitionTree();
        foreach (var peer in candidates)
            root.AddCandidate(peer, metrics.Get(peer), Hash(seed, peer.Bytes));
        foreach (var peer in holders)
            root.AddCopy(metrics.Get(peer));
        while (holders.Count < count && root._remaining > 0)
            holders.Add(root.Take());
    }

    /// <summary>Returns a hash that is the same in every process: FNV-1a, mixed so that the last bytes reach the high bits.</summary>
    public static ulong Hash(ulong seed, ReadOnlySpan<byte> bytes)
    {
        unchecked
        {
            var hash = seed ^ 0xCBF29CE484222325;
            foreach (var octet in bytes)
                hash = (hash ^ octet) * 0x100000001B3;
            hash = (hash ^ (hash >> 30)) * 0xBF58476D1CE4E5B9;
            hash = (hash ^ (hash >> 27)) * 0x94D049BB133111EB;
            return hash ^ (hash >> 31);
        }
    }

    private static bool IsNear(double weight, double best) => Math.Abs(best - weight) <= Math.Abs(best) * Tolerance;

    private void AddCandidate(PeerId peer, ReadOnlySpan<Metric?> metrics, ulong lot)
    {
        _candidates++;
        _remaining++;
        _lot = Math.Max(_lot, lot);
        if (metrics.IsEmpty && _sharedValue is null)
        {
            _peer = peer;
            return;
        }

        var metric = metrics.IsEmpty ? null : metrics[0];
        if (FindPart(metric) is not { } part)
            (_parts ??= []).Add(part = new PartitionTree { _sharedValue = metric is { Partitionable: true } ? metric.Value : null });
        part._weight += metric?.Weight ?? 0;
        foreach (var each in metrics)
            part._totalWeight += each!.Weight;
        part.AddCandidate(peer, metrics.IsEmpty ? metrics : metrics[1..], lot);
    }

    private void AddCopy(ReadOnlySpan<Metric?> metrics)
    {
        _copies++;
        if (!metrics.IsEmpty)
            FindPart(metrics[0])?.AddCopy(metrics[1..]);
    }

    // Peers of equal free space stay apart: together they would weigh more than one with more of it.
    private PartitionTree? FindPart(Metric? metric)
    {
        if (metric is not { Partitionable: true } || _parts is null)
            return null;
        foreach (var part in _parts)
        {
            if (part._sharedValue == metric.Value)
                return part;
        }

        return null;
    }

    private PeerId Take()
    {
        _remaining--;
        _copies++;
        if (_parts is null)
            return _peer;
        var best = _parts[0];
        foreach (var part in _parts)
        {
            if ((-part._copies, part._weight, part._totalWeight).CompareTo((-best._copies, best._weight, best._totalWeight)) > 0)
                best = part;
        }

        var chosen = best;
        foreach (var part in _parts)
        {
            if (part._lot > chosen._lot && part.IsEqualTo(best))
                chosen = part;
        }

        var peer = chosen.Take();
        if (chosen._remaining == 0)
            _parts.Remove(chosen);
        _lot = 0;
        foreach (var part in _parts)
            _lot = Math.Max(_lot, part._lot);
        return peer;
    }

    // By the sum alone, a region with fewer peers of the same size would get nothing.
    private bool IsEqualTo(PartitionTree best) => _copies == best._copies && IsNear(_weight, best._weight)
        && (IsNear(_totalWeight, best._totalWeight) || IsNear(_totalWeight / _candidates, best._totalWeight / best._candidates));
}
