namespace Libp2p.Pubsub;

/// <content>What happens at every heartbeat.</content>
public sealed partial class GossipsubCore
{
    /// <summary>Repairs the meshes, gossips about recent messages, and removes expired state.</summary>
    public void Heartbeat(DateTimeOffset now, GossipsubOutput output)
    {
        _backoffs.Expire(now);
        _seen.Expire(now);
        foreach (var peer in _peers.Values) Refresh(peer);
        foreach (var (topic, members) in _mesh)
        {
            MaintainMesh(topic, members, now, output);
            Gossip(topic, members.Contains, output);
            if (IsPatient(topic)) OfferToSuccessor(topic, output);
            else OfferToRecipients(topic, output);
        }
        MaintainFanouts(now, output);
        _history.Shift();
    }

    private static void Refresh(GossipsubPeer peer)
    {
        peer.IHaves = peer.AskedFor = peer.IDontWants = 0;
        peer.Heartbeats++;
        foreach (var (id, heartbeats) in peer.DontWantMessages.ToArray())
        {
            if (heartbeats <= 1) peer.DontWantMessages.Remove(id);
            else peer.DontWantMessages[id] = heartbeats - 1;
        }
    }

    private void MaintainMesh(string topic, TopicMesh members, DateTimeOffset now, GossipsubOutput output)
    {
        foreach (var gone in members.Where(peer => !_peers.ContainsKey(peer)).ToArray()) members.Remove(gone);
        if (members.Count < _options.DegreeLow)
            foreach (var peer in Choose(GraftCandidates(topic, now), _options.Degree - members.Count)) GraftTo(topic, peer, output);
        else if (members.Count >= _options.DegreeHigh)
            PruneSurplus(topic, members, now, output);
        if (members.Count < _options.DegreeLow) return;
        var outbound = members.Count(peer => _peers[peer].Outbound);
        foreach (var peer in Choose(GraftCandidates(topic, now).Where(peer => _peers[peer].Outbound), _options.DegreeOutbound - outbound))
            GraftTo(topic, peer, output);
    }

    /// <summary>Reduces a mesh to D random members, of which the required number is outbound.</summary>
    private void PruneSurplus(string topic, TopicMesh members, DateTimeOffset now, GossipsubOutput output)
    {
        var shuffled = Choose(members, members.Count);
        var dialled = shuffled.Where(peer => _peers[peer].Outbound).Take(_options.DegreeOutbound).ToHashSet();
        var kept = dialled.Concat(shuffled.Where(peer => !dialled.Contains(peer))).Take(_options.Degree).ToHashSet();
        foreach (var peer in shuffled)
            if (!kept.Contains(peer)) PruneFrom(topic, peer, now, _options.PruneBackoff, _options.PeerExchange, output);
    }

    private void MaintainFanouts(DateTimeOffset now, GossipsubOutput output)
    {
        foreach (var (topic, fanout) in _fanouts)
        {
            if (fanout.LastPublished + _options.FanoutTtl < now)
            {
                _fanouts.Remove(topic);
                continue;
            }
            fanout.Peers.RemoveWhere(peer => !_peers.TryGetValue(peer, out var known) || !known.Topics.Contains(topic));
            if (fanout.Peers.Count < _options.Degree)
                fanout.Peers.UnionWith(Choose(MeshPeersOf(topic).Where(peer => !fanout.Peers.Contains(peer)), _options.Degree - fanout.Peers.Count));
            Gossip(topic, fanout.Peers.Contains, output);
        }
    }

    /// <summary>Offers the last messages of a topic to some of the peers that do not get them anyway.</summary>
    private void Gossip(string topic, Func<PeerId, bool> receives, GossipsubOutput output)
    {
        var recent = _history.GetGossiped(topic);
        if (recent.Count == 0) return;
        var others = MeshPeersOf(topic).Where(peer => !receives(peer)).ToArray();
        foreach (var peer in Choose(others, Math.Max(_options.DegreeLazy, (int)(_options.GossipFactor * others.Length))))
            Offer(peer, topic, recent.Where(entry => !HasReachedDirectly(entry.Message, peer)), output);
    }

    private void Offer(PeerId peer, string topic, IEnumerable<(MessageId Id, PubsubMessage Message)> messages, GossipsubOutput output)
    {
        var offered = messages.Select(static entry => entry.Id).ToArray();
        if (offered.Length == 0) return;
        _random.Shuffle(offered);
        output.To(peer).IHave.Add(new IHave(topic, offered.Length <= _options.MaxIHaveLength ? offered : offered[.._options.MaxIHaveLength]));
    }
}
