using System.Threading.Channels;
using Cluster.Consensus.Clients;
using Cluster.Consensus.PeerCalls;
using Cluster.Contracts;
using Cluster.Hosting.Workers;
using Grpc.Core;
using Libp2p;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.Copies;

/// <summary>
/// Connects the IPFS daemons of a peer that retains content and of one that has to fetch it. Both peers do so, because one of them may be
/// behind a NAT or run v1.1.6. Only <see cref="Enqueue"/> is thread-safe.
/// </summary>
public sealed class IpfsLinkWorker(
    IPeerCalls calls, IRemotePeers peers, V1.Connector.ConnectorClient connector, TimeProvider timeProvider, ILogger logger) : IWorker
{
    private const int MaxQueued = 256;
    private const int MaxAddresses = 16;

    private static readonly TimeSpan MinInterval = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan ConnectTimeout = TimeSpan.FromMinutes(1);

    private readonly Dictionary<PeerId, long> _attempts = [];

    private readonly Channel<PeerId> _queue =
        Channel.CreateBounded<PeerId>(new BoundedChannelOptions(MaxQueued) { FullMode = BoundedChannelFullMode.DropOldest });

    /// <inheritdoc/>
    public string Name => "ipfs-links";

    /// <inheritdoc/>
    public bool NeedsReadiness => false;

    /// <summary>Queues a connection to the IPFS daemon of a peer. The local peer is ignored.</summary>
    public void Enqueue(PeerId peer)
    {
        if (peer != calls.LocalPeer)
            _queue.Writer.TryWrite(peer);
    }

    /// <inheritdoc/>
    public async Task<Pace> StepAsync(CancellationToken cancellationToken)
    {
        if (!_queue.Reader.TryRead(out var peer))
            return Pace.Idle;
        foreach (var (earlier, _) in _attempts.Where(attempt => timeProvider.GetElapsedTime(attempt.Value) >= MinInterval))
            _attempts.Remove(earlier);
        if (!_attempts.ContainsKey(peer))
        {
            await ConnectAsync(peer, cancellationToken);
            _attempts[peer] = timeProvider.GetTimestamp();
        }

        return Pace.Busy;
    }

    /// <inheritdoc/>
    public Task WaitAsync(CancellationToken cancellationToken) => _queue.Reader.WaitToReadAsync(cancellationToken).AsTask();

    private async Task ConnectAsync(PeerId peer, CancellationToken cancellationToken)
    {
        try
        {
            if ((await peers.IdAsync(peer, cancellationToken)).Ipfs is not { } daemon || !daemon.GetDialAddresses().Any())
                return;
            var request = new V1.SwarmConnectRequest { Addresses = { daemon.GetDialAddresses().Take(MaxAddresses) } };
            using var deadline = new Deadline(ConnectTimeout, timeProvider, cancellationToken);
            await connector.SwarmConnectAsync(request, cancellationToken: deadline.Token);
        }
        catch (Exception error) when (error is RpcException or ClusterException or OperationCanceledException)
        {
            // One peer that is away must not delay the links to the others.
            cancellationToken.ThrowIfCancellationRequested();
            ScrubLog.SwarmNotConnected(logger, Failures.ToClusterException(error).Message);
        }
    }
}
