using Cluster.Contracts;
using Cluster.Contracts.V1;
using Grpc.Core;
using KuboRpc;

namespace Cluster.Connector.Services;

/// <summary>The contract <c>ContentService</c>.</summary>
public sealed class ContentApiService(KuboClient client, IHostApplicationLifetime application) : ContentService.ContentServiceBase
{
    /// <inheritdoc/>
    public override async Task<VerifyContentResponse> VerifyContent(VerifyContentRequest request, ServerCallContext context)
    {
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(context.CancellationToken, application.ApplicationStopping);
        try
        {
            var damage = await client.FindDamageAsync(request.Cid.ToCid(), request.Direct, ended.Token);
            return new VerifyContentResponse { Damage = damage ?? string.Empty };
        }
        catch (Exception error) when (error is KuboException or OperationCanceledException)
        {
            throw GrpcErrors.Rpc(error);
        }
    }
}
