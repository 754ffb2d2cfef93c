using Cluster.Connector.Blocks;
using Cluster.Connector.Healing;
using Cluster.Contracts.V1;
using Grpc.Core;
using KuboRpc;

namespace Cluster.Connector.Services;

/// <summary>The contract <c>ContentService</c>.</summary>
public sealed class ContentApiService(
    ContentVerifier verifier, KuboClient kubo, BlockIndex index, KnownDamage damage, IHostApplicationLifetime application)
    : ContentService.ContentServiceBase
{
    /// <inheritdoc/>
    public override Task<VerifyContentResponse> VerifyContent(VerifyContentRequest request, ServerCallContext context) =>
        GrpcErrors.MapAsync(context, application, async ended =>
        {
            var response = await VerifyAsync(request, ended);
            if (response.Damage.Length > 0)
                damage.OnFound();
            return response;
        });

    /// <inheritdoc/>
    public override Task<GetCheckProgressResponse> GetCheckProgress(GetCheckProgressRequest request, ServerCallContext context) =>
        GrpcErrors.MapAsync(context, application, verifier.GetProgressAsync);

    private Task<VerifyContentResponse> VerifyAsync(VerifyContentRequest request, CancellationToken cancellationToken) =>
        !request.SoundBase.IsEmpty || request.SoundPieces.Count > 0
            ? new DeltaVerifier(kubo, index).VerifyAsync(request, cancellationToken)
            : verifier.VerifyAsync(request, cancellationToken);
}
