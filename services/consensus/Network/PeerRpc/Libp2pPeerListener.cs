using Cluster.Consensus.PeerCalls;
using Cluster.Hosting.Workers;
using Libp2p;

namespace Cluster.Consensus.PeerRpc;

/// <summary>
/// Passes the libp2p streams of other peers to the <see cref="PeerCallServer"/>. It must start before the host listens, and it keeps its
/// handlers until the host closes, because a peer without them would count as v1.1.6, whose status is taken as proof of a copy.
/// </summary>
public sealed class Libp2pPeerListener(Libp2pHost host, PeerCallServer server) : IHostedService
{
    /// <summary>A caller that merges the streams of many peers reads on only when the slowest one has begun.</summary>
    private static readonly TimeSpan SlowReaderTimeout = TimeSpan.FromMinutes(10);

    /// <inheritdoc/>
    public Task StartAsync(CancellationToken cancellationToken)
    {
        foreach (var method in server.Methods)
            host.Handle(method.Protocol, (stream, stopping) => ServeAsync(method, stream, stopping), method.MaxStreamsPerPeer);
        return Task.CompletedTask;
    }

    /// <inheritdoc/>
    public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    private async Task ServeAsync(PeerMethod method, PeerStream stream, CancellationToken stopping)
    {
        using var deadline = new Deadline(method.Timeout, host.Options.Time, stream.Aborted, stopping);
        try
        {
            var request = await stream.Input.ReadFrameBytesAsync(method.MaxRequestBytes, deadline.Token);

            // The caller of a streaming method limits the time of each response, and resets the stream when that has passed.
            if (method.IsStreaming)
                deadline.Suspend();
            await foreach (var response in server.ServeAsync(stream.RemotePeer, method, request ?? [], deadline.Token))
            {
                if (method.IsStreaming)
                    deadline.Restart(SlowReaderTimeout);
                stream.Output.WriteFrame(response);
                await stream.Output.FlushAsync(deadline.Token);
                if (method.IsStreaming)
                    deadline.Suspend();
            }

            await stream.CloseWriteAsync();
        }
        catch (Exception error) when (Failures.IsExpected(error))
        {
            // The caller reports the failure. The host logs any other exception with its stack.
            stream.Reset();
        }
    }
}
