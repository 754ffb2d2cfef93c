namespace Libp2p.Pubsub;

/// <content>Frames of other peers.</content>
public sealed partial class GossipsubCore
{
    /// <summary>
    /// Handles subscriptions and control messages of a frame. Must be called before its messages are handled, because subscriptions in the
    /// same frame apply to them.
    /// </summary>
    public void Receive(PeerId from, PubsubRpc rpc, DateTimeOffset now, GossipsubOutput output)
    {
        ArgumentNullException.ThrowIfNull(rpc);
        if (!_peers.TryGetValue(from, out var peer))
        {
            // Its stream to us was quicker than ours to it.
            NoteSubscriptions(from, rpc);
            return;
        }
        foreach (var change in rpc.Subscriptions) HandleSubscription(peer, change, now, output);
        foreach (var have in rpc.IHave) HandleIHave(peer, have, output);
        HandleIWant(peer, rpc.IWant, output);
        foreach (var topic in rpc.Graft) HandleGraft(peer, topic, now, output);
        foreach (var prune in rpc.Prune) HandlePrune(peer, prune, now, output);
        HandleIDontWant(peer, rpc.IDontWant);
        foreach (var message in rpc.Publish) AnnounceLarge(peer, message, output);
    }

    private void NoteSubscriptions(PeerId from, PubsubRpc rpc)
    {
        if (rpc.Subscriptions.Count == 0) return;
        if (!_early.TryGetValue(from, out var topics)) _early.Add(from, topics = []);
        foreach (var change in rpc.Subscriptions)
        {
            if (!change.Subscribe) topics.Remove(change.Topic);
            else if (topics.Count < _options.MaxTopicsPerPeer) topics.Add(change.Topic);
        }
    }

    private void HandleSubscription(GossipsubPeer peer, SubscriptionChange change, DateTimeOffset now, GossipsubOutput output)
    {
        if (!change.Subscribe)
        {
            peer.Topics.Remove(change.Topic);
            if (_mesh.TryGetValue(change.Topic, out var left)) left.Remove(peer.Id);
            return;
        }
        if (peer.Topics.Count >= _options.MaxTopicsPerPeer || !peer.Topics.Add(change.Topic)) return;
        if (_mesh.ContainsKey(change.Topic)) output.Joined.Add((change.Topic, peer.Id));
        // Graft the peer now if the mesh lacks members; the next heartbeat may be 10 s away.
        if (_mesh.TryGetValue(change.Topic, out var members) && members.Count < _options.DegreeLow
            && peer.Features.HasFlag(PubsubFeatures.Mesh) && !_backoffs.IsActive(change.Topic, peer.Id, now))
        {
            GraftTo(change.Topic, peer.Id, output);
        }
    }

    private void HandleIHave(GossipsubPeer peer, IHave have, GossipsubOutput output)
    {
        if (!_mesh.ContainsKey(have.Topic)) return;
        if (++peer.IHaves > _options.MaxIHaveMessages || peer.AskedFor >= _options.MaxIHaveLength) return;
        var unknown = have.Ids.Where(id => !_seen.Contains(id)).Distinct().ToArray();
        _random.Shuffle(unknown);
        var ask = Math.Min(unknown.Length, _options.MaxIHaveLength - peer.AskedFor);
        if (ask <= 0) return;
        peer.AskedFor += ask;
        output.To(peer.Id).IWant.AddRange(unknown.Take(ask));
    }

    private void HandleIWant(GossipsubPeer peer, List<MessageId> ids, GossipsubOutput output)
    {
        var wanted = new List<PubsubMessage>();
        foreach (var id in ids)
            if (!peer.DontWantMessages.ContainsKey(id) && _history.TryGetForIWant(id, peer.Id) is { } known && known.Asked <= _options.GossipRetransmission)
                wanted.Add(known.Message);
        output.Send(peer.Id, wanted, _options.MaxRpcSize);
    }

    private void HandleGraft(GossipsubPeer peer, string topic, DateTimeOffset now, GossipsubOutput output)
    {
        // Only subscribed topics: responses for others would amplify traffic. Only subscribers: go-libp2p-pubsub accepts any peer.
        if (!_mesh.TryGetValue(topic, out var members) || members.Contains(peer.Id)) return;
        if (!peer.Features.HasFlag(PubsubFeatures.Mesh) || !peer.Topics.Contains(topic)) return;
        if (_backoffs.IsActive(topic, peer.Id, now))
        {
            PruneFrom(topic, peer.Id, now, _options.PruneBackoff, exchange: false, output);
        }
        else if (members.Count >= _options.DegreeHigh && !peer.Outbound)
        {
            PruneFrom(topic, peer.Id, now, _options.PruneBackoff, exchange: _options.PeerExchange, output);
        }
        else
        {
            members.Add(peer.Id);
        }
    }

    private void HandlePrune(GossipsubPeer peer, Prune prune, DateTimeOffset now, GossipsubOutput output)
    {
        if (!_mesh.TryGetValue(prune.Topic, out var members)) return;
        members.Remove(peer.Id);
        // At most one hour: a peer must not exclude itself from the mesh permanently.
        var backoff = prune.BackoffSeconds == 0 ? _options.PruneBackoff : TimeSpan.FromSeconds(Math.Min(prune.BackoffSeconds, 3600));
        _backoffs.AddRequested(prune.Topic, peer.Id, now, backoff);
        output.Exchanged.AddRange(prune.Peers.Take(_options.PrunePeers));
    }

    private void HandleIDontWant(GossipsubPeer peer, List<MessageId> ids)
    {
        foreach (var id in ids)
        {
            if (++peer.IDontWants > _options.MaxIDontWantIds) return;
            peer.DontWantMessages[id] = _options.IDontWantTtl;
        }
    }

    /// <summary>Sends IDONTWANT for a large message to the mesh peers, before the message is validated.</summary>
    private void AnnounceLarge(GossipsubPeer from, PubsubMessage message, GossipsubOutput output)
    {
        if (message.Data.Length < _options.IDontWantThreshold || !Wants(message)) return;
        var id = _options.MessageIdOf(message);
        foreach (var member in _mesh[message.Topic])
            if (member != from.Id && _peers.TryGetValue(member, out var peer) && peer.Features.HasFlag(PubsubFeatures.IDontWant))
                output.To(member).IDontWant.Add(id);
    }
}
