using System.Threading.Channels;

namespace Libp2p.Pubsub;

/// <summary>The messages of one topic, own ones included, until disposed.</summary>
public sealed class PubsubSubscription : IDisposable
{
    private readonly Channel<PubsubMessage> _channel;
    private readonly Action<PubsubSubscription> _ended;

    internal PubsubSubscription(string topic, int capacity, Action lagging, Action<PubsubSubscription> ended)
    {
        Topic = topic;
        _ended = ended;
        // Drop the oldest for slow subscribers: a slow one must not delay the others, and IPFS Cluster repeats its messages.
        _channel = Channel.CreateBounded<PubsubMessage>(new BoundedChannelOptions(capacity) { FullMode = BoundedChannelFullMode.DropOldest }, _ => lagging());
    }

    /// <summary>The topic.</summary>
    public string Topic { get; }

    /// <summary>Messages in the order of their arrival.</summary>
    public ChannelReader<PubsubMessage> Messages => _channel.Reader;

    internal void Deliver(PubsubMessage message) => _channel.Writer.TryWrite(message);

    /// <summary>Ends the subscription; the reader completes.</summary>
    public void Dispose()
    {
        _channel.Writer.TryComplete();
        _ended(this);
    }
}
