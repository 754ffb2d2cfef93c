using System.Net;
using System.Net.Sockets;
using Cluster.Hosting.Discovery;
using Cluster.Hosting.Workers;
using Retries;

namespace Cluster.Hosting.Clients;

/// <summary>
/// Connects to a service. While it does not listen (a restart takes well under a second), retries until <see cref="ConnectTimeout"/>; then callers get
/// UNAVAILABLE.
/// </summary>
internal sealed class ServiceConnectCallback(ServiceEndpoint endpoint, ConsulAgent? consul, TimeProvider clock, ServiceTls? tls = null)
{
    /// <summary>Timeout for connecting. A restart with a large database takes about a second; longer outages are reported.</summary>
    public static readonly TimeSpan ConnectTimeout = TimeSpan.FromSeconds(5);

    private static readonly Backoff RetryDelays = new(TimeSpan.FromMilliseconds(5), TimeSpan.FromMilliseconds(100));

    public async ValueTask<Stream> ConnectAsync(SocketsHttpConnectionContext context, CancellationToken cancellationToken)
    {
        var started = clock.GetTimestamp();
        var pause = RetryDelays.First;

        // The first failed connection makes the runtime build its tables for stack traces, 2 MB that it never frees.
        while (endpoint is ServiceEndpoint.Socket unix && !File.Exists(unix.SocketPath) && clock.GetElapsedTime(started) < ConnectTimeout)
            await PauseAsync();
        while (true)
        {
            try
            {
                // The HTTP handler would keep its first certificates for ever. It skips its own handshake for a stream that has TLS.
                var connection = await ConnectOnceAsync(cancellationToken);
                return endpoint is ServiceEndpoint.Tcp { Tls: true } && tls is not null
                    ? await tls.AuthenticateAsync(connection, context.InitialRequestMessage.RequestUri!.IdnHost, cancellationToken)
                    : connection;
            }
            catch (IOException) when (clock.GetElapsedTime(started) < ConnectTimeout)
            {
                // The service has ended during the handshake.
                await PauseAsync();
            }
            catch (SocketException error) when (IsTransient(error) && clock.GetElapsedTime(started) < ConnectTimeout)
            {
                await PauseAsync();
            }
        }

        async Task PauseAsync()
        {
            await Task.Delay(pause, clock, cancellationToken);
            pause = RetryDelays.Next(pause);
        }
    }

    /// <summary>Whether a retry may help: no socket file yet, connection refused, an unknown host name, or a full backlog.</summary>
    private static bool IsTransient(SocketException error) => error.SocketErrorCode is
        SocketError.AddressNotAvailable or SocketError.ConnectionRefused or SocketError.HostNotFound or SocketError.TryAgain
        || error.NativeErrorCode is 2 or 11 or 111;

    private async ValueTask<Stream> ConnectOnceAsync(CancellationToken cancellationToken)
    {
        Socket socket;
        EndPoint remote;
        if (endpoint is ServiceEndpoint.Tcp tcp)
        {
            socket = new Socket(SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
            remote = tcp.Port == 0 && consul is not null ? await FindAsync(consul, tcp.Host, cancellationToken) : new DnsEndPoint(tcp.Host, tcp.Port);
        }
        else
        {
            socket = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
            remote = new UnixDomainSocketEndPoint(((ServiceEndpoint.Socket)endpoint).SocketPath);
        }

        try
        {
            await socket.ConnectAsync(remote, cancellationToken);
            return endpoint is ServiceEndpoint.Tcp { Tls: true }
                ? new NetworkStream(socket, ownsSocket: true)
                : new FrameBatchingStream(socket, TimeProvider.System);
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }

    private static async Task<DnsEndPoint> FindAsync(ConsulAgent consul, string service, CancellationToken cancellationToken)
    {
        using var limit = new Deadline(ConnectTimeout, TimeProvider.System, cancellationToken);
        try
        {
            return await consul.FindAsync(service, limit.Token);
        }
        catch (Exception error) when (error is HttpRequestException || error is OperationCanceledException && !cancellationToken.IsCancellationRequested)
        {
            // The agent may be restarting, or the service.
            throw new SocketException((int)SocketError.HostNotFound, $"Consul does not find the {service} service: {error.Message}");
        }
    }
}
