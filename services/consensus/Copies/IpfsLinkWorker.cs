using System.Threading.Channels;
using Cluster.Consensus.Clients;
using Cluster.Consensus.Peering;
using Grpc.Core;
using Libp2p;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.Copies;

/// <summary>
/// Connects the IPFS daemons of a peer that retains content and of one that has to fetch it. Both peers do so, because one of them may be
/// behind a NAT or run v1.1.6. Thread-safe.
/// </summary>
public sealed class IpfsLinkWorker(IRemotePeers peers, V1.Connector.ConnectorClient connector, TimeProvider timeProvider, ILogger logger)
    : BackgroundService
{
    private const int MaxQueued = 256;
    private const int MaxAddresses = 16;

    private static readonly TimeSpan MinInterval = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan ConnectTimeout = TimeSpan.FromMinutes(1);

    private readonly Channel<PeerId> _queue =
        Channel.CreateBounded<PeerId>(new BoundedChannelOptions(MaxQueued) { FullMode = BoundedChannelFullMode.DropOldest });

    /// <summary>Queues a connection to the IPFS daemon of a peer.</summary>
    public void Enqueue(PeerId peer) => _queue.Writer.TryWrite(peer);

    /// <inheritdoc/>
    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        var attempts = new Dictionary<PeerId, long>();
        await foreach (var peer in _queue.Reader.ReadAllAsync(stoppingToken))
        {
            foreach (var (earlier, _) in attempts.Where(attempt => timeProvider.GetElapsedTime(attempt.Value) >= MinInterval))
                attempts.Remove(earlier);
            if (attempts.ContainsKey(peer))
                continue;
            await ConnectAsync(peer, stoppingToken);
            attempts[peer] = timeProvider.GetTimestamp();
        }
    }

    private async Task ConnectAsync(PeerId peer, CancellationToken cancellationToken)
    {
        try
        {
            if ((await peers.IdAsync(peer, cancellationToken)).Ipfs is not { Addresses.Count: > 0 } daemon)
                return;
            var request = new V1.SwarmConnectRequest { Addresses = { daemon.Addresses.Take(MaxAddresses) } };
            await connector.SwarmConnectAsync(request, null, DateTime.UtcNow + ConnectTimeout, cancellationToken);
        }
        catch (Exception error) when (error is RpcException or ClusterException)
        {
            cancellationToken.ThrowIfCancellationRequested();
            PeeringLog.SwarmNotConnected(logger, error is RpcException call ? call.Status.Detail : error.Message);
        }
    }
}
