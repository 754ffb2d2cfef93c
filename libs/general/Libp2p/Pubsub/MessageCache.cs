namespace Libp2p.Pubsub;

/// <summary>Messages of the last heartbeats, for IWANT and IHAVE.</summary>
internal sealed class MessageCache(int length, int gossip)
{
    private readonly Dictionary<MessageId, Entry> _messages = [];
    private readonly LinkedList<List<(MessageId Id, string Topic)>> _windows = new([[]]);

    public void Add(MessageId id, PubsubMessage message)
    {
        if (!_messages.TryAdd(id, new Entry(message))) return;
        _windows.First!.Value.Add((id, message.Topic));
    }

    /// <summary>Returns a message for IWANT and the number of requests of the peer for it, including this one; null if it is unknown.</summary>
    public (PubsubMessage Message, int Asked)? TryGetForIWant(MessageId id, PeerId peer)
    {
        if (!_messages.TryGetValue(id, out var entry)) return null;
        var asked = entry.Asked.GetValueOrDefault(peer) + 1;
        entry.Asked[peer] = asked;
        return (entry.Message, asked);
    }

    /// <summary>Returns the messages of a topic from the windows that are gossiped about.</summary>
    public List<(MessageId Id, PubsubMessage Message)> GetGossiped(string topic) => GetRecent(topic, gossip);

    /// <summary>Returns the messages of a topic from the last few windows.</summary>
    public List<(MessageId Id, PubsubMessage Message)> GetRecent(string topic, int windows) =>
    [
        .. _windows.Take(windows).SelectMany(window => window).Where(entry => entry.Topic == topic)
            .Select(entry => (entry.Id, _messages[entry.Id].Message)),
    ];

    /// <summary>A heartbeat has passed.</summary>
    public void Shift()
    {
        if (_windows.Count == length)
        {
            foreach (var (id, _) in _windows.Last!.Value) _messages.Remove(id);
            _windows.RemoveLast();
        }
        _windows.AddFirst(new List<(MessageId, string)>());
    }

    private sealed record Entry(PubsubMessage Message)
    {
        public Dictionary<PeerId, int> Asked { get; } = [];
    }
}
