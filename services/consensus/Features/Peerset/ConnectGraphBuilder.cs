using Cluster.Consensus.Clients;
using Cluster.Consensus.Replication;
using Cluster.Contracts;
using Cluster.Hosting.Workers;
using Libp2p;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.Peerset;

/// <summary>
/// Builds the connection graph: requests from each member its connected members and the peers of its IPFS daemon. Requests run in parallel; a member that does
/// not respond in time has no links.
/// </summary>
internal sealed class ConnectGraphBuilder(
    IConsensus consensus, LocalPeer self, IIpfsConnector daemon, IRemotePeers remote, PeersetService membership, TimeProvider timeProvider)
{
    /// <summary>Timeout of a member, which itself waits up to 15 s for the others.</summary>
    private static readonly TimeSpan MemberTimeout = TimeSpan.FromSeconds(20);

    internal async Task<V1.ConnectGraphResponse> BuildAsync(CancellationToken cancellationToken)
    {
        var graph = new V1.ConnectGraphResponse { ClusterId = self.Id.ToByteString() };
        if (consensus.Leader is { } leader)
            graph.Leader = leader.ToByteString();
        var members = await consensus.PeersAsync(cancellationToken);
        var views = await Task.WhenAll(members.Select(peer => ViewOfAsync(peer, cancellationToken)));
        foreach (var view in views)
        {
            var id = view.Peer.ToString();
            graph.ClusterTrustLinks[id] = consensus.IsTrusted(view.Peer);
            graph.ClusterLinks[id] = new V1.ConnectGraphResponse.Types.Links();
            graph.ClusterLinks[id].To.Add(view.Links);
            if (view.Own is not { } own)
                continue;
            graph.IdToPeerName[id] = own.PeerName;
            if (view.Daemons is null)
                continue;
            graph.ClusterToIpfs[id] = own.Ipfs.Id;
            graph.IpfsLinks[own.Ipfs.Id] = new V1.ConnectGraphResponse.Types.Links();
            graph.IpfsLinks[own.Ipfs.Id].To.Add(view.Daemons);
        }

        return graph;
    }

    private async Task<PeerConnections> ViewOfAsync(PeerId peer, CancellationToken cancellationToken)
    {
        using var timeout = new Deadline(MemberTimeout, timeProvider, cancellationToken);
        var links = new List<string>();
        V1.PeerInfo? own = null;
        try
        {
            var seen = peer == self.Id ? membership.DescribeAllAsync(timeout.Token) : remote.MembersOfAsync(peer, timeout.Token);
            await foreach (var info in seen)
            {
                if (info.Error.Length > 0)
                    continue;
                if (info.Id.Span.SequenceEqual(peer.Bytes))
                    own = info;
                else if (PeerId.TryFromBytes(info.Id.Span, out var seenPeer, out _))
                    links.Add(seenPeer.ToString());
            }
        }
        catch (Exception e) when (IsNoAnswer(e, cancellationToken))
        {
            // Responses before the error count.
        }

        links.Sort(StringComparer.Ordinal);
        return new PeerConnections(peer, links, own, own?.Ipfs is { Error.Length: 0, Id.Length: > 0 } ? await DaemonsOfAsync(peer, timeout.Token, cancellationToken) : null);
    }

    private async Task<IReadOnlyList<string>> DaemonsOfAsync(PeerId peer, CancellationToken timeout, CancellationToken cancellationToken)
    {
        try
        {
            return await (peer == self.Id ? daemon : remote.DaemonOf(peer)).SwarmPeersAsync(timeout);
        }
        catch (Exception e) when (IsNoAnswer(e, cancellationToken))
        {
            // The IPFS daemon has no links in the graph.
            return [];
        }
    }

    private static bool IsNoAnswer(Exception e, CancellationToken cancellationToken) =>
        e is ClusterException || e is OperationCanceledException && !cancellationToken.IsCancellationRequested;

    private sealed record PeerConnections(PeerId Peer, List<string> Links, V1.PeerInfo? Own, IReadOnlyList<string>? Daemons);
}
