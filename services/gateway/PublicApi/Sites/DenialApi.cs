using Cluster.Contracts.Api.V1;
using Cluster.Gateway.Clients;
using Grpc.Core;

namespace Cluster.Gateway.PublicApi.Sites;

/// <summary>Relays <c>DenialService</c> to consensus. Listing is for administrators too, because it names the content.</summary>
internal sealed class DenialApi(ServiceClients peer) : DenialService.DenialServiceBase
{
    public ApiService Service => new(DenialService.Descriptor, binder => DenialService.BindService(binder, this));

    public override Task<CreateDenialResponse> CreateDenial(CreateDenialRequest request, ServerCallContext context) =>
        RelayAsync(options => peer.Denials.CreateDenialAsync(request, options), context);

    public override Task<ListDenialsResponse> ListDenials(ListDenialsRequest request, ServerCallContext context) =>
        RelayAsync(options => peer.Denials.ListDenialsAsync(request, options), context);

    public override Task<Denial> DeleteDenial(DeleteDenialRequest request, ServerCallContext context) =>
        RelayAsync(options => peer.Denials.DeleteDenialAsync(request, options), context);

    private Task<T> RelayAsync<T>(Func<CallOptions, AsyncUnaryCall<T>> send, ServerCallContext context) =>
        peer.UnaryAsync(context.Method, send, ServiceClients.CallDeadline, context.CancellationToken);
}
