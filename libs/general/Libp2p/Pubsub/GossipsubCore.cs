namespace Libp2p.Pubsub;

/// <summary>
/// State machine of gossipsub v1.1 (with IDONTWANT of v1.2): peers, meshes, gossip. Does no I/O; not thread-safe. The caller validates
/// messages between <see cref="Wants"/> and <see cref="Deliver"/>, so that signatures are verified outside of its lock. Peer scoring is
/// not implemented: IPFS Cluster does not use it.
/// </summary>
public sealed partial class GossipsubCore
{
    private readonly GossipsubOptions _options;
    private readonly PeerId _self;
    private readonly Random _random;
    private readonly Dictionary<PeerId, GossipsubPeer> _peers = [];
    private readonly Dictionary<PeerId, HashSet<string>> _early = []; // topics of peers to which no stream of ours is open
    private readonly Dictionary<string, TopicMesh> _mesh = [];
    private readonly Dictionary<string, Fanout> _fanouts = [];
    private readonly PruneBackoffs _backoffs = new();
    private readonly SeenCache _seen;
    private readonly MessageCache _history;

    /// <param name="self">This peer's id; messages of other peers with this author are rejected.</param>
    /// <param name="options">Parameters.</param>
    /// <param name="random">Selects peers.</param>
    public GossipsubCore(PeerId self, GossipsubOptions options, Random random)
    {
        ArgumentNullException.ThrowIfNull(options);
        _self = self;
        _options = options;
        _random = random;
        _seen = new SeenCache(options.SeenTtl, options.SeenLimit);
        _history = new MessageCache(options.HistoryLength, options.HistoryGossip);
    }

    /// <summary>Gives the signed peer record of a peer, to be named in a PRUNE; empty when none is known.</summary>
    public Func<PeerId, ReadOnlyMemory<byte>> SignedPeerRecordOf { get; init; } = static _ => default;

    /// <summary>Called when a peer enters (true) or leaves (false) the mesh of a topic.</summary>
    public Action<string, PeerId, bool> MeshChanged { get; init; } = static (_, _, _) => { };

    /// <summary>Topics that we subscribe to.</summary>
    public IReadOnlyCollection<string> Topics => _mesh.Keys;

    /// <summary>Peers in the mesh of a topic.</summary>
    public IReadOnlyCollection<PeerId> MeshOf(string topic) => _mesh.TryGetValue(topic, out var members) ? members : [];

    /// <summary>Peers that subscribe to a topic.</summary>
    public IEnumerable<PeerId> PeersOf(string topic) => _peers.Values.Where(peer => peer.Topics.Contains(topic)).Select(peer => peer.Id);

    /// <summary>A pubsub stream to a peer is open.</summary>
    public void AddPeer(PeerId peer, string protocol, bool outbound, DateTimeOffset now, GossipsubOutput output)
    {
        RemovePeer(peer);
        var known = new GossipsubPeer(peer, PubsubProtocols.FeaturesOf(protocol), outbound);
        _peers[peer] = known;
        foreach (var topic in _mesh.Keys) output.To(peer).Subscriptions.Add(new SubscriptionChange(topic, true));
        if (!_early.Remove(peer, out var topics)) return;
        foreach (var topic in topics.Order(StringComparer.Ordinal)) HandleSubscription(known, new SubscriptionChange(topic, true), now, output);
    }

    /// <summary>
    /// Repeats all subscriptions and GRAFTs to a peer. go-libp2p-pubsub forgets them when its own stream ends, and does not ask for them when
    /// it opens the next one.
    /// </summary>
    public void Repeat(PeerId peer, GossipsubOutput output)
    {
        ArgumentNullException.ThrowIfNull(output);
        if (!_peers.ContainsKey(peer)) return;
        foreach (var (topic, members) in _mesh)
        {
            output.To(peer).Subscriptions.Add(new SubscriptionChange(topic, true));
            if (members.Contains(peer)) output.To(peer).Graft.Add(topic);
        }
    }

