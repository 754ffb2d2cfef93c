using System.Net;
using System.Net.Sockets;
using System.Security.Cryptography;
using System.Text;
using Ipld;

namespace KuboRpc;

/// <summary>Opens and tests connections to the HTTP gateway of an IPFS daemon.</summary>
public static class KuboGateway
{
    /// <summary>The host of requests for paths. Kubo looks up the DNSLink of any name, and redirects "localhost".</summary>
    public const string PathHost = "127.0.0.1";

    private const int MaxHeadBytes = 8 * 1024;

    private static readonly TimeSpan ProbeTimeout = TimeSpan.FromSeconds(4);

    /// <summary>Opens a connection.</summary>
    /// <exception cref="IOException">The gateway cannot be reached.</exception>
    public static async Task<Stream> ConnectAsync(KuboEndpoint endpoint, CancellationToken cancellationToken)
    {
        var socket = endpoint.SocketPath is null
            ? new Socket(SocketType.Stream, ProtocolType.Tcp) { NoDelay = true }
            : new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        Stream? stream = null;
        try
        {
            await socket.ConnectAsync(
                endpoint.SocketPath is { } path ? new UnixDomainSocketEndPoint(path) : new DnsEndPoint(endpoint.Host, endpoint.Port),
                cancellationToken);
            return stream = new NetworkStream(socket, ownsSocket: true);
        }
        catch (SocketException error)
        {
            throw new IOException($"the gateway of the IPFS daemon cannot be reached: {error.Message.ToLowerInvariant()}", error);
        }
        finally
        {
            if (stream is null)
                socket.Dispose();
        }
    }

    /// <summary>
    /// Returns whether the gateway at the other end serves only the blocks that it has, as with <c>Gateway.NoFetch</c>. Kubo's
    /// configuration shows its file and not the running state, so this requests a block that cannot exist. A gateway that fetches keeps
    /// searching for it. After a result of true, the connection is ready for the next request.
    /// </summary>
    /// <exception cref="IOException">The connection failed.</exception>
    public static async Task<bool> IsNoFetchAsync(Stream connection, TimeProvider timeProvider, CancellationToken cancellationToken)
    {
        var absent = Cid.CreateV1(Multicodec.Raw, Multihash.Create(MultihashCode.Sha2_256, RandomNumberGenerator.GetBytes(32)));
        var request = Encoding.ASCII.GetBytes($"HEAD /ipfs/{absent}?format=raw HTTP/1.1\r\nHost: {PathHost}\r\n\r\n");
        using var timeout = new CancellationTokenSource(ProbeTimeout, timeProvider);
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, cancellationToken);
        try
        {
            await connection.WriteAsync(request, ended.Token);
            var (head, length) = (new byte[MaxHeadBytes], 0);
            while (length < head.Length && !head.AsSpan(0, length).EndsWith("\r\n\r\n"u8))
            {
                var read = await connection.ReadAsync(head.AsMemory(length), ended.Token);
                length += read > 0 ? read : throw new IOException("the gateway of the IPFS daemon closed the connection");
            }

            return length < head.Length && head.AsSpan().StartsWith("HTTP/1.1 404"u8);
        }
        catch (Exception error) when (error is OperationCanceledException or IOException && timeout.IsCancellationRequested)
        {
            return false;
        }
    }
}
