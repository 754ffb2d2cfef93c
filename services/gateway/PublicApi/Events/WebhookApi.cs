using Cluster.Contracts.Api.V1;
using Cluster.Gateway.Clients;
using Grpc.Core;

namespace Cluster.Gateway.PublicApi.Events;

/// <summary>Relays <c>WebhookService</c> to consensus. Listing is for administrators too: a URL may hold a token.</summary>
internal sealed class WebhookApi(ServiceClients peer) : WebhookService.WebhookServiceBase
{
    public ApiService Service => new(WebhookService.Descriptor, binder => WebhookService.BindService(binder, this));

    public override Task<CreateWebhookResponse> CreateWebhook(CreateWebhookRequest request, ServerCallContext context) =>
        RelayAsync(options => peer.Webhooks.CreateWebhookAsync(request, options), context);

    public override Task<ListWebhooksResponse> ListWebhooks(ListWebhooksRequest request, ServerCallContext context) =>
        RelayAsync(options => peer.Webhooks.ListWebhooksAsync(request, options), context);

    public override Task<DeleteWebhookResponse> DeleteWebhook(DeleteWebhookRequest request, ServerCallContext context) =>
        RelayAsync(options => peer.Webhooks.DeleteWebhookAsync(request, options), context);

    private Task<T> RelayAsync<T>(Func<CallOptions, AsyncUnaryCall<T>> send, ServerCallContext context) =>
        peer.UnaryAsync(context.Method, send, ServiceClients.CallDeadline, context.CancellationToken);
}
