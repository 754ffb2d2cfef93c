using Cluster.Contracts.Api.V1;
using Cluster.Gateway.Clients;
using Cluster.Gateway.PublicApi.Relay;
using Cluster.Hosting.PublicApi;
using Google.Protobuf;
using Google.Protobuf.Reflection;
using Grpc.Core;

namespace Cluster.Gateway.PublicApi.Waits;

/// <summary>
/// Waits after a write that has the field <c>wait</c>. A wait can last a day and must outlast a restart of consensus. If consensus did
/// the waiting, the call would have to be sent again, and its write could undo what another client has done in the meantime.
/// </summary>
internal sealed class PinWaitHook(ServiceClients peer) : IRelayHook
{
    private readonly PinStatusReader _statuses = new(peer);

    public bool AppliesTo(MethodDescriptor method) => method.Service == PinService.Descriptor;

    public async Task<IMessage> InvokeAsync(IMessage request, ServerCallContext context, UnaryServerMethod<IMessage, IMessage> send)
    {
        if (request is BatchDeletePinsRequest { Wait: not null } deletion)
            return await DeleteAsync(deletion, context, send);
        var response = await send(request, context);
        var cancellationToken = context.CancellationToken;
        switch (request, response)
        {
            case (CreatePinRequest { Wait: { } wait }, Pin pin):
                pin.Status = await _statuses.ReadAsync(pin.Cid, wait, cancellationToken);
                break;
            case (DeletePinRequest { Wait: { } wait, Owner: var owner }, Pin { Remaining: null } pin):
                var errors = await _statuses.WaitForUnpinsAsync([pin], wait, mayStay: owner.Length > 0, cancellationToken);
                return errors is [{ } error] ? throw error : pin;
            case (RetryPinRequest { Wait: { } wait }, PinStatus status):
                return await _statuses.ReadAsync(status.Cid, wait, cancellationToken);
            case (BatchCreatePinsRequest { Wait: { } wait }, BatchPinsResponse batch):
                await _statuses.WaitForCopiesAsync(batch, wait, cancellationToken);
                break;
            case (BatchRetryPinsRequest { Wait: { } wait }, BatchPinsResponse batch):
                await _statuses.WaitForCopiesAsync(batch, wait, cancellationToken);
                break;
        }

        return response;
    }

    private async Task<BatchPinsResponse> DeleteAsync(
        BatchDeletePinsRequest request, ServerCallContext context, UnaryServerMethod<IMessage, IMessage> send)
    {
        var batch = (BatchPinsResponse)await send(new BatchDeletePinsRequest(request) { ReturnPins = true }, context);
        var removed = batch.Results.Where(result => result is { Error: null, Remaining: null }).ToList();
        var errors = await _statuses.WaitForUnpinsAsync(
            [.. removed.Select(result => result.Pin)], request.Wait, mayStay: request.Owner.Length > 0, context.CancellationToken);
        foreach (var (result, error) in removed.Zip(errors))
            result.Error = error is null ? null : ApiStatus.ToPinError(error);
        foreach (var result in batch.Results)
            result.Pin = request.ReturnPins ? result.Pin : null;
        return batch;
    }
}
