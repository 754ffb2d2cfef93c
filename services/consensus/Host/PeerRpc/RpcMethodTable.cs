using GoRpc;

namespace Cluster.Consensus.PeerRpc;

/// <summary>All methods of a peer, with their access rules.</summary>
public static class RpcMethodTable
{
    /// <summary>Methods that are a peer's own: known by name, refused to everyone else.</summary>
    private static readonly (string Service, string[] Methods)[] Closed =
    [
        ("Cluster",
        [
            "Pin", "Unpin", "PinPath", "UnpinPath", "Pins", "PinGet", "PeersWithFilter", "ConnectGraph", "Join", "StatusAll", "StatusAllLocal", "Status",
            "StatusLocal", "RecoverAll", "Recover", "BlockAllocate", "RepoGC", "SendInformerMetrics", "SendInformersMetrics", "Alerts",
            "BandwidthByProtocol", "IPFSID",
        ]),
        ("PinTracker", ["RecoverAll", "Track", "Untrack", "PinQueueSize"]),
        ("IPFSConnector", ["Pin", "Unpin", "PinLsCid", "PinLs", "ConfigKey", "BlockGet", "Resolve"]),
        ("Consensus", ["Peers"]),
        ("PeerMonitor", ["LatestMetrics", "MetricNames"]),
    ];

    /// <summary>The table of a peer.</summary>
    public static IEnumerable<RpcMethod> MethodsOf(PeerRpcDependencies parts) =>
        ClusterRpcApi.Of(parts)
            .Concat(PinTrackerRpcApi.Of(parts))
            .Concat(IpfsConnectorRpcApi.Of(parts))
            .Concat(ConsensusRpcApi.Of(parts))
            .Concat(Closed.SelectMany(service => service.Methods.Select(method => new ClosedMethod(new ServiceId(service.Service, method)))));
}
