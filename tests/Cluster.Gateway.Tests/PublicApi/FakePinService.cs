using System.Collections.Concurrent;
using Cluster.Contracts.Api.V1;
using Cluster.Hosting.PublicApi;
using Grpc.Core;

namespace Cluster.Gateway.Tests.PublicApi;

/// <summary>The public methods for pins in consensus.</summary>
internal sealed class FakePinService : PinService.PinServiceBase
{
    public ConcurrentQueue<string> Written { get; } = new();

    /// <summary>Returns the good copies of any pin. Without it, statuses are not implemented.</summary>
    public Func<int>? CountCopies { get; set; }

    /// <summary>Returns the state of the one holder of any pin.</summary>
    public Func<PinCopy> GetCopy { get; set; } = static () => new();

    public override Task<Pin> GetPin(GetPinRequest request, ServerCallContext context) => throw ApiStatus.InvalidArgument("cid", "wrong");

    public override Task<BatchPinsResponse> BatchCreatePins(BatchCreatePinsRequest request, ServerCallContext context)
    {
        foreach (var item in request.Requests)
            Written.Enqueue(item.Cid);
        return Task.FromResult(new BatchPinsResponse { Results = { request.Requests.Select(item => new PinResult { Cid = item.Cid }) } });
    }

    public override Task<BatchGetPinStatusesResponse> BatchGetPinStatuses(BatchGetPinStatusesRequest request, ServerCallContext context)
    {
        if (CountCopies?.Invoke() is not { } good)
            return base.BatchGetPinStatuses(request, context);
        var statuses = request.Cids.Select(cid =>
            new PinStatus { Cid = cid, Found = true, NeededCopies = 1, GoodCopies = good, Copies = { GetCopy() } });
        return Task.FromResult(new BatchGetPinStatusesResponse { Statuses = { statuses } });
    }
}
