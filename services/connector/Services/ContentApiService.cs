using Cluster.Connector.Healing;
using Cluster.Connector.Reading;
using Cluster.Contracts;
using Cluster.Contracts.V1;
using Grpc.Core;
using KuboRpc;

namespace Cluster.Connector.Services;

/// <summary>The contract <c>ContentService</c>.</summary>
public sealed class ContentApiService(
    ContentVerifier verifier, KuboClient kubo, SharedWalks walks, KnownDamage damage, IHostApplicationLifetime application)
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

    private Task<VerifyContentResponse> VerifyAsync(VerifyContentRequest request, CancellationToken cancellationToken)
    {
        if (!request.SoundBase.IsEmpty || request.SoundPieces.Count > 0)
            return new DeltaVerifier(kubo).VerifyAsync(request, cancellationToken);
        var cid = request.Cid.ToCid();
        return request is { SharesList: true, Direct: false }
            ? walks.ShareAsync(cid, onBlock => verifier.VerifyAsync(cid, direct: false, request.Throttled, onBlock, cancellationToken))
            : verifier.VerifyAsync(cid, request.Direct, request.Throttled, cancellationToken);
    }
}
