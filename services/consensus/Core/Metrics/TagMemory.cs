using Cluster.Model;
using Libp2p;

namespace Cluster.Consensus.Metrics;

/// <summary>
/// Remembers the tags of peers after their metrics have expired, because a holder that is offline still stands where it stood. It also
/// tells a tag that a peer lacks from one that has not arrived yet. Names and values are trimmed, as those in a placement rule are.
/// Not thread-safe.
/// </summary>
internal sealed class TagMemory(TimeProvider timeProvider)
{
    private const string Prefix = "tag:";
    private const int MaxPeers = 4096;
    private const int MaxTagsPerPeer = 64;

    /// <summary>A peer lacks a tag if its pings have arrived for this long without it.</summary>
    private static readonly TimeSpan ArrivalTimeout = TimeSpan.FromMinutes(1);

    private readonly Dictionary<PeerId, Entry> _peers = [];

    /// <summary>Notes a tag or a ping, and ignores other metrics.</summary>
    public void Observe(Metric metric)
    {
        var isTag = metric.Name.StartsWith(Prefix, StringComparison.Ordinal);
        if (!metric.Valid || (!isTag && metric.Name != "ping"))
            return;
        if (!_peers.TryGetValue(metric.Peer, out var entry))
        {
            if (_peers.Count >= MaxPeers)
                _peers.Remove(_peers.MinBy(static peer => peer.Value.PingExpiry).Key);
            _peers[metric.Peer] = entry = new();
        }

        if (!isTag)
            ObservePing(entry, metric);
        else if (metric.Name[Prefix.Length..].Trim() is var name && (entry.Tags.Count < MaxTagsPerPeer || entry.Tags.ContainsKey(name)))
            entry.Tags[name] = metric with { Value = metric.Value.Trim() };
    }

    public Dictionary<string, string> List(PeerId peer) =>
        _peers.GetValueOrDefault(peer)?.Tags.ToDictionary(static tag => tag.Key, static tag => tag.Value.Value) ?? [];

    public PeerTag Find(PeerId peer, string name)
    {
        if (!_peers.TryGetValue(peer, out var entry))
            return default;
        if (entry.Tags.TryGetValue(name, out var tag))
            return new(tag.Value, !tag.IsDiscarded(GoTime.Now(timeProvider)));
        return entry.HasAllTags ? PeerTag.Lacking : default;
    }

    private void ObservePing(Entry entry, Metric ping)
    {
        var now = GoTime.Now(timeProvider).UnixNanoseconds;
        if (entry.PingExpiry < now)
            entry.OnlineSince = timeProvider.GetTimestamp();
        entry.PingExpiry = ping.Expire;
        if (timeProvider.GetElapsedTime(entry.OnlineSince) < ArrivalTimeout)
            return;
        entry.HasAllTags = true;
        foreach (var (name, _) in entry.Tags.Where(tag => now - tag.Value.Expire > ArrivalTimeout.TotalNanoseconds))
            entry.Tags.Remove(name);
    }

    private sealed class Entry
    {
        public Dictionary<string, Metric> Tags { get; } = [];

        public long PingExpiry { get; set; }

        public long OnlineSince { get; set; }

        public bool HasAllTags { get; set; }
    }
}
