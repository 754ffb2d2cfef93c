using Cluster.Consensus.Metrics;
using Cluster.Model;
using Libp2p;

namespace Cluster.Consensus.Allocation;

/// <summary>
/// The valid metrics for allocations at one moment. Immutable, and reusable for many allocations.
/// </summary>
public sealed class PeerMetrics
{
    private readonly Dictionary<PeerId, Metric?[]> _metrics;
    private readonly Dictionary<PeerId, string?> _machines;
    private readonly HashSet<PeerId> _complete;
    private readonly int _regionIndex;

    private PeerMetrics(Dictionary<PeerId, Metric?[]> metrics, IReadOnlyList<string> allocateBy, Func<PeerId, string?>? getMachine)
    {
        _metrics = metrics;
        _machines = metrics.Keys.ToDictionary(static peer => peer, peer => getMachine?.Invoke(peer));
        HasSharedMachines = CountMachines(metrics.Keys) is > 1 and var machines && machines < metrics.Count;

        // A name that is listed twice has its metric only at the first position, so that no peer is complete: as in v1.1.6.
        _complete = [.. metrics.Keys.Where(peer => Array.TrueForAll(metrics[peer], static metric => metric is not null))];
        _regionIndex = allocateBy.ToList().FindIndex(static name => name.StartsWith("tag:", StringComparison.Ordinal));
        IsUsable = allocateBy.Count > 0;
    }

    /// <summary>The peers that can be allocated to: those with a metric of every required name.</summary>
    public IReadOnlyCollection<PeerId> Peers => _complete;

    /// <summary>The tags that placement rules rely on. They are looked up on demand, so pins without a rule pay nothing.</summary>
    public TagLookup Tags { get; private init; } = static (_, _) => default;

    /// <summary>Whether some of the peers share a machine and others do not, so that a choice of holders can matter for that.</summary>
    public bool HasSharedMachines { get; }

    internal bool IsUsable { get; }

    /// <summary>Uses the latest metric of every peer and name: later ones in the list replace earlier ones. Invalid and expired ones are ignored.</summary>
    /// <param name="metrics">In order of reception.</param>
    /// <param name="allocateBy">Names of metrics, in order of partitioning.</param>
    /// <param name="now">Time for the expiry.</param>
    /// <param name="tags">The tags of the peers; null if none are known.</param>
    /// <param name="getMachine">See <see cref="MetricCache.GetMachine"/>; null if no machine is known.</param>
    public static PeerMetrics Create(
        IEnumerable<Metric> metrics, IReadOnlyList<string> allocateBy, GoTime now, TagLookup? tags = null,
        Func<PeerId, string?>? getMachine = null)
    {
        ArgumentNullException.ThrowIfNull(metrics);
        ArgumentNullException.ThrowIfNull(allocateBy);
        var latest = new Dictionary<PeerId, Metric?[]>();
        foreach (var metric in metrics)
        {
            var index = IndexOf(allocateBy, metric.Name);
            if (index < 0)
                continue;
            if (!latest.TryGetValue(metric.Peer, out var own))
                latest[metric.Peer] = own = new Metric?[allocateBy.Count];
            own[index] = metric.IsDiscarded(now) ? null : metric;
        }

        return tags is null ? new(latest, allocateBy, getMachine) : new(latest, allocateBy, getMachine) { Tags = tags };
    }

    /// <summary>Returns a peer's value of the first tag to allocate by, also if it is full; empty without tags, null if unknown.</summary>
    public string? GetRegion(PeerId peer) => _regionIndex < 0 ? string.Empty : _metrics.GetValueOrDefault(peer)?[_regionIndex]?.Value;

    /// <summary>Returns the number of known regions that peers are in.</summary>
    public int CountRegions(IEnumerable<PeerId> peers) => peers.Select(GetRegion).OfType<string>().Distinct().Count();

    /// <summary>Returns the number of machines that peers are on. A peer whose machine is unknown counts as having its own.</summary>
    public int CountMachines(IEnumerable<PeerId> peers) =>
        peers.CountBy(peer => _machines.GetValueOrDefault(peer) ?? string.Empty).Sum(static each => each.Key.Length == 0 ? each.Value : 1);

    /// <summary>Returns how many of some holders are in the region of a peer, and how many are known to be on its machine.</summary>
    internal (int InRegion, int OnMachine) CountNeighbors(PeerId peer, IReadOnlyCollection<PeerId> holders) => (
        holders.Count(holder => GetRegion(holder) == GetRegion(peer)),
        _machines.GetValueOrDefault(peer) is { } machine ? holders.Count(holder => _machines.GetValueOrDefault(holder) == machine) : 0);

    internal bool Has(PeerId peer) => _complete.Contains(peer);

    /// <summary>Returns the metrics of a peer in the order of partitioning; empty for an unknown peer.</summary>
    internal ReadOnlySpan<Metric?> Get(PeerId peer) => _metrics.GetValueOrDefault(peer);

    private static int IndexOf(IReadOnlyList<string> names, string name)
    {
        for (var i = 0; i < names.Count; i++)
        {
            if (names[i] == name)
                return i;
        }

        return -1;
    }
}
