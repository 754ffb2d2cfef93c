using Cluster.Consensus.Clients;
using Cluster.Consensus.PeerRpc;
using Cluster.Consensus.Replication;
using Libp2p;
using Microsoft.Extensions.Logging;
using Retries;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.Peering;

/// <summary>
/// Joins the cluster of another peer: adds it to the peerstore, asks it to add this peer, and connects to its members.
/// </summary>
public sealed class ClusterJoiner(
    ClusterNetwork network, PeerstoreManager known, PeerReconnector keeper, MetricGossip metrics, PeeringOptions settings, IConsensus consensus,
    IRemotePeers remote, IPinTracker tracker, Func<CancellationToken, Task> connectDaemons, ILoggerFactory loggers) : IAsyncDisposable
{
    private static readonly Backoff RetryDelays = new(TimeSpan.FromSeconds(1), TimeSpan.FromSeconds(8));

    private readonly ILogger _cluster = loggers.CreateLogger("cluster");
    private readonly ILogger _service = loggers.CreateLogger("service");
    private readonly CancellationTokenSource _stopping = new();
    private readonly Lock _lock = new();
    private readonly HashSet<Task> _running = [];

    /// <summary>Joins the peers of the command line, one after the other; errors are logged.</summary>
    public void Bootstrap() => Track(BootstrapAsync(_stopping.Token));

    /// <summary>Joins the cluster of the peer at an address. Its own address does nothing.</summary>
    /// <param name="address">Ends with the peer, or is a name that leads to such addresses.</param>
    /// <param name="trust">Whether the peer may change the pinset from now on. Only an address that ends with the peer says which one that is: DNS records are not proof.</param>
    /// <param name="cancellationToken">Ends the attempt.</param>
    /// <exception cref="ClusterException">The peer cannot be reached or does not take this one in; it is tried on to be connected to.</exception>
    public async Task JoinAsync(Multiaddr address, bool trust, CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(address);
        var (peer, addresses) = await FindAsync(address, cancellationToken);
        if (peer == network.Host.Id)
            return;
        foreach (var found in addresses)
            known.AddPriorityPeer(found);
        if (trust && address.PeerId is not null)
        {
            consensus.Trust(peer);
            network.Protect(peer);
        }
        else if (trust && !consensus.IsTrusted(peer))
        {
            PeeringLog.NotTrustedByName(_cluster, address, peer);
        }

        var info = await RequestJoinAsync(peer, addresses, cancellationToken);
        foreach (var bytes in info.ClusterPeersAddresses.Concat(info.Addresses))
        {
            if (Multiaddr.TryFromBytes(bytes.Span, out var other, out _))
                known.AddMember(other);
        }

        await consensus.AddPeerAsync(peer, cancellationToken);

        // A peer that is killed now and started without --bootstrap must find its cluster again.
        await known.NamesPeers.WaitAsync(cancellationToken); // The lines of the old file are imported first.
        await known.SaveAsync(cancellationToken);
        metrics.AddTemporaryPing(peer, settings.PingLife);
        metrics.Repeat();
        keeper.Wake();
        Track(CompleteJoinAsync(_stopping.Token));
        PeeringLog.Joined(_cluster, network.Host.Id, peer);
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        if (_stopping.IsCancellationRequested)
            return;
        await _stopping.CancelAsync();
        Task[] running;
        lock (_lock)
            running = [.. _running];
        await Task.WhenAll(running);
    }

    private async Task BootstrapAsync(CancellationToken cancellationToken)
    {
        // In Raft mode a peer is nothing until a cluster has taken it in; the others may start later.
        var pause = RetryDelays.First;
        var isEstablished = false;
        while (!await TryBootstrapAsync(cancellationToken) && consensus.HasExplicitPeerset && settings.Bootstrap.Count > 0 && !isEstablished)
        {
            try
            {
                await Task.Delay(pause, network.Host.Options.Time, cancellationToken);

                // A member whose address is that of a retired peer makes one last attempt.
                isEstablished = consensus.Leader is not null && consensus.IsMember(network.Host.Id);
                pause = RetryDelays.Next(pause);
            }
            catch (OperationCanceledException)
            {
                return;
            }
        }
    }

    /// <summary>Tries all addresses once; true when one of them worked, or the peer stops.</summary>
    private async Task<bool> TryBootstrapAsync(CancellationToken cancellationToken)
    {
        var joined = false;
        foreach (var address in settings.Bootstrap)
        {
            PeeringLog.Bootstrapping(_service, address);
            try
            {
                await JoinAsync(address, settings.TrustBootstrap, cancellationToken);
                joined = true;
            }
            catch (OperationCanceledException) when (cancellationToken.IsCancellationRequested)
            {
                return true;
            }
            catch (Exception e)
            {
                // Whatever kept it from being joined, the next one is tried.
                PeeringLog.JoinFailed(_cluster, e.Message);
                PeeringLog.BootstrapFailed(_service, address, e.Message);
            }
        }

        return joined;
    }

    private async Task<(PeerId Peer, IReadOnlyList<Multiaddr> Addresses)> FindAsync(Multiaddr address, CancellationToken cancellationToken)
    {
        if (address.PeerId is { } named)
            return (named, [address]);
        try
        {
            var found = (await network.Host.ResolveAsync(address, cancellationToken)).Where(a => a.PeerId is not null).ToList();
            if (found.Count == 0)
                throw new ClusterException(ClusterErrorKind.InvalidArgument, $"{address} does not end with /p2p/<peer>, and no name in it leads to such an address");
            var peer = found[0].PeerId!.Value;
            return (peer, [.. found.Where(a => a.PeerId == peer)]);
        }
        catch (IOException e)
        {
            throw new ClusterException(ClusterErrorKind.Unavailable, $"resolving {address}: {e.Message}", e);
        }
    }

    private async Task<V1.PeerInfo> RequestJoinAsync(PeerId peer, IReadOnlyList<Multiaddr> addresses, CancellationToken cancellationToken)
    {
        try
        {
            // At the addresses that the user named, also when it could not be reached a moment ago.
            await network.Host.DialAsync(peer, addresses, cancellationToken);
        }
        catch (Exception e)
        {
            cancellationToken.ThrowIfCancellationRequested();
            throw PeerRpcErrors.ToClusterException(e);
        }

        var info = await remote.JoinAsync(peer, cancellationToken);
        return info.Error.Length == 0 ? info : throw new ClusterException(ClusterErrorKind.Unavailable, info.Error);
    }

    /// <summary>Completes a join in the background.</summary>
    private async Task CompleteJoinAsync(CancellationToken cancellationToken)
    {
        try
        {
            await network.Dht.FindClosestAsync(network.Host.Id.ToBytes(), cancellationToken);
            await foreach (var _ in tracker.RecoverAllAsync(0, cancellationToken))
            {
                // The tracker logs what it recovers.
            }

            await LongDelay.ForAsync(settings.Cluster.MonitorPingInterval.ToTimeSpan(), network.Host.Options.Time, cancellationToken);
            await connectDaemons(cancellationToken);
        }
        catch (OperationCanceledException) when (cancellationToken.IsCancellationRequested)
        {
            // The peer stops.
        }
        catch (Exception e)
        {
            PeeringLog.JoinNotCompleted(_cluster, e.Message);
        }
    }

    /// <summary>None of these tasks fails: each logs what became of it.</summary>
    private void Track(Task task)
    {
        lock (_lock)
        {
            _running.RemoveWhere(static t => t.IsCompleted);
            _running.Add(task);
        }
    }
}