    /// <summary>Handles the end of the outbound stream to a peer. Its subscriptions are kept, because peers send them once per connection.</summary>
    public void RemovePeer(PeerId peer)
    {
        if (_peers.Remove(peer, out var known) && known.Topics.Count > 0) _early[peer] = known.Topics;
        foreach (var members in _mesh.Values) members.Remove(peer);
        foreach (var fanout in _fanouts.Values) fanout.Peers.Remove(peer);
    }

    /// <summary>Handles the end of the last connection to a peer.</summary>
    public void ForgetPeer(PeerId peer)
    {
        RemovePeer(peer);
        _early.Remove(peer);
        _backoffs.RemovePeer(peer);
    }

    /// <summary>Joins a topic: announces the subscription, and grafts peers without waiting for the next heartbeat.</summary>
    public void Subscribe(string topic, DateTimeOffset now, GossipsubOutput output)
    {
        if (_mesh.ContainsKey(topic)) return;
        var members = new TopicMesh(topic, MeshChanged);
        _mesh.Add(topic, members);
        foreach (var peer in _peers.Keys) output.To(peer).Subscriptions.Add(new SubscriptionChange(topic, true));
        foreach (var peer in PeersOf(topic)) output.Joined.Add((topic, peer));
        if (_fanouts.Remove(topic, out var fanout))
            foreach (var peer in fanout.Peers.Where(peer => !_backoffs.IsActive(topic, peer, now)).Take(_options.Degree)) GraftTo(topic, peer, output);
        foreach (var peer in Choose(GraftCandidates(topic, now), _options.Degree - members.Count)) GraftTo(topic, peer, output);
    }

    /// <summary>Leaves a topic.</summary>
    public void Unsubscribe(string topic, DateTimeOffset now, GossipsubOutput output)
    {
        if (!_mesh.Remove(topic, out var members)) return;
        foreach (var peer in _peers.Keys) output.To(peer).Subscriptions.Add(new SubscriptionChange(topic, false));
        foreach (var peer in members) PruneFrom(topic, peer, now, _options.UnsubscribeBackoff, exchange: _options.PeerExchange, output);
        members.Clear();
    }

    /// <summary>Publishes an own message.</summary>
    /// <returns>How many peers it was sent to.</returns>
    public int Publish(PubsubMessage message, DateTimeOffset now, GossipsubOutput output)
    {
        ArgumentNullException.ThrowIfNull(message);
        var id = _options.MessageIdOf(message);
        if (!_seen.Add(id, now)) return 0;
        if (_mesh.ContainsKey(message.Topic)) output.Deliveries.Add(message);
        return Route(message, id, _self, now, output);
    }

    /// <summary>Whether a received message is new, on a topic of ours, and not one that pretends to be our own.</summary>
    public bool Wants(PubsubMessage message)
    {
        ArgumentNullException.ThrowIfNull(message);
        return _mesh.ContainsKey(message.Topic) && !message.From.Span.SequenceEqual(_self.Bytes) && !_seen.Contains(_options.MessageIdOf(message));
    }

    /// <summary>Delivers and relays a validated message, unless it arrived from another peer meanwhile.</summary>
    public void Deliver(PubsubMessage message, PeerId from, DateTimeOffset now, GossipsubOutput output)
    {
        var id = _options.MessageIdOf(message);
        if (!_mesh.ContainsKey(message.Topic) || !_seen.Add(id, now)) return;
        output.Deliveries.Add(message);
        Route(message, id, from, now, output);
    }

    /// <summary>A received message, genuine but refused by the topic's validator: neither delivered nor relayed, now or later.</summary>
    public void Refuse(PubsubMessage message, DateTimeOffset now) => _seen.Add(_options.MessageIdOf(message), now);

