using System.Text.Json;
using Cluster.Hosting;
using Cluster.Model;
using Libp2p;

namespace Cluster.Consensus.Metrics;

/// <summary>Content of a ping metric.</summary>
/// <param name="PeerName">Name of the cluster peer.</param>
/// <param name="IpfsId">Id of its IPFS daemon; empty if unknown.</param>
/// <param name="IpfsAddresses">Addresses of its IPFS daemon.</param>
public sealed record PingValue(string PeerName, string IpfsId, IReadOnlyList<string> IpfsAddresses)
{
    /// <summary>Value for a peer without a ping.</summary>
    public static PingValue Unknown { get; } = new(string.Empty, string.Empty, []) { IsUnknown = true };

    /// <summary>Whether the peer says that its IPFS daemon has never answered: nothing can be stored there. After an outage the last known ID stays.</summary>
    public bool HasNoDaemon => IpfsId.Length == 0 && !IsUnknown;

    /// <summary>Whether the peer says that its IPFS daemon has stopped answering. Peers of older versions never say so.</summary>
    public bool IsDaemonDown { get; init; }

    /// <summary>Whether the peer says that its IPFS daemon has no free space. Peers of older versions never say so.</summary>
    public bool IsFull { get; init; }

    /// <summary>Whether the peer says that it is full because its IPFS daemon cannot write.</summary>
    public bool CannotStore { get; init; }

    /// <summary>Whether the peer says that its IPFS daemon collects garbage, so that new content would wait there.</summary>
    public bool IsCollecting { get; init; }

    private bool IsUnknown { get; init; }

    /// <summary>Reads the value; what cannot be read is unknown.</summary>
    public static PingValue Parse(string value)
    {
        try
        {
            using var document = JsonDocument.Parse(value);
            var root = document.RootElement;
            if (root.ValueKind != JsonValueKind.Object)
                return Unknown;
            var addresses = root.TryGetProperty("ipfs_addresses", out var list) && list.ValueKind == JsonValueKind.Array
                ? list.EnumerateArray().Where(a => a.ValueKind == JsonValueKind.String).Select(a => a.GetString()!).ToArray()
                : [];
            return new PingValue(Text(root, "peer_name") is { Length: > 0 } name ? name : Text(root, "peername"), Text(root, "ipfs_id"), addresses)
            {
                IsDaemonDown = root.TryGetProperty("ipfs_down", out var down) && down.ValueKind == JsonValueKind.True,
                IsFull = root.TryGetProperty("ipfs_full", out var full) && full.ValueKind == JsonValueKind.True,
                CannotStore = root.TryGetProperty("ipfs_unwritable", out var unwritable) && unwritable.ValueKind == JsonValueKind.True,
                IsCollecting = root.TryGetProperty("ipfs_collecting", out var collecting) && collecting.ValueKind == JsonValueKind.True,
            };
        }
        catch (JsonException)
        {
            return Unknown;
        }
    }

    private static string Text(JsonElement root, string name) =>
        root.TryGetProperty(name, out var value) && value.ValueKind == JsonValueKind.String ? value.GetString()! : string.Empty;
}

/// <summary>The latest metrics of all peers, so that allocations need no requests. Readers get a metric until it expires by this peer's clock.</summary>
public sealed class MetricCache(TimeProvider clock)
{
    /// <summary>Maximum number of metrics, and of pings: any peer may publish any name. Beyond it, only existing ones are updated.</summary>
    private const int MaxMetrics = 65_536;

    /// <summary>Smaller corrections of the clock are ordinary, and delay the expiry of a metric only by as much.</summary>
    private static readonly TimeSpan MinClockStep = TimeSpan.FromMinutes(1);

    private readonly Lock _lock = new();
    private readonly Dictionary<(string Name, PeerId Peer), Metric> _latest = [];
    private readonly Dictionary<PeerId, PingValue> _pings = [];
    private readonly Dictionary<PeerId, long> _daemonsAnswered = [];
    private readonly Dictionary<PeerId, DateTimeOffset> _lastSeen = [];
    private readonly Dictionary<PeerId, string> _machines = [];
    private readonly TagMemory _tags = new(clock);
    private readonly DateTimeOffset _startedAt = clock.GetUtcNow();
    private Dictionary<PeerId, RememberedPeer> _remembered = [];
    private (DateTimeOffset Time, long Timestamp) _storedAt = (clock.GetUtcNow(), clock.GetTimestamp());
    private long _version;

    /// <summary>Grows with every change.</summary>
    public long Version => Interlocked.Read(ref _version);

