using System.Diagnostics.Metrics;

namespace Libp2p.Pubsub;

/// <summary>Instruments of gossip, in the meter <c>Libp2p</c>.</summary>
internal sealed class GossipsubMetrics : IDisposable
{
    private readonly Meter _meter = new("Libp2p");
    private readonly Counter<long> _messages;
    private readonly Counter<long> _dropped;

    public GossipsubMetrics()
    {
        _messages = _meter.CreateCounter<long>("libp2p.pubsub.messages", "{message}", "Messages by result: published, delivered, duplicate, refused.");
        _dropped = _meter.CreateCounter<long>("libp2p.pubsub.dropped_frames", "{frame}", "Frames that did not fit the queue of a peer.");
    }

    public void Counted(string result, int count = 1) => _messages.Add(count, new KeyValuePair<string, object?>("result", result));

    public void FrameDropped() => _dropped.Add(1);

    public void Dispose() => _meter.Dispose();
}
