using Cluster.Contracts.V1;
using Grpc.Core;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Routing;

namespace Cluster.Tracker.Tests.Service;

/// <summary>Makes rounds in which no member is missing.</summary>
internal sealed class FakeRounds : RoundService.RoundServiceBase
{
    public override Task<MakeRoundResponse> MakeRound(MakeRoundRequest request, ServerCallContext context) =>
        Task.FromResult(new MakeRoundResponse());

    /// <summary>Maps the services of consensus that a tracker needs.</summary>
    public static void MapWithState(IEndpointRouteBuilder routes)
    {
        routes.MapGrpcService<FakeState>();
        routes.MapGrpcService<FakeRounds>();
    }
}