    /// <summary>
    /// Replaces the metrics by all valid ones of the monitor (the first message of a watch). Unexpired ones that it lacks are kept: a restarted monitor has none
    /// at first, and this peer would reject pins for lack of others.
    /// </summary>
    public void Reset(IEnumerable<Metric> metrics)
    {
        lock (_lock)
        {
            RemoveExpired();
            foreach (var metric in metrics)
                Store(metric);
            _version++;
        }
    }

    /// <summary>Applies new and expired metrics.</summary>
    public void Update(IEnumerable<Metric> metrics, IEnumerable<Metric> expired)
    {
        lock (_lock)
        {
            foreach (var metric in metrics)
                Store(metric);
            foreach (var metric in expired)
            {
                var key = (metric.Name, metric.Peer);
                if (_latest.TryGetValue(key, out var known) && known.Expire <= metric.Expire)
                    _latest.Remove(key);
            }

            _version++;
        }
    }

    /// <summary>The valid metrics of a name, one a peer.</summary>
    public IReadOnlyList<Metric> Latest(string name)
    {
        var now = GoTime.Now(clock);
        lock (_lock)
        {
            var found = new List<Metric>();
            foreach (var (key, metric) in _latest)
            {
                if (key.Name == name && !metric.IsDiscarded(now))
                    found.Add(metric);
            }

            return found;
        }
    }

    /// <summary>Returns the valid metrics of other peers.</summary>
    public IReadOnlyList<Metric> LatestOfOthers(PeerId self)
    {
        var now = GoTime.Now(clock);
        lock (_lock)
            return [.. _latest.Values.Where(metric => metric.Peer != self && !metric.IsDiscarded(now))];
    }

    /// <summary>Adds a metric unless there is a valid one of the same name and peer; returns whether it was added.</summary>
    public bool TryAdd(Metric metric)
    {
        ArgumentNullException.ThrowIfNull(metric);
        lock (_lock)
        {
            if (_latest.TryGetValue((metric.Name, metric.Peer), out var known) && !known.IsDiscarded(GoTime.Now(clock)))
                return false;
            Store(metric);
            _version++;
            return true;
        }
    }

    /// <summary>Returns the time at which the last ping of each peer arrived.</summary>
    public Dictionary<PeerId, DateTimeOffset> GetLastSeen()
    {
        lock (_lock)
            return new(_lastSeen);
    }

    /// <summary>Takes what the previous run knew. It applies to each peer until its first ping.</summary>
    public void Restore(IReadOnlyDictionary<PeerId, RememberedPeer> peers)
    {
        lock (_lock)
            _remembered = new(peers);
    }

    /// <summary>Returns the last ping of a peer, also if it has expired. Of a ping from before the start, only the name is known.</summary>
    public PingValue PingOf(PeerId peer)
    {
        lock (_lock)
        {
            if (_pings.TryGetValue(peer, out var ping))
                return ping;
            return _remembered.TryGetValue(peer, out var earlier) ? PingValue.Unknown with { PeerName = earlier.Name } : PingValue.Unknown;
        }
    }

    /// <summary>Returns a value that is equal for the peers on one machine; null if a peer has not told, as older ones do not.</summary>
    public string? GetMachine(PeerId peer)
    {
        lock (_lock)
            return _machines.GetValueOrDefault(peer);
    }

    /// <summary>Notes the machine that a peer has announced, or that it has announced none.</summary>
    public void SetMachine(PeerId peer, string? machine)
    {
        lock (_lock)
        {
            if (machine is null)
                _machines.Remove(peer);
            else if (_machines.Count < MaxMetrics || _machines.ContainsKey(peer))
                _machines[peer] = machine;
        }
    }

    /// <summary>Returns the IDs of the IPFS daemons that serve other peers, apart from the one that a peer uses itself.</summary>
    public string[] ListOtherDaemons(PeerId peer) =>
    [
        .. Latest("ping").Select(static ping => ping.Peer).Where(IsServing).Select(each => PingOf(each).IpfsId)
            .Except([PingOf(peer).IpfsId, string.Empty]),
    ];

    /// <summary>Returns a tag as a peer states it. An untrusted peer can state anything.</summary>
    public PeerTag FindTag(PeerId peer, string name)
    {
        lock (_lock)
            return _tags.Find(peer, name);
    }

    /// <summary>Returns the last known tags of a peer, as it states them.</summary>
    public Dictionary<string, string> ListTags(PeerId peer)
    {
        lock (_lock)
            return _tags.List(peer);
    }

    /// <summary>Returns whether a peer has a valid metric of a name.</summary>
    public bool Has(PeerId peer, string name)
    {
        lock (_lock)
            return _latest.TryGetValue((name, peer), out var metric) && !metric.IsDiscarded(GoTime.Now(clock));
    }

