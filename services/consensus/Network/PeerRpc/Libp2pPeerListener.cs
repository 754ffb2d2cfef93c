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
        // The caller of a transfer or of a streaming method limits the time of each response, and resets the stream when that has passed.
        var isShort = method is { IsTransfer: false, IsStreaming: false };
        using var deadline = new Deadline(isShort ? method.Timeout : Timeout.InfiniteTimeSpan, host.Options.Time, stream.Aborted, stopping);
        using var watch = isShort ? null : stream.Watch(deadline.Token);
        var token = watch?.Token ?? deadline.Token;
        try
        {
            watch?.StuckTimeout = method.Timeout;
            var request = await stream.Input.ReadFrameBytesAsync(method.MaxRequestBytes, token) ?? [];
            stream.Class = server.GetClass(method, request);
            watch?.Suspend();
            watch?.StuckTimeout = method.IsStreaming ? SlowReaderTimeout : method.Timeout;
            await foreach (var response in server.ServeAsync(stream.RemotePeer, method, request, token))
            {
                watch?.Resume();
                stream.Output.WriteFrame(response);
                await stream.Output.FlushAsync(token);
                watch?.Suspend();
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
