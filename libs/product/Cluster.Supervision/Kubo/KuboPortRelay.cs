using System.Net.Sockets;
using System.Text;
using Cluster.Contracts.V1;
using Cluster.Hosting;
using Cluster.Hosting.Clients;
using Cluster.Hosting.Configuration;
using Cluster.Hosting.Workers;
using Grpc.Core;
using Microsoft.Extensions.Logging;

namespace Cluster.Supervision;

/// <summary>
/// Passes Kubo's TCP ports on to its sockets until the cluster has a key. Kubo cannot close a port without a restart, which would break
/// the running uploads. The services use the sockets themselves. Thread-safe.
/// </summary>
internal sealed class KuboPortRelay(TimeProvider timeProvider, ILogger logger) : IAsyncDisposable
{
    private const int MaxConnections = 1024;

    private const string Refusal = "The cluster has keys, so this Kubo answers only the user of its peer. As that user, run \"ipfs\" with "
        + "IPFS_PATH set to its repository. Others can use the APIs and the content gateway of the cluster.\n";

    private static readonly TimeSpan RefusalTimeout = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan AcceptDelay = TimeSpan.FromMilliseconds(100);

    private static readonly byte[] RefusalResponse = Encoding.ASCII.GetBytes(FormattableString.Invariant(
        $"HTTP/1.1 403 Forbidden\r\nContent-Type: text/plain\r\nContent-Length: {Refusal.Length}\r\nConnection: close\r\n\r\n{Refusal}"));

    private readonly CancellationTokenSource _stopping = new();
    private readonly TaskCompletionSource _known = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly SemaphoreSlim _slots = new(MaxConnections);
    private readonly List<Task> _loops = [];

    /// <summary>Ends the relayed connections when it is cancelled; null while the ports are closed.</summary>
    private volatile CancellationTokenSource? _opening;

    /// <summary>Listens on a port. Its connections wait until <see cref="Apply"/> has said whether the cluster has keys.</summary>
    /// <exception cref="StartupException">The port is in use.</exception>
    public void Listen(KuboPort port)
    {
        var listener = new TcpListener(port.EndPoint);
        try
        {
            _ = PeerOwner.WithLowPorts(() =>
            {
                listener.Start();
                return listener;
            });
        }
        catch (SocketException error)
        {
            listener.Dispose();
            throw new StartupException("starting the IPFS daemon", $"cannot listen on {port.EndPoint}: {error.Message}", error);
        }

        _loops.Add(AcceptAsync(listener, port.SocketPath));
    }

    /// <summary>Follows the keys of the cluster. While the consensus service is away, its last word applies.</summary>
    public void Follow(CallInvoker consensus) => _loops.Add(StreamReconnector.RunAsync(
        async (onMessage, cancellationToken) =>
        {
            using var call = new AccessService.AccessServiceClient(consensus).WatchAccess(new(), cancellationToken: cancellationToken);
            await foreach (var access in call.ResponseStream.ReadAllAsync(cancellationToken))
            {
                Apply(access.Closed);
                onMessage();
            }
        },
        reason => SupervisorLog.KeysUnknown(logger, reason),
        timeProvider,
        _stopping.Token));

    /// <summary>Opens the ports, or closes them and ends their connections. Calls must not overlap.</summary>
    public void Apply(bool isClosed)
    {
        var before = _opening;
        _opening = isClosed ? null : before ?? CancellationTokenSource.CreateLinkedTokenSource(_stopping.Token);
        if (isClosed && (before is not null || !_known.Task.IsCompleted))
        {
            before?.Cancel();
            SupervisorLog.IpfsPortsClosed(logger);
        }

        _known.TrySetResult();
    }

    public async ValueTask DisposeAsync()
    {
        await _stopping.CancelAsync();
        await Task.WhenAll(_loops);
    }

    private static async Task RelayAsync(Socket client, string path, CancellationToken cancellationToken)
    {
        using var kubo = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        await kubo.ConnectAsync(new UnixDomainSocketEndPoint(path), cancellationToken);
        client.NoDelay = true;
        await Task.WhenAll(CopyAsync(client, kubo, cancellationToken), CopyAsync(kubo, client, cancellationToken));
    }

    private static async Task CopyAsync(Socket from, Socket to, CancellationToken cancellationToken)
    {
        try
        {
            await using NetworkStream source = new(from), target = new(to);
            await source.CopyToAsync(target, cancellationToken);
        }
        finally
        {
            // This is also how Kubo learns that a client has given up.
            to.Shutdown(SocketShutdown.Send);
        }
    }

    private async Task AcceptAsync(TcpListener listener, string path)
    {
        using var listening = listener;
        try
        {
            await _known.Task.WaitAsync(_stopping.Token);
            while (true)
            {
                await _slots.WaitAsync(_stopping.Token);
                try
                {
                    _ = ServeAsync(await listener.AcceptSocketAsync(_stopping.Token), path);
                }
                catch (SocketException error)
                {
                    _slots.Release();
                    SupervisorLog.IpfsConnectionEnded(logger, error.Message);
                    await Task.Delay(AcceptDelay, timeProvider, _stopping.Token);
                }
            }
        }
        catch (OperationCanceledException) when (_stopping.IsCancellationRequested)
        {
            // The peer stops.
        }
    }

    private async Task ServeAsync(Socket client, string path)
    {
        try
        {
            await (_opening is { } opening ? RelayAsync(client, path, opening.Token) : RefuseAsync(client));
        }
        catch (Exception error) when (error is SocketException or IOException or OperationCanceledException)
        {
            SupervisorLog.IpfsConnectionEnded(logger, error.Message);
        }
        finally
        {
            client.Dispose();
            _slots.Release();
        }
    }

    private async Task RefuseAsync(Socket client)
    {
        using var deadline = new Deadline(RefusalTimeout, timeProvider, _stopping.Token);
        await using var stream = new NetworkStream(client);

        // Go's client discards a response that comes before its request, and unread bytes would make the close a reset.
        await stream.ReadAtLeastAsync(new byte[1], 1, throwOnEndOfStream: false, deadline.Token);
        await stream.WriteAsync(RefusalResponse, deadline.Token);
        client.Shutdown(SocketShutdown.Send);
        await stream.CopyToAsync(Stream.Null, deadline.Token);
    }
}
