namespace Cluster.EndToEnd.Tests.Clusters;

/// <summary>The settings and steps that the tests of Raft's membership and leadership share.</summary>
internal static class RaftSteps
{
    /// <summary>Describes peers that share an IPFS daemon and connect directly, so that one can return at another address.</summary>
    public static ClusterBuilder Describe(int peers) => ClusterBuilder.DefaultPeers(peers).WithMode("raft").WithSharedIpfs()
        .With(PeerSettings.FailOverQuickly).With(PeerSettings.EnableStats).With(json => json["cluster"]!["state_sync_interval"] = "2s");

    /// <summary>Starts stopped peers at the same time.</summary>
    public static Task StartAsync(this IEnumerable<PeerProcess> peers) => Task.WhenAll(peers.Select(peer => peer.StartDaemonAsync()));

    /// <summary>Waits until a peer has stopped itself.</summary>
    public static Task HasEndedAsync(this LocalCluster cluster, PeerProcess peer) =>
        cluster.ShowsAsync(() => Task.FromResult(peer.Runs ? $"{peer.Id} still runs" : null));

    /// <summary>Waits until the given peers list a number of pins, or all peers if none is given.</summary>
    public static async Task HavePinsAsync(this LocalCluster cluster, int count, params PeerProcess[] peers)
    {
        foreach (var peer in peers.Length > 0 ? peers : cluster.Peers)
        {
            await cluster.ShowsAsync(async () =>
            {
                var pins = (await peer.LinesAsync("allocations")).Length;
                return pins == count ? null : $"{peer.Id} has {pins} of {count} pins";
            });
        }
    }

    public static async Task<PeerProcess> LeaderAsync(this LocalCluster cluster, PeerProcess asked)
    {
        var id = (await asked.JsonAsync("health/graph"))!["leader"]!.GetValue<string>();
        return cluster.Peers.Single(peer => peer.Id == id);
    }
}
