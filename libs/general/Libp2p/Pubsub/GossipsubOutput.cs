namespace Libp2p.Pubsub;

/// <summary>Actions that the core requests after an input.</summary>
public sealed class GossipsubOutput
{
    private const int MaxSharedFrameBytes = 32 << 10;

    private readonly Dictionary<PeerId, PubsubRpc> _control = [];
    private Dictionary<PeerId, PubsubRpc>? _direct;

    /// <summary>Frames to send, in order.</summary>
    public List<(PeerId Peer, PubsubRpc Rpc)> Frames { get; } = [];

    /// <summary>Messages for the local subscribers.</summary>
    public List<PubsubMessage> Deliveries { get; } = [];

    /// <summary>Peers to connect to, named by others: id, and a signed peer record that may be empty and is not verified yet.</summary>
    public List<ExchangedPeer> Exchanged { get; } = [];

    /// <summary>Peers with which we now gossip on a topic of ours: both sides subscribe to it.</summary>
    public List<(string Topic, PeerId Peer)> Joined { get; } = [];

    /// <summary>Returns the frame for subscriptions and control messages to a peer.</summary>
    internal PubsubRpc To(PeerId peer)
    {
        if (_control.TryGetValue(peer, out var rpc)) return rpc;
        rpc = new PubsubRpc();
        _control.Add(peer, rpc);
        Frames.Add((peer, rpc));
        return rpc;
    }

    internal void Send(PeerId peer, PubsubMessage message)
    {
        var rpc = new PubsubRpc();
        rpc.Publish.Add(message);
        Frames.Add((peer, rpc));
    }

    /// <summary>Sends a message with the list of its recipients. Messages with the same list share a frame.</summary>
    internal void SendWithRecipients(PeerId peer, PubsubMessage message)
    {
        _direct ??= [];
        if (!_direct.TryGetValue(peer, out var rpc) || !message.Recipients!.HasSamePeers(rpc.Recipients)
            || rpc.Publish.Sum(static each => each.Encoded.Length) + message.Encoded.Length > MaxSharedFrameBytes)
        {
            Frames.Add((peer, _direct[peer] = rpc = new PubsubRpc { Recipients = message.Recipients }));
        }

        rpc.Publish.Add(message);
    }

    /// <summary>Sends messages in as few frames as their size permits, because each frame takes a place in the queue to the peer.</summary>
    internal void Send(PeerId peer, IEnumerable<PubsubMessage> messages, int maxFrameSize)
    {
        // Tag and length of a message take up to this many bytes.
        const int overhead = 6;
        PubsubRpc? rpc = null;
        int size = 0;
        foreach (var message in messages)
        {
            int next = message.Encoded.Length + overhead;
            if (rpc is null || size + next > maxFrameSize)
            {
                Frames.Add((peer, rpc = new PubsubRpc()));
                size = 0;
            }
            rpc.Publish.Add(message);
            size += next;
        }
    }
}
