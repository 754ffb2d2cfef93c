using Cluster.Contracts.V1;
using Grpc.Core;

namespace Cluster.Gateway.Tests.PublicApi;

/// <summary>Names no holder, so that every read goes to the local connector.</summary>
internal sealed class FakeLocator : ServingService.ServingServiceBase
{
    public override Task<ContentLocation> Locate(LocateRequest request, ServerCallContext context) =>
        Task.FromResult(new ContentLocation());
}
