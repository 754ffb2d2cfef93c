using System.Buffers.Binary;
using System.Net.Sockets;
using System.Text;
using Cluster.Contracts.V1;
using Google.Protobuf;
using Grpc.Core;

namespace Cluster.Gateway.Content.Holders;

/// <summary>
/// Does what a <see cref="TunnelStream"/> does, over the plain socket of a consensus service on the same machine. The first read takes the
/// holder's greeting, so that the first request need not wait a round trip for it.
/// </summary>
internal sealed class SocketTunnel(Socket socket) : NetworkStream(socket, ownsSocket: true)
{
    private bool _isGreeted;

    /// <summary>Returns null if the consensus service offers no such socket, or if this process cannot reach it.</summary>
    public static async Task<Stream?> TryOpenAsync(CallInvoker consensus, ByteString peer, CancellationToken cancellationToken)
    {
        var socket = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        SocketTunnel? tunnel = null;
        try
        {
            var client = new TunnelService.TunnelServiceClient(consensus);
            if ((await client.GetTunnelSocketAsync(new(), cancellationToken: cancellationToken)).Path is not { Length: > 0 } path)
                return null;
            await socket.ConnectAsync(new UnixDomainSocketEndPoint(path), cancellationToken);
            byte[] frame = [0, 0, .. peer];
            BinaryPrimitives.WriteUInt16BigEndian(frame, (ushort)peer.Length);
            await socket.SendAsync(frame, cancellationToken);
            return tunnel = new(socket);
        }
        catch (SocketException)
        {
            return null;
        }
        finally
        {
            if (tunnel is null)
                socket.Dispose();
        }
    }

    public override ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default) =>
        _isGreeted ? base.ReadAsync(buffer, cancellationToken) : ReadFirstAsync(buffer, cancellationToken);

    private async ValueTask<int> ReadFirstAsync(Memory<byte> buffer, CancellationToken cancellationToken)
    {
        _isGreeted = true;
        var length = new byte[sizeof(ushort)];
        await ReadExactlyAsync(length, cancellationToken);
        var error = new byte[BinaryPrimitives.ReadUInt16BigEndian(length)];
        await ReadExactlyAsync(error, cancellationToken);
        return error.Length == 0 ? await ReadAsync(buffer, cancellationToken) : throw new IOException(Encoding.UTF8.GetString(error));
    }
}
