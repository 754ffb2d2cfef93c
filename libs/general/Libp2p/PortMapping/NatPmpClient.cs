using System.Buffers.Binary;
using System.Net;
using System.Net.Sockets;

namespace Libp2p.PortMapping;

/// <summary>Asks a router for port mappings by NAT-PMP (RFC 6886).</summary>
internal sealed class NatPmpClient(IPAddress gateway, TimeProvider time) : IPortMappingClient
{
    private const int Port = 5351;
    private const byte ExternalAddress = 0;
    private const byte MapTcp = 2;
    private const byte Answer = 128;

    // The RFC goes on for a minute; a router that supports it answers at once.
    private const int Attempts = 4;
    private static readonly TimeSpan FirstTimeout = TimeSpan.FromMilliseconds(250);

    public string Name => "NAT-PMP";

    public async Task<PortMap?> MapAsync(int port, TimeSpan lifetime, CancellationToken cancellationToken)
    {
        if (await AskAsync([0, ExternalAddress], 12, cancellationToken) is not { } external) return null;
        if (await AskAsync(Request(port, lifetime), 16, cancellationToken) is not { } mapping) return null;
        int outer = BinaryPrimitives.ReadUInt16BigEndian(mapping.AsSpan(10));
        var granted = TimeSpan.FromSeconds(BinaryPrimitives.ReadUInt32BigEndian(mapping.AsSpan(12)));
        return new PortMap(new IPEndPoint(new IPAddress(external.AsSpan(8, 4)), outer), granted);
    }

    public async Task UnmapAsync(int port, CancellationToken cancellationToken) => await AskAsync(Request(port, TimeSpan.Zero), 16, cancellationToken);

    private static byte[] Request(int port, TimeSpan lifetime)
    {
        var request = new byte[12];
        request[1] = MapTcp;
        BinaryPrimitives.WriteUInt16BigEndian(request.AsSpan(4), (ushort)port);
        // The same port outside; a deletion names none.
        BinaryPrimitives.WriteUInt16BigEndian(request.AsSpan(6), (ushort)(lifetime > TimeSpan.Zero ? port : 0));
        BinaryPrimitives.WriteUInt32BigEndian(request.AsSpan(8), (uint)lifetime.TotalSeconds);
        return request;
    }

    /// <summary>Sends a request until it is answered; null without a successful answer.</summary>
    private async Task<byte[]?> AskAsync(byte[] request, int length, CancellationToken cancellationToken)
    {
        using var socket = new Socket(AddressFamily.InterNetwork, SocketType.Dgram, ProtocolType.Udp);
        var buffer = new byte[64];
        var timeout = FirstTimeout;
        try
        {
            // A connected socket receives from the gateway alone.
            await socket.ConnectAsync(new IPEndPoint(gateway, Port), cancellationToken);
            for (int i = 0; i < Attempts; i++, timeout *= 2)
            {
                await socket.SendAsync(request, SocketFlags.None, cancellationToken);
                using var limit = new CancellationTokenSource(timeout, time);
                using var both = CancellationTokenSource.CreateLinkedTokenSource(limit.Token, cancellationToken);
                try
                {
                    int received = await socket.ReceiveAsync(buffer, SocketFlags.None, both.Token);
                    bool fits = received >= length && buffer[0] == 0 && buffer[1] == (request[1] | Answer);
                    if (fits) return BinaryPrimitives.ReadUInt16BigEndian(buffer.AsSpan(2)) == 0 ? buffer : null;
                }
                catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
                {
                    // No answer yet.
                }
            }
        }
        catch (SocketException)
        {
            // The gateway refuses the port: it does not support the protocol.
        }
        return null;
    }
}
