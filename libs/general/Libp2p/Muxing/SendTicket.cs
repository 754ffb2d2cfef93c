using Libp2p.Transfers;

namespace Libp2p.Muxing;

/// <summary>The place of one stream in a <see cref="FairQueue"/>. The lock of the send queue guards it.</summary>
internal sealed class SendTicket
{
    public SendTicket(uint streamId)
    {
        StreamId = streamId;
        Node = new(this);
    }

    public uint StreamId { get; }

    public LinkedListNode<SendTicket> Node { get; }

    /// <summary>Set when the ticket has left the queue.</summary>
    public AsyncAutoResetEvent Done { get; } = new();

    public TrafficClass Class { get; set; }

    /// <summary>The bytes that still wait. They belong to the stream's writer, which waits for them to be taken.</summary>
    public ReadOnlyMemory<byte> Rest { get; set; }

    public bool IsQueued => Node.List is not null;
}
