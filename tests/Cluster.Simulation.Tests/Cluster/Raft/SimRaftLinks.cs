using System.Buffers;
using System.Buffers.Binary;
using Cluster.Consensus.RaftReplication;
using Cluster.Hosting.Workers;
using Libp2p;
using Microsoft.AspNetCore.Connections;

namespace Cluster.Simulation.Tests.Clusters;

/// <summary>Sends the requests of an engine over the transport of the product, which admits each stream and watches its progress.</summary>
internal sealed class SimRaftLinks(PeerProcess process, RaftTransport transport, TimeSpan connectTimeout)
{
    private const int RequestBytes = 1 + sizeof(long);

    private readonly Dictionary<long, RaftRequest> _inFlight = process.Machine.Cluster.Raft!.InFlight;
    private readonly Dictionary<PeerId, Queue<ConnectionContext>> _idle = [];

    /// <summary>Returns the response, or null if the request or the response is lost.</summary>
    public async Task<RaftResponse?> SendAsync(PeerId peer, RaftRequest request, CancellationToken cancellationToken)
    {
        var number = process.Machine.Cluster.Raft!.TakeNumber();
        var bytes = new byte[RequestBytes];
        bytes[0] = request is VoteRequest ? default : RaftStream.AppendEntries;
        BinaryPrimitives.WriteInt64LittleEndian(bytes.AsSpan(1), number);
        _idle.TryAdd(peer, []);
        _idle[peer].TryDequeue(out var connection);
        _inFlight[number] = request;
        try
        {
            connection ??= await ConnectAsync(peer, cancellationToken);
            await connection.Transport.Output.WriteAsync(bytes, cancellationToken);
            await ReadAsync(connection, 1, cancellationToken);
            _idle[peer].Enqueue(connection);
            return request.Response;
        }
        catch (Exception error) when (error is IOException or OperationCanceledException or ObjectDisposedException)
        {
            connection?.Abort();
            return null;
        }
        finally
        {
            _inFlight.Remove(number);
        }
    }

    public async Task ListenAsync(Func<RaftRequest, Task<RaftResponse>> handle)
    {
        var listener = await transport.BindAsync(transport.EndPoint, process.Killed);
        while (await listener.AcceptAsync(process.Killed) is { } connection)
            process.Watch(ServeAsync(connection, handle));
    }

    private static async Task<byte[]> ReadAsync(ConnectionContext connection, int count, CancellationToken cancellationToken)
    {
        var read = await connection.Transport.Input.ReadAtLeastAsync(count, cancellationToken);
        if (read.Buffer.Length < count)
            throw new EndOfStreamException();
        var bytes = read.Buffer.Slice(0, count).ToArray();
        connection.Transport.Input.AdvanceTo(read.Buffer.GetPosition(count));
        return bytes;
    }

    private async Task<ConnectionContext> ConnectAsync(PeerId peer, CancellationToken cancellationToken)
    {
        using var deadline = new Deadline(connectTimeout, process.Clock, cancellationToken);
        return await transport.ConnectAsync(new RaftEndPoint(peer), deadline.Token);
    }

    private async Task ServeAsync(ConnectionContext connection, Func<RaftRequest, Task<RaftResponse>> handle)
    {
        try
        {
            while (await ReadAsync(connection, RequestBytes, process.Killed) is var bytes
                && _inFlight.TryGetValue(BinaryPrimitives.ReadInt64LittleEndian(bytes.AsSpan(1)), out var request))
            {
                request.Response = await handle(request);
                await connection.Transport.Output.WriteAsync(new byte[1], process.Killed);
            }
        }
        catch (Exception error) when (error is IOException or OperationCanceledException or ObjectDisposedException)
        {
            // The log rejects a request by ending its stream, and the sender tries again.
        }

        connection.Abort();
    }
}
