using Cluster.Contracts.Api.V1;
using Cluster.Hosting.PublicApi;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.Placement;

/// <summary>Converts jobs, which the internal contract calls orders, and their reports. Both use the same numbers.</summary>
internal static class JobMapper
{
    public static V1.PlacementOrder ToOrder(JobType type, string peer) => type is JobType.Drain or JobType.Maintenance
        ? new() { Type = (V1.OrderType)type, Peer = ApiFields.ParsePeer(peer, "peer") }
        : new() { Type = (V1.OrderType)type };

    public static Job ToMessage(V1.ListOrdersResponse.Types.Entry entry) => new()
    {
        Type = (JobType)entry.Order.Type,
        Peer = ApiFields.FormatPeer(entry.Order.Peer),
        StartTime = OperationFields.FromUnixSeconds(entry.SinceUnixSeconds),
        EndTime = OperationFields.FromUnixSeconds(entry.UntilUnixSeconds),
    };

    public static MoveReport ToMessage(V1.MoveReport report) => new()
    {
        Ordered = report.Ordered,
        Settled = report.Settled,
        Queued = report.Queued,
        Fetching = report.Fetching,
        Confirming = report.Confirming,
        Releasing = report.Releasing,
        Blocked = report.Blocked,
        RemainingBytes = report.Bytes,
        Pins = { report.Pins.Select(ToMessage) },
        Peers = { report.Peers.Select(ToMessage) },
    };

    private static PinMove ToMessage(V1.MoveReport.Types.Item pin) => new()
    {
        Cid = ApiFields.FormatCid(pin.Cid),
        Stage = (Contracts.Api.V1.MoveStage)pin.Stage,
        SourcePeers = { pin.From.Select(ApiFields.FormatPeer) },
        TargetPeers = { pin.To.Select(ApiFields.FormatPeer) },
        Obstacle = pin.Obstacle,
        ObstacleType = pin.ObstacleType,
        ObstaclePeer = ApiFields.FormatPeer(pin.ObstaclePeer),
    };

    private static PeerBalance ToMessage(V1.MoveReport.Types.Usage usage) => new()
    {
        Peer = ApiFields.FormatPeer(usage.Peer),
        CapacityBytes = usage.Capacity,
        UsedBytes = usage.Used,
        PlannedBytes = usage.Planned,
    };
}
