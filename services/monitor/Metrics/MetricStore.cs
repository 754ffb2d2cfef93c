using Cluster.Model;
using Libp2p;

namespace Cluster.Monitor.Metrics;

/// <summary>
/// The last <see cref="MetricWindow.Size"/> metrics of each name and peer. The metric received last counts, even if it is invalid or has expired. Not
/// thread-safe.
/// </summary>
public sealed class MetricStore
{
    /// <summary>Maximum number of names. Any peer in the private network may publish any name; further ones are not stored.</summary>
    public const int MaxNames = 10_000;

    /// <summary>Peers kept at most of one name.</summary>
    public const int MaxPeers = 10_000;

    private readonly SortedDictionary<string, SortedDictionary<PeerId, MetricWindow>> _byName = new(StringComparer.Ordinal);

    /// <summary>All names ever received, sorted.</summary>
    public IReadOnlyList<string> Names => [.. _byName.Keys];

    /// <summary>Stores a metric. False when there is no room for its name or peer.</summary>
    public bool Add(Metric metric)
    {
        ArgumentNullException.ThrowIfNull(metric);
        if (!_byName.TryGetValue(metric.Name, out var byPeer))
        {
            if (_byName.Count >= MaxNames)
                return false;
            _byName.Add(metric.Name, byPeer = []);
        }
        if (!byPeer.TryGetValue(metric.Peer, out var window))
        {
            if (byPeer.Count >= MaxPeers)
                return false;
            byPeer.Add(metric.Peer, window = new MetricWindow());
        }
        window.Add(metric);
        return true;
    }

    /// <summary>The newest metric of each peer that is valid and has not expired, sorted by the bytes of the peer id.</summary>
    public IEnumerable<Metric> LatestValid(string name, GoTime now) =>
        _byName.TryGetValue(name, out var byPeer)
            ? byPeer.Values.Select(window => window.Newest).Where(metric => !metric.IsDiscarded(now))
            : [];

    /// <summary>The newest metric of every name and peer that was sent as valid, expired ones included.</summary>
    public IEnumerable<Metric> All() =>
        _byName.Values.SelectMany(byPeer => byPeer.Values).Select(window => window.Newest).Where(metric => metric.Valid);

    /// <summary>The newest metrics of a peer that were sent as valid, by name.</summary>
    public IEnumerable<Metric> GetByPeer(PeerId peer) =>
        Windows(peer).Select(window => window.Newest).Where(metric => metric.Valid);

    /// <summary>The newest metric of a name and peer, whatever its state; null when none was received.</summary>
    public Metric? Newest(string name, PeerId peer) => Window(name, peer)?.Newest;

    /// <summary>All metrics kept of a name and peer, newest first.</summary>
    public IEnumerable<Metric> History(string name, PeerId peer) => Window(name, peer)?.NewestFirst() ?? [];

    /// <summary>Returns the peers whose metrics have all expired before a time.</summary>
    public IReadOnlyList<PeerId> FindSilent(GoTime since) =>
    [
        .. _byName.Values.SelectMany(byPeer => byPeer.Values).Select(window => window.Newest).Where(metric => metric.IsExpired(since))
            .Select(metric => metric.Peer).Distinct().Where(peer => Windows(peer).All(window => window.Newest.IsExpired(since))),
    ];

    /// <summary>Drops all of a peer.</summary>
    public void RemovePeer(PeerId peer)
    {
        foreach (var byPeer in _byName.Values)
            byPeer.Remove(peer);
    }

    private IEnumerable<MetricWindow> Windows(PeerId peer) =>
        _byName.Values.Select(byPeer => byPeer.GetValueOrDefault(peer)).OfType<MetricWindow>();

    private MetricWindow? Window(string name, PeerId peer) =>
        _byName.TryGetValue(name, out var byPeer) ? byPeer.GetValueOrDefault(peer) : null;
}
