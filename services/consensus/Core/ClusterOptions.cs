using Cluster.Model;
using Cluster.Model.Configuration;

namespace Cluster.Consensus;

/// <summary>Options of the cluster logic, from <c>service.json</c>.</summary>
public sealed record ClusterOptions
{
    /// <summary>Shown in ids and statuses.</summary>
    public string PeerName { get; init; } = string.Empty;

    /// <summary>The secret of the cluster; empty if it has none.</summary>
    public ReadOnlyMemory<byte> Secret { get; init; }

    /// <summary>Default for replication factors of 0 in a request.</summary>
    public ReplicationFactors DefaultReplication { get; init; } = ReplicationFactors.AllPeers;

    /// <summary>Whether changes through this peer are rejected.</summary>
    public bool FollowerMode { get; init; }

    /// <summary>Dead peers' pins stay where they are.</summary>
    public bool DisableRepinning { get; init; } = true;

    /// <summary>The path of the secret from which the IPNS keys of sites are derived; empty if this peer signs no names.</summary>
    public string NamesSecretPath { get; init; } = "";

    /// <summary>The readers to whom the peer's content gateway serves pins.</summary>
    public Contracts.Api.V1.GatewayAccess GatewayAccess { get; init; }

    /// <summary>Whether every peer that has the secret may change the pinset.</summary>
    public bool TrustsAllPeers { get; init; }

    /// <summary>The section <c>replicas</c>, which has the values and the defaults of the properties of the same names.</summary>
    public ReplicasSection Replicas { get; init; } = new();

    /// <summary>The setting <c>replicas.repair_delay</c>.</summary>
    public TimeSpan RepairDelay
    {
        get => Replicas.RepairDelay.ToTimeSpan();
        init => Replicas = Replicas with { RepairDelay = GoDuration.FromTimeSpan(value) };
    }

    /// <summary>The setting <c>replicas.scrub_interval</c>.</summary>
    public TimeSpan ScrubInterval
    {
        get => Replicas.ScrubInterval.ToTimeSpan();
        init => Replicas = Replicas with { ScrubInterval = GoDuration.FromTimeSpan(value) };
    }

    /// <summary>The setting <c>replicas.min_retention</c>.</summary>
    public TimeSpan MinRetention
    {
        get => Replicas.MinRetention.ToTimeSpan();
        init => Replicas = Replicas with { MinRetention = GoDuration.FromTimeSpan(value) };
    }

    /// <summary>The setting <c>replicas.scrub_bytes_per_second</c>.</summary>
    public long ScrubBytesPerSecond
    {
        get => Replicas.ScrubBytesPerSecond;
        init => Replicas = Replicas with { ScrubBytesPerSecond = value };
    }

    /// <summary>The setting <c>replicas.concurrent_moves</c>.</summary>
    public int ConcurrentMoves
    {
        get => Replicas.ConcurrentMoves;
        init => Replicas = Replicas with { ConcurrentMoves = value };
    }

    /// <summary>The setting <c>replicas.auto_rebalance</c>.</summary>
    public bool AutoRebalance
    {
        get => Replicas.AutoRebalance;
        init => Replicas = Replicas with { AutoRebalance = value };
    }

    /// <summary>The setting <c>replicas.gc_interval</c>.</summary>
    public TimeSpan GcInterval
    {
        get => Replicas.GcInterval.ToTimeSpan();
        init => Replicas = Replicas with { GcInterval = GoDuration.FromTimeSpan(value) };
    }

    /// <summary>Whether the peer leaves the cluster and removes its state when it stops.</summary>
    public bool LeaveOnShutdown { get; init; }

    /// <summary>Garbage is collected for requests to this peer only, not for those to other peers.</summary>
    public bool RepoGcClosed { get; init; }

    /// <summary>The network of the IPFS daemon if the peer runs that itself; otherwise null.</summary>
    public string? SupervisedNetwork { get; init; }

    /// <summary>Whether the operator runs the IPFS daemon, and the peer had never used one before this start.</summary>
    public bool IsFirstStart { get; init; }

    /// <summary>Whether peers connect their IPFS daemons. With a <c>connect_swarms_delay</c> of 0 the operator does that.</summary>
    public bool ConnectsIpfsDaemons { get; init; } = true;

    /// <summary>Whether the peer offers the Pinning Service API, whose lists need an index.</summary>
    public bool ServesPinningService { get; init; }

    /// <summary>Allocate to trusted peers only.</summary>
    public bool PinOnlyOnTrustedPeers { get; init; }

    /// <summary>Allocate to peers that are not trusted only.</summary>
    public bool PinOnlyOnUntrustedPeers { get; init; }

    /// <summary>The addresses of other peers that <c>--bootstrap</c> and <c>peer_addresses</c> tell this peer to join.</summary>
    public IReadOnlyList<string> JoinAddresses { get; init; } = [];

    /// <summary>Interval of the check for expired pins.</summary>
    public TimeSpan StateSyncInterval { get; init; } = TimeSpan.FromMinutes(5);

    /// <summary>Metrics to allocate by, the first one first.</summary>
    public IReadOnlyList<string> AllocateBy { get; init; } = ["tag:group", "freespace"];
}
