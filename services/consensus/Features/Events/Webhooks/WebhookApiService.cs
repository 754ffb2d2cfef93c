using Cluster.Contracts.Api.V1;
using Grpc.Core;

namespace Cluster.Consensus.Events;

/// <summary>The contract <c>WebhookService</c>.</summary>
internal sealed class WebhookApiService(WebhookRegistry webhooks) : WebhookService.WebhookServiceBase
{
    public override Task<CreateWebhookResponse> CreateWebhook(CreateWebhookRequest request, ServerCallContext context) =>
        webhooks.CreateAsync(request, context.CancellationToken);

    public override Task<ListWebhooksResponse> ListWebhooks(ListWebhooksRequest request, ServerCallContext context) =>
        Task.FromResult(new ListWebhooksResponse { Webhooks = { webhooks.List() } });

    public override async Task<DeleteWebhookResponse> DeleteWebhook(DeleteWebhookRequest request, ServerCallContext context)
    {
        await webhooks.DeleteAsync(request.Name, context.CancellationToken);
        return new();
    }
}
