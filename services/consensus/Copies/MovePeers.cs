using Cluster.Consensus.Clients;
using Cluster.Consensus.Placement;
using Cluster.Model;
using Libp2p;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.Copies;

/// <summary>The calls of moves to the local services and to other peers. Thread-safe.</summary>
public sealed class MovePeers(
    Libp2pHost host, IRemotePeers peers, IIpfsConnector ipfs, ConfirmationClient confirmations, V1.CopyService.CopyServiceClient tracker,
    IpfsLinkWorker links, TimeProvider timeProvider, ILoggerFactory loggers) : IMovePeers
{
    /// <summary>The protocol: an empty frame, then a frame whose first byte is the <see cref="MoveCoordinator.GetRank"/>.</summary>
    public const string RankProtocol = "/cluster-micro/coordinator/1.0.0";

    internal const int MaxFrameBytes = 256;

    internal static readonly TimeSpan RankTimeout = TimeSpan.FromSeconds(3);

    private readonly ILogger _logger = loggers.CreateLogger("cluster");

    /// <inheritdoc/>
    public Task<byte> GetRankAsync(PeerId peer, CancellationToken cancellationToken)
    {
        return CallOrDefaultAsync(RequestAsync, RankTimeout, cancellationToken);

        async Task<byte> RequestAsync(CancellationToken ended)
        {
            await using var stream = await host.NewStreamAsync(peer, RankProtocol, ended);
            stream.Output.WriteFrame([]);
            await stream.Output.FlushAsync(ended);
            return (await stream.Input.ReadFrameBytesAsync(MaxFrameBytes, ended) ?? []).FirstOrDefault();
        }
    }

    /// <inheritdoc/>
    public async Task<IReadOnlyList<bool>> ConfirmAsync(PeerId peer, IReadOnlyList<Pin> pins, CancellationToken cancellationToken)
    {
        if (peer != host.Id)
            return Array.ConvertAll(await confirmations.RequestAsync(peer, pins, cancellationToken), static each => each.Obstacle is null);
        var response = await CallOrDefaultAsync(
            ended => tracker.ConfirmCopiesAsync(ConfirmationClient.CreateRequest(pins), cancellationToken: ended).ResponseAsync,
            ConfirmationClient.RequestTimeout, cancellationToken);
        return response?.Confirmations.Select(static each => each.Confirmed).ToArray() ?? new bool[pins.Count];
    }

    /// <inheritdoc/>
    public Task<V1.RepoStatResponse?> GetRepoStatAsync(PeerId peer, CancellationToken cancellationToken) => CallOrDefaultAsync(
        ended => (peer == host.Id ? ipfs : peers.DaemonOf(peer)).RepoStatAsync(ended).AsTask(),
        ConfirmationClient.RequestTimeout, cancellationToken);

    /// <inheritdoc/>
    public void Link(PeerId peer) => links.Enqueue(peer);

    /// <summary>Leaves out a peer that fails, so that it does not stop the moves of the others. The census reports its fault.</summary>
    private async Task<T?> CallOrDefaultAsync<T>(Func<CancellationToken, Task<T>> call, TimeSpan limit, CancellationToken cancellationToken)
    {
        using var timeout = new CancellationTokenSource(limit, timeProvider);
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, cancellationToken);
        try
        {
            return await call(ended.Token);
        }
        catch (Exception error) when (!cancellationToken.IsCancellationRequested)
        {
            PlacementLog.PeerLeftOut(_logger, error.Message);
            return default;
        }
    }
}
