using System.Buffers;
using System.Text;
using Cluster.Consensus.Replication;
using Cluster.Hosting.Lifetime;
using Libp2p;

namespace Cluster.Consensus.Serving;

/// <summary>
/// Connects the libp2p streams of trusted peers to the HTTP gateway of the local IPFS daemon. The bytes pass unchanged and never travel on
/// to a third peer. The caller checks the copy, probes the connection and builds the requests.
/// </summary>
internal sealed class ContentProtocol(Libp2pHost host, IConsensus consensus, LocalIpfsGateway gateway) : IHostedService
{
    public const string Protocol = "/cluster-micro/content/1.0.0";

    // With its framing, a chunk still fits into a pooled array of 128 KiB, and into two frames of Noise.
    private const int BufferBytes = (128 * 1024) - 96;

    /// <summary>The limit of the text with which the holder accepts or rejects a stream.</summary>
    public const int MaxGreetingBytes = 4096;

    private int _streams;

    public Task StartAsync(CancellationToken cancellationToken)
    {
        // Downloads must leave streams for the pinset and for the calls between peers.
        host.Handle(Protocol, ServeAsync, host.Options.Limits.InboundStreamsPerPeer / 2);
        return Task.CompletedTask;
    }

    public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    /// <summary>Copies until the source ends.</summary>
    public static async Task CopyAsync(
        Stream source, Func<ReadOnlyMemory<byte>, Task> writeAsync, CancellationToken cancellationToken)
    {
        var buffer = ArrayPool<byte>.Shared.Rent(BufferBytes);
        while (await source.ReadAsync(buffer.AsMemory(0, BufferBytes), cancellationToken) is > 0 and var length)
            await writeAsync(buffer.AsMemory(0, length));

        // After a failure the buffer is left to the garbage collector, because a cancelled write may still be reading it.
        ArrayPool<byte>.Shared.Return(buffer);
    }

    private static async Task GreetAsync(PeerStream stream, string error, CancellationToken cancellationToken)
    {
        stream.Output.WriteFrame(Encoding.UTF8.GetBytes(error[..Math.Min(error.Length, MaxGreetingBytes / 4)]));
        await stream.Output.FlushAsync(cancellationToken);
    }

    private async Task ServeAsync(PeerStream stream, CancellationToken stopping)
    {
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(stopping, stream.Aborted);
        Interlocked.Increment(ref _streams);
        try
        {
            await using var connection = await AcceptAsync(stream, ended.Token);
            if (connection is null)
                return;
            var requests = stream.Input.CopyToAsync(connection, ended.Token);
            var responses = CopyAsync(connection, data => stream.Output.WriteAsync(data, ended.Token).AsTask(), ended.Token);
            var first = await Task.WhenAny(requests, responses);
            await ended.CancelAsync();
            await Task.WhenAll(requests, responses).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            await first;
        }
        catch (Exception error) when (Failures.IsExpected(error))
        {
            // The caller sees the reset, and continues with another holder.
            stream.Reset();
        }
        finally
        {
            Interlocked.Decrement(ref _streams);
        }
    }

    private async Task<Stream?> AcceptAsync(PeerStream stream, CancellationToken cancellationToken)
    {
        Stream? connection = null;
        try
        {
            // The readers of all other peers together must leave descriptors for the pinset and for libp2p.
            if (Volatile.Read(ref _streams) > ProcessLimits.MaxDownloads)
                throw new IOException("it serves as many downloads as its limit of open files allows");
            connection = consensus.IsTrusted(stream.RemotePeer)
                ? await gateway.ConnectAsync(cancellationToken)
                : throw new IOException("it does not trust this peer");
            await GreetAsync(stream, "", cancellationToken);
            return connection;
        }
        catch (IOException error) when (connection is null)
        {
            await GreetAsync(stream, error.Message, cancellationToken);
            return null;
        }
        catch when (connection is not null)
        {
            await connection.DisposeAsync();
            throw;
        }
    }
}