    private int Route(PubsubMessage message, MessageId id, PeerId from, DateTimeOffset now, GossipsubOutput output)
    {
        var targets = from == _self ? FindDirectTargets(message) : null;
        if (targets is not null) message.Recipients = Recipients.FromPeers(targets);
        else if (_options.MaxDirectPeers == 0) message.Recipients = null;

        targets ??= Targets(message.Topic, from == _self, now);
        if (from != _self && message.Recipients is { } recipients) SpareRecipients(targets, message, recipients);
        _history.Add(id, message);
        var sent = 0;
        foreach (var target in targets)
        {
            if (target == from || message.From.Span.SequenceEqual(target.Bytes)) continue;
            if (!_peers.TryGetValue(target, out var peer) || peer.DontWantMessages.ContainsKey(id)) continue;
            // A peer that the author has not reached gets no list. Its neighbours may not be listed either.
            if (message.Recipients?.Contains(target) == true) output.SendWithRecipients(target, message);
            else output.Send(target, message);
            sent++;
        }
        return sent;
    }

    private HashSet<PeerId> Targets(string topic, bool own, DateTimeOffset now)
    {
        var subscribers = _peers.Values.Where(peer => peer.Topics.Contains(topic));
        if (own && _options.FloodPublish) return [.. subscribers.Select(peer => peer.Id)];
        HashSet<PeerId> targets = [.. subscribers.Where(peer => peer.Features == PubsubFeatures.None).Select(peer => peer.Id)];
        if (_mesh.TryGetValue(topic, out var members))
        {
            targets.UnionWith(members);
        }
        else
        {
            if (!_fanouts.TryGetValue(topic, out var fanout)) _fanouts.Add(topic, fanout = new Fanout());
            if (fanout.Peers.Count == 0) fanout.Peers.UnionWith(Choose(MeshPeersOf(topic), _options.Degree));
            fanout.LastPublished = now;
            targets.UnionWith(fanout.Peers);
        }
        return targets;
    }

    private IEnumerable<PeerId> MeshPeersOf(string topic) =>
        _peers.Values.Where(peer => peer.Features.HasFlag(PubsubFeatures.Mesh) && peer.Topics.Contains(topic)).Select(peer => peer.Id);

    private IEnumerable<PeerId> GraftCandidates(string topic, DateTimeOffset now) =>
        MeshPeersOf(topic).Where(peer => !_mesh[topic].Contains(peer) && !_backoffs.IsActive(topic, peer, now));

    private void GraftTo(string topic, PeerId peer, GossipsubOutput output)
    {
        if (!_mesh[topic].Add(peer)) return;
        output.To(peer).Graft.Add(topic);
    }

    /// <summary>Removes a peer from a mesh and sends it a PRUNE in the form that its protocol version supports.</summary>
    private void PruneFrom(string topic, PeerId peer, DateTimeOffset now, TimeSpan backoff, bool exchange, GossipsubOutput output)
    {
        if (_mesh.TryGetValue(topic, out var members)) members.Remove(peer);
        _backoffs.Add(topic, peer, now, backoff);
        if (!_peers.TryGetValue(peer, out var known) || !known.Features.HasFlag(PubsubFeatures.Mesh)) return;
        var details = known.Features.HasFlag(PubsubFeatures.PruneDetails);
        var named = details && exchange
            ? Choose(MeshPeersOf(topic).Where(other => other != peer), _options.PrunePeers)
                .Select(other => new ExchangedPeer(other.ToBytes(), SignedPeerRecordOf(other))).ToArray()
            : [];
        output.To(peer).Prune.Add(new Prune(topic, named, details ? (ulong)backoff.TotalSeconds : 0));
    }

    private PeerId[] Choose(IEnumerable<PeerId> candidates, int count)
    {
        if (count <= 0) return [];
        // Sorted first: the order of a dictionary must not leak into what a seed reproduces.
        var all = candidates.Order().ToArray();
        _random.Shuffle(all);
        return all.Length <= count ? all : all[..count];
    }

    private sealed class Fanout
    {
        public HashSet<PeerId> Peers { get; } = [];

        public DateTimeOffset LastPublished { get; set; }
    }
}
