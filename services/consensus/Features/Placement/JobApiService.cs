using Cluster.Contracts.Api.V1;
using Cluster.Hosting.PublicApi;
using Google.Protobuf.WellKnownTypes;
using Grpc.Core;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.Placement;

/// <summary>The handlers of <see cref="JobService"/>.</summary>
internal sealed class JobApiService(JobRequests jobs) : JobService.JobServiceBase
{
    public override async Task<ListJobsResponse> ListJobs(ListJobsRequest request, ServerCallContext context)
    {
        var orders = await jobs.ListAsync(new V1.ListOrdersRequest(), context.CancellationToken);
        return new() { Jobs = { orders.Entries.Select(JobMapper.ToMessage) } };
    }

    public override Task<Empty> StartDrain(StartDrainRequest request, ServerCallContext context) =>
        StartAsync(JobType.Drain, request.Peer, 0, context);

    public override Task<MoveReport> GetDrain(GetDrainRequest request, ServerCallContext context) =>
        SurveyAsync(new() { Order = JobMapper.ToOrder(JobType.Drain, request.Peer) }, context);

    public override Task<Empty> CancelDrain(CancelDrainRequest request, ServerCallContext context) =>
        CancelAsync(JobType.Drain, request.Peer, context);

    public override Task<Empty> StartMaintenance(StartMaintenanceRequest request, ServerCallContext context) =>
        StartAsync(JobType.Maintenance, request.Peer, OperationFields.ParseNanoseconds(request.Duration, "duration"), context);

    public override Task<Empty> CancelMaintenance(CancelMaintenanceRequest request, ServerCallContext context) =>
        CancelAsync(JobType.Maintenance, request.Peer, context);

    public override Task<Empty> StartRebalance(StartRebalanceRequest request, ServerCallContext context) =>
        StartAsync(JobType.Rebalance, string.Empty, 0, context);

    public override Task<MoveReport> GetRebalance(GetRebalanceRequest request, ServerCallContext context) =>
        SurveyAsync(new() { Order = JobMapper.ToOrder(JobType.Rebalance, string.Empty) }, context);

    public override Task<Empty> CancelRebalance(CancelRebalanceRequest request, ServerCallContext context) =>
        CancelAsync(JobType.Rebalance, string.Empty, context);

    public override Task<Empty> StartRepair(StartRepairRequest request, ServerCallContext context) =>
        StartAsync(JobType.Repair, string.Empty, 0, context);

    public override Task<MoveReport> GetRepair(GetRepairRequest request, ServerCallContext context) =>
        SurveyAsync(new() { Order = JobMapper.ToOrder(JobType.Repair, string.Empty) }, context);

    public override Task<Empty> CancelRepair(CancelRepairRequest request, ServerCallContext context) =>
        CancelAsync(JobType.Repair, string.Empty, context);

    public override async Task<Empty> StartMove(StartMoveRequest request, ServerCallContext context)
    {
        var move = new V1.MovePinRequest
        {
            Cid = ApiFields.ParseCid(request.Cid, "cid"),
            Peers = { OperationFields.ParsePeers(request.Peers, "peers") },
        };
        await jobs.MoveAsync(move, context.CancellationToken);
        return new();
    }

    public override Task<MoveReport> GetMove(GetMoveRequest request, ServerCallContext context) =>
        SurveyAsync(new() { Cid = ApiFields.ParseCid(request.Cid, "cid") }, context);

    private async Task<Empty> StartAsync(JobType type, string peer, long nanoseconds, ServerCallContext context)
    {
        var request = new V1.StartOrderRequest { Order = JobMapper.ToOrder(type, peer), DurationNanoseconds = nanoseconds };
        await jobs.StartAsync(request, context.CancellationToken);
        return new();
    }

    private async Task<Empty> CancelAsync(JobType type, string peer, ServerCallContext context)
    {
        var request = new V1.CancelOrderRequest { Order = JobMapper.ToOrder(type, peer) };
        await jobs.CancelAsync(request, context.CancellationToken);
        return new();
    }

    private async Task<MoveReport> SurveyAsync(V1.SurveyMovesRequest request, ServerCallContext context) =>
        JobMapper.ToMessage(await jobs.SurveyAsync(request, context.CancellationToken));
}
