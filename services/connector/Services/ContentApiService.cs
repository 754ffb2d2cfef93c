using Cluster.Connector.Healing;
using Cluster.Contracts;
using Cluster.Contracts.V1;
using Grpc.Core;

namespace Cluster.Connector.Services;

/// <summary>The contract <c>ContentService</c>.</summary>
public sealed class ContentApiService(ContentVerifier verifier, IHostApplicationLifetime application) : ContentService.ContentServiceBase
{
    /// <inheritdoc/>
    public override Task<VerifyContentResponse> VerifyContent(VerifyContentRequest request, ServerCallContext context) =>
        GrpcErrors.MapAsync(
            context, application, ended => verifier.VerifyAsync(request.Cid.ToCid(), request.Direct, request.Throttled, ended));
}
