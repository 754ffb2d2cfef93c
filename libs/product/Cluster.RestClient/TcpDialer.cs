using System.Net;
using System.Net.Sockets;

namespace Cluster.RestClient;

/// <summary>Opens TCP connections that fail within a minute when the network goes silent, instead of waiting indefinitely.</summary>
internal static class TcpDialer
{
    private const int IdleSeconds = 15;
    private const int ProbeIntervalSeconds = 5;
    private const int ProbeCount = 9;

    /// <summary>The head start of one address over the next. A broken IPv6 route thus delays a command only briefly.</summary>
    private static readonly TimeSpan NextAddressDelay = TimeSpan.FromMilliseconds(300);

    /// <exception cref="ConnectException">The name is unknown, or none of its addresses accepts a connection.</exception>
    public static async Task<Stream> DialAsync(string host, int port, TimeProvider timeProvider, CancellationToken cancellationToken)
    {
        try
        {
            var addresses = IPAddress.TryParse(host, out var only) ? [only] : await Dns.GetHostAddressesAsync(host, cancellationToken);
            var socket = await ConnectToAnyAsync(addresses, port, timeProvider, cancellationToken);
            return new NetworkStream(socket, ownsSocket: true);
        }
        catch (SocketException error)
        {
            throw error.SocketErrorCode is SocketError.HostNotFound or SocketError.NoData or SocketError.TryAgain
                ? new ConnectException($"dial tcp: lookup {host}: no such host", error) { Failure = RequestFailure.UnknownHost }
                : ConnectException.FromSocketException("tcp", $"{FormatHost(host)}:{port}", error);
        }
    }

    /// <summary>Returns a host as a URL has it, with brackets around an IPv6 address.</summary>
    public static string FormatHost(string host) => host.Contains(':', StringComparison.Ordinal) ? $"[{host}]" : host;

    /// <summary>Returns the first connection that succeeds, or throws the error of the last attempt.</summary>
    /// <remarks>
    /// <see cref="ConnectAlgorithm.Parallel"/> races only IPv4 against IPv6, so one silent address would hold up the others of its family.
    /// </remarks>
    internal static async Task<Socket> ConnectToAnyAsync(
        IPAddress[] addresses, int port, TimeProvider timeProvider, CancellationToken cancellationToken)
    {
        using var race = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        var waiting = new Queue<IPAddress>(addresses);
        var running = new List<Task<Socket>>();
        try
        {
            while (waiting.Count + running.Count > 0)
            {
                if (waiting.TryDequeue(out var address))
                    running.Add(ConnectAsync(new(address, port), race.Token));
                Task[] events = waiting.Count > 0 ? [.. running, Task.Delay(NextAddressDelay, timeProvider, race.Token)] : [.. running];
                if (await Task.WhenAny(events) is not Task<Socket> attempt)
                    continue;
                running.Remove(attempt);
                if (attempt.IsCompletedSuccessfully || waiting.Count + running.Count == 0)
                    return await attempt;
            }

            throw new SocketException((int)SocketError.NoData);
        }
        finally
        {
            await race.CancelAsync();
            await foreach (var loser in Task.WhenEach(running))
            {
                if (loser.IsCompletedSuccessfully)
                    (await loser).Dispose();
            }
        }
    }

    private static async Task<Socket> ConnectAsync(IPEndPoint address, CancellationToken cancellationToken)
    {
        var socket = new Socket(SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        try
        {
            if (address.AddressFamily == AddressFamily.InterNetworkV6 && !Socket.OSSupportsIPv6)
                throw new SocketException((int)SocketError.NetworkUnreachable);
            await socket.ConnectAsync(address, cancellationToken);
            EnableProbes(socket);
            return socket;
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }

    private static void EnableProbes(Socket socket)
    {
        try
        {
            socket.SetSocketOption(SocketOptionLevel.Socket, SocketOptionName.KeepAlive, true);
            socket.SetSocketOption(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveTime, IdleSeconds);
            socket.SetSocketOption(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveInterval, ProbeIntervalSeconds);
            socket.SetSocketOption(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveRetryCount, ProbeCount);
        }
        catch (SocketException)
        {
            // Older versions of Windows and Wine lack some of these options. The connection works, with the system's own intervals.
        }
    }
}
