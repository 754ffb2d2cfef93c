using System.Buffers.Binary;
using System.Net.Sockets;
using System.Runtime.InteropServices;
using System.Text;
using Cluster.Contracts;
using Cluster.Hosting;
using Cluster.Hosting.Workers;
using Google.Protobuf;
using Libp2p;

namespace Cluster.Consensus.Serving;

/// <summary>
/// Offers tunnels on a plain Unix socket. Over gRPC, each byte of a download would be copied several more times, and be cut into frames of
/// 16 KiB. Thread-safe.
/// </summary>
internal sealed partial class TunnelListener(
    Libp2pHost host, ServiceEndpoints endpoints, WorkerRunner workers, IHostApplicationLifetime lifetime, ILogger logger) : IDisposable
{
    private const int MaxSendBytes = 256 << 10;

    private static readonly TimeSpan PeerIdTimeout = TimeSpan.FromSeconds(10);

    private readonly Lock _lock = new();
    private Socket? _listener;

    /// <summary>Opens the socket at the first call, and returns its path; nothing if the services do not share their sockets.</summary>
    public string Listen()
    {
        if (endpoints.Get(ServiceName.Consensus) != endpoints.GetSocket(ServiceName.Consensus))
            return "";
        var path = Path.Combine(endpoints.SocketFolder, "tunnel.sock");
        lock (_lock)
        {
            _listener ??= TryOpen(path);
            return _listener is null ? "" : path;
        }
    }

    public void Dispose() => _listener?.Dispose();

    [LoggerMessage(4780, LogLevel.Debug, "could not use the socket for tunnels: {Reason}")]
    private static partial void SocketFailed(ILogger logger, string reason);

    private static ValueTask GreetAsync(NetworkStream connection, string error, CancellationToken cancellationToken)
    {
        byte[] frame = [0, 0, .. Encoding.UTF8.GetBytes(error)];
        BinaryPrimitives.WriteUInt16BigEndian(frame, (ushort)(frame.Length - sizeof(ushort)));
        return connection.WriteAsync(frame, cancellationToken);
    }

    /// <summary>Sends the received buffers as they are, many in one system call.</summary>
    private static async Task CopyAsync(PeerStream stream, Socket socket, CancellationToken cancellationToken)
    {
        // This kind of send takes no token.
        await using var cancellation = cancellationToken.Register(socket.Dispose);
        socket.SendBufferSize = MaxSendBytes;
        var segments = new List<ArraySegment<byte>>();
        while ((await stream.Input.ReadAsync(cancellationToken)).Buffer is { IsEmpty: false } received)
        {
            segments.Clear();
            foreach (var memory in received.Slice(0, Math.Min(received.Length, MaxSendBytes)))
                segments.Add(MemoryMarshal.TryGetArray(memory, out var segment) ? segment : memory.ToArray());
            stream.Input.AdvanceTo(received.GetPosition(await socket.SendAsync(segments)));
        }
    }

    private Socket? TryOpen(string path)
    {
        var listener = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        try
        {
            // A process that was killed has left it.
            File.Delete(path);
            listener.Bind(new UnixDomainSocketEndPoint(path));
            listener.Listen();
        }
        catch (Exception error) when (error is IOException or SocketException or UnauthorizedAccessException)
        {
            listener.Dispose();
            SocketFailed(logger, error.Message);
            return null;
        }

        // The worker must not keep the state of the call that has started it.
        using (ExecutionContext.SuppressFlow())
            _ = Task.Run(() => workers.RunAsync(new DelegateWorker("tunnels", AcceptAsync), lifetime.ApplicationStopping));
        return listener;

        async Task<Pace> AcceptAsync(CancellationToken cancellationToken)
        {
            _ = ServeAsync(await listener.AcceptAsync(cancellationToken), lifetime.ApplicationStopping);
            return Pace.Busy;
        }
    }

    private async Task ServeAsync(Socket socket, CancellationToken stopping)
    {
        await using var connection = new NetworkStream(socket, ownsSocket: true);
        var isAccepted = false;
        try
        {
            // After the greeting, the framing of HTTP shows the gateway service that a response is incomplete.
            var peer = await ReadPeerAsync(connection, stopping);
            if (await Tunnel.RunAsync(host, peer, SendAsync, ReceiveAsync, stopping) is { } error && !isAccepted)
                await GreetAsync(connection, error, stopping);
        }
        catch (Exception error) when (error is SocketException || Failures.IsExpected(error))
        {
            SocketFailed(logger, error.Message);
        }

        async Task SendAsync(PeerStream stream, CancellationToken cancellationToken)
        {
            try
            {
                var buffer = new byte[4096];
                while (await connection.ReadAsync(buffer, cancellationToken) is > 0 and var length)
                    await stream.Output.WriteAsync(buffer.AsMemory(0, length), cancellationToken);
            }
            finally
            {
                // The gateway service never closes only one direction, so it has left.
                stream.Reset();
            }
        }

        async Task ReceiveAsync(PeerStream stream, CancellationToken cancellationToken)
        {
            isAccepted = true;
            await GreetAsync(connection, "", cancellationToken);
            await CopyAsync(stream, socket, cancellationToken);
        }
    }

    private async Task<PeerId> ReadPeerAsync(NetworkStream connection, CancellationToken cancellationToken)
    {
        using var deadline = new Deadline(PeerIdTimeout, host.Options.Time, cancellationToken);
        var length = new byte[sizeof(ushort)];
        await connection.ReadExactlyAsync(length, deadline.Token);
        var peer = new byte[BinaryPrimitives.ReadUInt16BigEndian(length)];
        await connection.ReadExactlyAsync(peer, deadline.Token);
        return UnsafeByteOperations.UnsafeWrap(peer).ToPeerId();
    }
}
