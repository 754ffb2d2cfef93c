namespace Libp2p.Pubsub;

/// <content>
/// Direct publishing, for networks in which most peers are connected to each other. There a mesh delivers every message once for each of
/// its members. Instead, the author sends it to all subscribers and lists them, and a receiver relays it only to those that are not listed.
/// A link can fail unnoticed, so each receiver also relays it to the next peer in the order of the IDs, and offers it to a few others.
/// That doubles the traffic, so a message of a patient topic is only offered to that next peer. If it was missing there, that peer relays
/// it to its whole mesh.
/// </content>
public sealed partial class GossipsubCore
{
    /// <summary>With fewer subscribers, each peer relays a message once in any case.</summary>
    private const int MinDirectPeers = 3;

    /// <summary>A larger message goes through the mesh, which spreads the cost of sending it.</summary>
    private const int MaxDirectBytes = 16 << 10;

    /// <summary>The number of peers per heartbeat that are offered the messages which they should have received directly.</summary>
    private const int CheckedPeers = 2;

    private static bool HasReachedDirectly(PubsubMessage message, PeerId peer) =>
        message.Recipients is { } recipients && (recipients.Contains(peer) || message.From.Span.SequenceEqual(peer.Bytes));

    private bool IsPatient(string topic) => _options.PatientTopics.Contains(topic);

    /// <summary>A peer that has just restarted has forgotten what it received, and would get old messages after newer ones.</summary>
    private bool IsEstablished(PeerId peer) => _peers[peer].Heartbeats > _options.HistoryGossip;

    /// <summary>Returns all subscribers if an own message is to be sent to them directly, and otherwise null.</summary>
    private HashSet<PeerId>? FindDirectTargets(PubsubMessage message)
    {
        if (_options.MaxDirectPeers == 0 || message.Encoded.Length > MaxDirectBytes || !_mesh.ContainsKey(message.Topic))
            return null;
        var subscribers = PeersOf(message.Topic).ToHashSet();
        var minimum = IsPatient(message.Topic) ? 1 : MinDirectPeers;
        return subscribers.Count >= minimum && subscribers.Count <= _options.MaxDirectPeers ? subscribers : null;
    }

    /// <summary>Takes the listed recipients of a message out of the targets of its relay, and adds the next peer in the ring.</summary>
    private void SpareRecipients(HashSet<PeerId> targets, PubsubMessage message, Recipients recipients)
    {
        targets.RemoveWhere(recipients.Contains);
        if (!IsPatient(message.Topic) && FindSuccessor(message) is { } successor)
            targets.Add(successor);
    }

    /// <summary>Returns the subscriber with the next higher ID, or else that with the lowest. The author is skipped.</summary>
    private PeerId? FindSuccessor(PubsubMessage message)
    {
        PeerId? next = null, lowest = null;
        foreach (var peer in PeersOf(message.Topic))
        {
            if (message.From.Span.SequenceEqual(peer.Bytes))
                continue;
            if (lowest is null || peer.CompareTo(lowest.Value) < 0)
                lowest = peer;
            if (peer.CompareTo(_self) > 0 && (next is null || peer.CompareTo(next.Value) < 0))
                next = peer;
        }

        return next ?? lowest;
    }

    /// <summary>Offers the next peer in the ring each direct message of others that has arrived since the last heartbeat.</summary>
    private void OfferToSuccessor(string topic, GossipsubOutput output)
    {
        var direct = _history.GetRecent(topic, windows: 1)
            .Where(entry => entry.Message.Recipients is not null && !entry.Message.From.Span.SequenceEqual(_self.Bytes));
        foreach (var messages in direct.GroupBy(entry => FindSuccessor(entry.Message)))
        {
            if (messages.Key is { } peer && IsEstablished(peer))
                Offer(peer, topic, messages.Where(entry => entry.Message.Recipients!.Contains(peer)), output);
        }
    }

    /// <summary>Offers a few peers the recent messages that list them as recipients.</summary>
    private void OfferToRecipients(string topic, GossipsubOutput output)
    {
        var direct = _history.GetGossiped(topic).FindAll(static entry => entry.Message.Recipients is not null);
        if (direct.Count == 0)
            return;

        foreach (var peer in Choose(MeshPeersOf(topic).Where(IsEstablished), CheckedPeers))
            Offer(peer, topic, direct.Where(entry => entry.Message.Recipients!.Contains(peer)), output);
    }
}
