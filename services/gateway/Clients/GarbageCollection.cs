using Cluster.Contracts.V1;

namespace Cluster.Gateway.Clients;

/// <summary>Collects garbage in IPFS daemons. The removed CIDs can be too many for one message.</summary>
internal static class GarbageCollection
{
    /// <summary>Returns one result for each peer.</summary>
    public static async Task<ClusterRepoGcResponse> RunAsync(ServiceClients peer, bool local, CancellationToken cancellationToken)
    {
        var request = new ClusterRepoGcRequest { Local = local };
        TimeSpan timeout = ServiceClients.CollectionDeadline;
        var (call, more) = await peer.OpenAsync("RepoGc", o => peer.Cluster.StreamRepoGc(request, o), timeout, cancellationToken);
        using (call)
        {
            var response = new ClusterRepoGcResponse();
            for (; more; more = await call.ResponseStream.MoveNext(cancellationToken))
            {
                RepoGc part = call.ResponseStream.Current;
                if (part.Peer.IsEmpty)
                    response.Peers[^1].Keys.Add(part.Keys);
                else
                    response.Peers.Add(part);
            }

            return response;
        }
    }
}
