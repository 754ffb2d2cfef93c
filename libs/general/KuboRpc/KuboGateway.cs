using System.Globalization;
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

    private static readonly TimeSpan ControlDelay = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan ProbeTimeout = TimeSpan.FromSeconds(3);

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
    /// searching for it, while it answers other requests. After a result of true, the connection is ready for the next request.
    /// </summary>
    /// <param name="connection">The connection to test.</param>
    /// <param name="connectAsync">Opens a second connection, which tells a gateway that searches from one that has stalled.</param>
    /// <param name="controlTimeout">The time within which the gateway must respond on the second connection.</param>
    /// <param name="timeProvider">The clock.</param>
    /// <param name="cancellationToken">Ends the test.</param>
    /// <exception cref="IOException">The connection failed, or the gateway is stalled or overloaded.</exception>
    public static async Task<bool> IsNoFetchAsync(
        Stream connection,
        Func<CancellationToken, Task<Stream>> connectAsync,
        TimeSpan controlTimeout,
        TimeProvider timeProvider,
        CancellationToken cancellationToken)
    {
        var absent = Cid.CreateV1(Multicodec.Raw, Multihash.Create(MultihashCode.Sha2_256, RandomNumberGenerator.GetBytes(32)));
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        var probe = ReadStatusAsync(connection, absent.ToString(), ended.Token);
        try
        {
            if (!await EndsWithinAsync(ControlDelay))
            {
                var control = RequireResponseAsync(connectAsync, controlTimeout, timeProvider, ended.Token);
                if (await Task.WhenAny(probe, control) == control)
                    await control;
                if (!await EndsWithinAsync(ProbeTimeout))
                    return false;
            }

            var status = await probe;
            return status is 429 or 503 ? throw new IOException("the gateway of the IPFS daemon is overloaded") : status == 404;
        }
        finally
        {
            await ended.CancelAsync();
        }

        async Task<bool> EndsWithinAsync(TimeSpan limit)
        {
            await ((Task)probe).WaitAsync(limit, timeProvider, cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            cancellationToken.ThrowIfCancellationRequested();
            return probe.IsCompleted;
        }
    }

    /// <summary>Requests the empty block, for which no gateway has to search or read its disk, and waits for any response.</summary>
    /// <exception cref="IOException">The connection failed.</exception>
    public static Task PingAsync(Stream connection, CancellationToken cancellationToken) =>
        ReadStatusAsync(connection, "bafkqaaa", cancellationToken);

    private static async Task RequireResponseAsync(
        Func<CancellationToken, Task<Stream>> connectAsync, TimeSpan limit, TimeProvider timeProvider, CancellationToken cancellationToken)
    {
        using var timeout = new CancellationTokenSource(limit, timeProvider);
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, cancellationToken);
        try
        {
            await using var connection = await connectAsync(ended.Token);
            await PingAsync(connection, ended.Token);
        }
        catch (Exception error) when (error is OperationCanceledException or IOException && timeout.IsCancellationRequested)
        {
            throw new IOException("the gateway of the IPFS daemon does not respond", error);
        }
    }

    /// <summary>Returns the status of a HEAD for a block; 0 if the response is no HTTP/1.1.</summary>
    private static async Task<int> ReadStatusAsync(Stream connection, string cid, CancellationToken cancellationToken)
    {
        var request = Encoding.ASCII.GetBytes($"HEAD /ipfs/{cid}?format=raw HTTP/1.1\r\nHost: {PathHost}\r\n\r\n");
        await connection.WriteAsync(request, cancellationToken);
        var (head, length) = (new byte[MaxHeadBytes], 0);
        while (length < head.Length && !head.AsSpan(0, length).EndsWith("\r\n\r\n"u8))
        {
            var read = await connection.ReadAsync(head.AsMemory(length), cancellationToken);
            length += read > 0 ? read : throw new IOException("the gateway of the IPFS daemon closed the connection");
        }

        return length < head.Length && head.AsSpan().StartsWith("HTTP/1.1 "u8)
            && int.TryParse(head.AsSpan("HTTP/1.1 ".Length, 3), CultureInfo.InvariantCulture, out var status)
                ? status
                : 0;
    }
}
