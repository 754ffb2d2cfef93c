using Cluster.Consensus.Placement;
using Libp2p;

namespace Cluster.Consensus.Copies;

/// <summary>Serves <see cref="MovePeers.RankProtocol"/> while the local peer can coordinate.</summary>
public sealed class RankHostedService(Libp2pHost host, MoveCoordinator coordinator) : IHostedService
{
    private const int MaxStreamsPerPeer = 4;

    private volatile bool _stopped;

    /// <inheritdoc/>
    public Task StartAsync(CancellationToken cancellationToken)
    {
        host.Handle(MovePeers.RankProtocol, ServeAsync, MaxStreamsPerPeer);
        return Task.CompletedTask;
    }

    /// <inheritdoc/>
    public Task StopAsync(CancellationToken cancellationToken)
    {
        _stopped = true;
        return Task.CompletedTask;
    }

    private async Task ServeAsync(PeerStream stream, CancellationToken cancellationToken)
    {
        using var timeout = new CancellationTokenSource(MovePeers.RankTimeout, host.Options.Time);
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, stream.Aborted, cancellationToken);
        try
        {
            await stream.Input.ReadFrameBytesAsync(MovePeers.MaxFrameBytes, ended.Token);
            stream.Output.WriteFrame([_stopped ? (byte)0 : coordinator.GetRank(stream.RemotePeer)]);
            await stream.Output.FlushAsync(ended.Token);
            await stream.CloseWriteAsync();
        }
        catch (Exception error) when (error is IOException or OperationCanceledException)
        {
            // The other peer repeats the request.
            stream.Reset();
        }
    }
}
