using Cluster.Contracts.Api.V1;
using Cluster.Gateway.Clients;
using Cluster.Hosting.PublicApi;
using Grpc.Core;

namespace Cluster.Gateway.PublicApi.Waits;

/// <summary>The one method of <see cref="PinService"/> that only waits. <see cref="PinWaitHook"/> says why the gateway does that.</summary>
internal sealed class PinWaitApi(ServiceClients peer) : PinService.PinServiceBase
{
    private readonly PinStatusReader _statuses = new(peer);

    public ApiService Service => new(PinService.Descriptor, binder => PinService.BindService(binder, this));

    public override async Task<BatchPinsResponse> BatchWaitPins(BatchWaitPinsRequest request, ServerCallContext context)
    {
        ApiLimits.ThrowIfTooMany(request.Cids.Count, "cids");
        ApiLimits.ValidateWait(request.Wait);
        var response = new BatchPinsResponse { Results = { request.Cids.Select(Parse) } };
        await _statuses.WaitForCopiesAsync(response, request.Wait ?? new(), context.CancellationToken);
        return response;
    }

    private static PinResult Parse(string cid)
    {
        try
        {
            return new() { Cid = ApiFields.FormatCid(ApiFields.ParseCid(cid, "cids")) };
        }
        catch (RpcException error)
        {
            return new() { Cid = cid, Error = ApiStatus.ToPinError(error) };
        }
    }
}
