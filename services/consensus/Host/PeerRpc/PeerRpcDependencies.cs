using Cluster.Consensus.Clients;
using Cluster.Consensus.Copies;
using Cluster.Consensus.Peerset;
using Cluster.Consensus.Pinning;
using Cluster.Consensus.Replication;
using Cluster.Consensus.Status;

namespace Cluster.Consensus.PeerRpc;

/// <summary>Dependencies of the served methods.</summary>
public sealed record PeerRpcDependencies(
    IConsensus Consensus, PinOperations Operations, IPinTracker Tracker, IIpfsConnector Daemon, LocalPeer Self, PeersetService Membership,
    GlobalStatus Status, PinInfoBuilder Reports, ClusterOptions Options, InboundUploads Uploads)
{
    /// <summary>The clock.</summary>
    public TimeProvider Time { get; init; } = TimeProvider.System;
}
