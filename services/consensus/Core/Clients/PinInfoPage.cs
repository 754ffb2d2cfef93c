using Google.Protobuf;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.Clients;

/// <summary>A page of a tracker's listing in wire form (<c>TrackerStatusAllResponse</c>, items without the peer). It can be forwarded without decoding.</summary>
/// <param name="Message">The message.</param>
public readonly record struct PinInfoPage(ReadOnlyMemory<byte> Message)
{
    /// <summary>A page made here.</summary>
    public static PinInfoPage From(V1.TrackerStatusAllResponse message) => new(message.ToByteArray());

    /// <summary>The page as a message.</summary>
    public V1.TrackerStatusAllResponse Decode() => V1.TrackerStatusAllResponse.Parser.ParseFrom(Message.Span);
}