    /// <summary>Returns the valid metric of a peer and a name; null if there is none.</summary>
    public Metric? Find(PeerId peer, string name)
    {
        lock (_lock)
            return _latest.TryGetValue((name, peer), out var metric) && !metric.IsDiscarded(GoTime.Now(clock)) ? metric : null;
    }

    /// <summary>Returns whether a peer says that it holds only a share of the pins that are on all peers.</summary>
    public bool IsVolunteer(PeerId peer) => Volunteers.ParseBudget(FindTag(peer, Volunteers.Tag).Value) is not null;

    /// <summary>Returns the lookup for placement rules, in which an untrusted peer has no tags.</summary>
    public TagLookup GetTrustedTags(Func<PeerId, bool> isTrusted) =>
        (peer, name) => isTrusted(peer) ? FindTag(peer, name) : PeerTag.Lacking;

    /// <summary>Returns the name of a peer for a message, or its ID if it has none.</summary>
    public string GetDisplayName(PeerId peer) => PingOf(peer).PeerName is { Length: > 0 } name ? $"\"{name}\"" : peer.ToString();

    /// <summary>Returns the time since which no ping of a peer has arrived; null while its last one is valid.</summary>
    public DateTimeOffset? GetSilentSince(PeerId peer)
    {
        lock (_lock)
        {
            if (_latest.TryGetValue(("ping", peer), out var ping) && !ping.IsDiscarded(GoTime.Now(clock)))
                return null;
            return _lastSeen.TryGetValue(peer, out var seen) ? seen : _remembered.GetValueOrDefault(peer)?.SilentSince ?? _startedAt;
        }
    }

    /// <summary>
    /// Whether a peer's IPFS daemon has stopped answering: the peer publishes the size of its repository only while the daemon tells it. Of a peer that never
    /// published it nothing is known. A full peer publishes no size either, but says in its ping that it is full.
    /// </summary>
    public bool IsDaemonSilent(PeerId peer)
    {
        lock (_lock)
        {
            return _daemonsAnswered.TryGetValue(peer, out var expire) && expire < GoTime.Now(clock).UnixNanoseconds
                && !_pings.GetValueOrDefault(peer, PingValue.Unknown).IsFull;
        }
    }

    /// <summary>Whether a peer can serve its copies: its ping is valid and reports no absent IPFS daemon. It may be full.</summary>
    public bool IsServing(PeerId peer)
    {
        lock (_lock)
        {
            return _latest.TryGetValue(("ping", peer), out var ping) && !ping.IsDiscarded(GoTime.Now(clock))
                && _pings.GetValueOrDefault(peer, PingValue.Unknown) is { HasNoDaemon: false, IsDaemonDown: false };
        }
    }

    /// <summary>If the clock was set back, moves the expiries with it. A peer that has just died would otherwise seem alive.</summary>
    private void FollowClock()
    {
        var expected = _storedAt.Time + clock.GetElapsedTime(_storedAt.Timestamp);
        _storedAt = (clock.GetUtcNow(), clock.GetTimestamp());
        var step = expected - _storedAt.Time;
        if (step < MinClockStep)
            return;
        foreach (var (key, metric) in _latest.ToArray())
            _latest[key] = metric with { Expire = metric.Expire - (step.Ticks * TimeSpan.NanosecondsPerTick) };
    }

    private void Store(Metric metric)
    {
        FollowClock();
        _tags.Observe(metric);
        if (metric is { Valid: true, Name: "freespace" or "reposize" } && (_daemonsAnswered.Count < MaxMetrics || _daemonsAnswered.ContainsKey(metric.Peer)))
            _daemonsAnswered[metric.Peer] = metric.Expire;
        var key = (metric.Name, metric.Peer);
        if (_latest.Count >= MaxMetrics && !_latest.ContainsKey(key))
            RemoveExpired();
        if (_latest.Count >= MaxMetrics && !_latest.ContainsKey(key))
            return;
        _latest[key] = metric;
        if (metric.Name == "ping" && (_pings.Count < MaxMetrics || _pings.ContainsKey(metric.Peer)))
            (_pings[metric.Peer], _lastSeen[metric.Peer]) = (PingValue.Parse(metric.Value), clock.GetUtcNow());
    }

    private void RemoveExpired()
    {
        var now = GoTime.Now(clock);
        foreach (var (key, metric) in _latest)
        {
            // Removing while enumerating is permitted.
            if (metric.IsDiscarded(now))
                _latest.Remove(key);
        }
    }
}
