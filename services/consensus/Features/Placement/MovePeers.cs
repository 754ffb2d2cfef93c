using Cluster.Consensus.Clients;
using Cluster.Consensus.Copies;
using Cluster.Consensus.PeerCalls;
using Cluster.Contracts;
using Cluster.Hosting.Workers;
using Cluster.Model;
using Libp2p;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.Placement;

/// <summary>
/// The calls of moves to the local services and to other peers. A peer that fails is left out, so that it does not stop the moves of the
/// others. The census reports its fault. Thread-safe.
/// </summary>
public sealed class MovePeers(
    IPeerCalls calls, IRemotePeers peers, IIpfsConnector ipfs, ConfirmationClient confirmations, IpfsLinkWorker links,
    TimeProvider timeProvider, ILogger logger) : IMovePeers
{
    private static readonly TimeSpan RepoStatTimeout = TimeSpan.FromSeconds(20);

    /// <inheritdoc/>
    public async Task<byte> GetRankAsync(PeerId peer, CancellationToken cancellationToken)
    {
        var result = await calls.CallAsync(peer, RankHandler.Method, [], cancellationToken);
        if (result.Succeeded)
            return result.Value.FirstOrDefault();
        PlacementLog.PeerLeftOut(logger, result.Error.Message);
        return 0;
    }

    /// <inheritdoc/>
    public async Task<PeerId[]> FindReachedAsync(PeerId witness, PeerId[] missing, CancellationToken cancellationToken)
    {
        var request = new V1.WitnessedPeers { Peers = { missing.Select(static peer => peer.ToByteString()) } };
        var result = await calls.CallAsync(witness, WitnessHandler.Method, request, cancellationToken);
        if (result.Succeeded)
            return Array.FindAll(missing, peer => result.Value.Peers.Contains(peer.ToByteString()));
        PlacementLog.PeerLeftOut(logger, result.Error.Message);
        return [];
    }

    /// <inheritdoc/>
    public async Task<IReadOnlyList<bool>> ConfirmAsync(PeerId peer, IReadOnlyList<Pin> pins, CancellationToken cancellationToken) =>
        Array.ConvertAll(await confirmations.RequestAsync(peer, pins, cancellationToken), static each => each.Obstacle is null);

    /// <inheritdoc/>
    public async Task<V1.RepoStatResponse?> GetRepoStatAsync(PeerId peer, CancellationToken cancellationToken)
    {
        using var deadline = new Deadline(RepoStatTimeout, timeProvider, cancellationToken);
        try
        {
            return await (peer == calls.LocalPeer ? ipfs : peers.DaemonOf(peer)).RepoStatAsync(deadline.Token);
        }
        catch (Exception error) when (!cancellationToken.IsCancellationRequested)
        {
            PlacementLog.PeerLeftOut(logger, error.Message);
            return null;
        }
    }

    /// <inheritdoc/>
    public void Link(PeerId peer) => links.Enqueue(peer);
}
