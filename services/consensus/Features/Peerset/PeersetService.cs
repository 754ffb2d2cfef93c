using System.Runtime.CompilerServices;
using Cluster.Consensus.Clients;
using Cluster.Consensus.Metrics;
using Cluster.Consensus.Replication;
using Cluster.Contracts;
using Cluster.Hosting.Workers;
using Cluster.Model;
using Libp2p;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.Peerset;

/// <summary>Operations on all members: listing, adding, removing, garbage collection, connection graph.</summary>
public sealed class PeersetService(
    IConsensus consensus, LocalPeer self, IIpfsConnector daemon, IRemotePeers remote, MetricCache metrics, PeerRemover remover,
    TimeProvider timeProvider)
{
    /// <summary>Timeout of a peer; then it is listed with an error.</summary>
    private static readonly TimeSpan PeersTimeout = TimeSpan.FromSeconds(15);

    /// <summary>
    /// Returns the peers with a valid ping, and this one: the destinations of content that is pinned everywhere. Those whose IPFS daemon is absent or does not
    /// answer are left out: they fetch the content later, as volunteers do. Peers that are being drained are left out too.
    /// If none is left, this peer is returned, whose error explains it.
    /// </summary>
    public IReadOnlyList<PeerId> ReachablePeers()
    {
        PeerId[] usable =
        [
            .. metrics.Latest("ping").Select(m => m.Peer).Append(self.Id).Except(consensus.State.Jobs.GetDraining(timeProvider))
                .Where(peer => !metrics.PingOf(peer).HasNoDaemon && !metrics.IsDaemonSilent(peer) && !metrics.IsVolunteer(peer)).Order(),
        ];
        return usable.Length > 0 ? usable : [self.Id];
    }

    /// <summary>Returns whether the IPFS daemon of a peer collects garbage, so that an upload would wait there.</summary>
    public bool IsCollecting(PeerId peer) => metrics.PingOf(peer).IsCollecting;

    /// <summary>Returns whether an upload can rely on a peer in place of one that collects.</summary>
    public bool IsReady(PeerId peer) =>
        (peer == self.Id || consensus.IsTrusted(peer)) && metrics.IsServing(peer)
        && metrics.PingOf(peer) is { IsCollecting: false, IsFull: false, CannotStore: false };

    /// <summary>Returns the description of every member, in the order of their responses; members that do not trust this peer are omitted.</summary>
    public async IAsyncEnumerable<V1.PeerInfo> DescribeAllAsync([EnumeratorCancellation] CancellationToken cancellationToken)
    {
        using var deadline = new Deadline(PeersTimeout, timeProvider, cancellationToken);
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(deadline.Token);
        var asked = new List<Task<V1.PeerInfo?>>();
        try
        {
            foreach (var peer in await consensus.PeersAsync(cancellationToken))
                asked.Add(DescribeAsync(peer, timeout.Token, cancellationToken));
            await foreach (var answer in Task.WhenEach(asked).WithCancellation(cancellationToken))
            {
                if (await answer is { } info)
                    yield return info;
            }
        }
        finally
        {
            // Cancel pending requests if the caller stops early.
            await timeout.CancelAsync();
            await ((Task)Task.WhenAll(asked)).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    /// <summary>Returns the connection graph.</summary>
    public Task<V1.ConnectGraphResponse> ConnectGraphAsync(CancellationToken cancellationToken) =>
        new ConnectGraphBuilder(consensus, self, daemon, remote, this, timeProvider).BuildAsync(cancellationToken);

    /// <summary>Adds a peer and returns its description.</summary>
    public async Task<V1.PeerInfo> AddAsync(PeerId peer, CancellationToken cancellationToken)
    {
        await consensus.AddPeerAsync(peer, cancellationToken);
        await remover.CancelRepinningAsync(peer, cancellationToken);
        var info = peer == self.Id ? await self.DescribeAsync(cancellationToken) : await remote.CallBackAsync(peer, cancellationToken);
        var own = self.Id.ToByteString();
        if (!info.ClusterPeers.Contains(own))
            info.ClusterPeers.Add(own);
        return info;
    }

    /// <summary>Removes a member; with <paramref name="force"/> even if it holds a last copy.</summary>
    public Task RemoveAsync(PeerId peer, CancellationToken cancellationToken, bool force = false) => remover.RemoveAsync(peer, force, cancellationToken);

    /// <summary>
    /// Collects garbage on this peer, or on all members; errors are returned per peer. Members that do not trust this peer are omitted. One follows the other,
    /// because an IPFS daemon pins and adds nothing meanwhile.
    /// </summary>
    public async Task<V1.ClusterRepoGcResponse> CollectGarbageAsync(bool local, CancellationToken cancellationToken)
    {
        var members = local ? [self.Id] : await consensus.PeersAsync(cancellationToken);
        var response = new V1.ClusterRepoGcResponse();
        foreach (var peer in members)
        {
            if (await CollectGarbageOfAsync(peer, local, cancellationToken) is { } collected)
                response.Peers.Add(collected);
        }

        return response;
    }

    /// <summary>Collects garbage of one member; null when it does not trust us.</summary>
    private async Task<V1.RepoGc?> CollectGarbageOfAsync(PeerId peer, bool local, CancellationToken cancellationToken)
    {
        var result = new V1.RepoGc
        {
            Peer = peer.ToByteString(),
            PeerName = peer == self.Id ? self.Name : metrics.PingOf(peer).PeerName,
        };
        try
        {
            result.Keys.Add(await (peer == self.Id ? daemon : remote.DaemonOf(peer)).RepoGcAsync(cancellationToken));
        }
        catch (ClusterException e) when (!local && e.Kind == ClusterErrorKind.NotTrusted && peer != self.Id)
        {
            return null;
        }
        catch (Exception e) when (!local && !cancellationToken.IsCancellationRequested)
        {
            // The results of the other members are returned nevertheless.
            result.Error = e.Message;
        }

        return result;
    }

    private async Task<V1.PeerInfo?> DescribeAsync(PeerId peer, CancellationToken timeout, CancellationToken cancellationToken)
    {
        try
        {
            return peer == self.Id ? await self.DescribeAsync(timeout) : await remote.IdAsync(peer, timeout);
        }
        catch (ClusterException e) when (e.Kind == ClusterErrorKind.NotTrusted && peer != self.Id)
        {
            return null;
        }
        catch (ClusterException e)
        {
            return new V1.PeerInfo { Id = peer.ToByteString(), Error = e.Message };
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            return new V1.PeerInfo { Id = peer.ToByteString(), Error = "context deadline exceeded" };
        }
    }
}
