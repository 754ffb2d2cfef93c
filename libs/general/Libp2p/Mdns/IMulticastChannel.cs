using System.Net;

namespace Libp2p.Mdns;

/// <summary>Sends to and receives from a multicast group.</summary>
public interface IMulticastChannel : IAsyncDisposable
{
    /// <summary>Sends a packet to the whole group, or to one address.</summary>
    ValueTask SendAsync(ReadOnlyMemory<byte> packet, IPEndPoint? to, CancellationToken cancellationToken);

    /// <summary>Whether an address of this host leads there for peers of this channel: not one of another interface.</summary>
    bool Leads(IPAddress address) => true;

    /// <summary>Receives the next packet.</summary>
    /// <returns>Its length and its sender.</returns>
    ValueTask<(int Length, IPEndPoint From)> ReceiveAsync(Memory<byte> buffer, CancellationToken cancellationToken);
}
