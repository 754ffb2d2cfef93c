using Cluster.Connector.Blocks;
using Cluster.Connector.Healing;
using Cluster.Contracts;
using Cluster.Contracts.V1;
using Google.Protobuf;
using Grpc.Core;

namespace Cluster.Connector.Services;

/// <summary>The contract <c>HealingService</c>.</summary>
public sealed class HealingApiService(
    ContentHealer healer, HashChecks checks, IBlockRepository repository, IHostApplicationLifetime application)
    : HealingService.HealingServiceBase
{
    /// <inheritdoc/>
    public override async Task<HealContentResponse> HealContent(HealContentRequest request, ServerCallContext context)
    {
        var (cid, check) = (request.Cid.ToCid(), checks.Create(request.Terms));
        var obstacle = await GrpcErrors.MapAsync(context, application, ended => healer.HealAsync(cid, request.Direct, check, ended));
        return new HealContentResponse { Obstacle = obstacle ?? string.Empty };
    }

    /// <inheritdoc/>
    public override Task<DescribeHealingResponse> DescribeHealing(DescribeHealingRequest request, ServerCallContext context) =>
        Task.FromResult(new DescribeHealingResponse { Note = healer.LongWay?.Describe() ?? string.Empty });

    /// <inheritdoc/>
    public override async Task<ReadBlockResponse> ReadBlock(ReadBlockRequest request, ServerCallContext context) =>
        await GrpcErrors.MapAsync(context, application, ended => repository.ReadAsync(request.Cid.ToCid(), ended)) is { } data
            ? new ReadBlockResponse { Data = UnsafeByteOperations.UnsafeWrap(data) }
            : new ReadBlockResponse();
}
