using System.Buffers.Text;
using Cluster.Contracts.Api.V1;
using Cluster.Gateway.Clients;
using Cluster.Gateway.Http;
using Cluster.Gateway.Rest;
using Google.Protobuf;
using Google.Protobuf.Collections;
using Grpc.Core;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Gateway.PublicApi.Pins;

/// <summary>The handlers of <see cref="PinService"/>.</summary>
internal sealed class PinApi(ServiceClients peer) : PinService.PinServiceBase
{
    private const int MaxBatchSize = 1000;

    // For items that reach the IPFS daemon or other peers. Writes of CIDs all go at once, to share a commit.
    private const int MaxConcurrentItems = 16;

    private readonly PinStatusReader _statuses = new(peer);

    public ApiService Service => new(PinService.Descriptor, binder => PinService.BindService(binder, this), new()
    {
        [nameof(CreatePin)] = Permission.WritePins,
        [nameof(GetPin)] = Permission.ReadOwnPins,
        [nameof(DeletePin)] = Permission.WritePins,
        [nameof(RetryPin)] = Permission.WritePins,
        [nameof(ListPins)] = Permission.ReadOwnPins,
        [nameof(BatchGetPinStatuses)] = Permission.ReadOwnPins,
        [nameof(BatchCreatePins)] = Permission.WritePins,
        [nameof(BatchDeletePins)] = Permission.WritePins,
        [nameof(BatchRetryPins)] = Permission.WritePins,
    });

    public override async Task<Pin> CreatePin(CreatePinRequest request, ServerCallContext context)
    {
        var pin = ApiPinMapper.ToApi(await PinAsync(request, request.Wait, context.CancellationToken));
        if (request.Wait is not null)
            pin.Status = await _statuses.ReadAsync(pin.Cid, request.Wait, context.CancellationToken);
        return pin;
    }

    public override async Task<Pin> GetPin(GetPinRequest request, ServerCallContext context)
    {
        var page = await SearchAsync(new() { Cid = ApiFields.ParseCid(request.Cid, "cid") }, context.CancellationToken);
        var pin = page.Pins is [var found] ? ApiPinMapper.ToApi(found) : throw CreateNotFound();
        pin.Status = await _statuses.ReadAsync(pin.Cid, null, context.CancellationToken);
        return pin;
    }

    public override async Task<Pin> DeletePin(DeletePinRequest request, ServerCallContext context) =>
        ApiPinMapper.ToApi(await UnpinAsync(request.Cid, context.CancellationToken));

    public override async Task<PinStatus> RetryPin(RetryPinRequest request, ServerCallContext context)
    {
        PinStatusReader.Validate(request.Wait);
        await RetryAsync(request.Cid, context.CancellationToken);
        return await _statuses.ReadAsync(request.Cid, request.Wait, context.CancellationToken);
    }

    public override async Task<ListPinsResponse> ListPins(ListPinsRequest request, ServerCallContext context)
    {
        var page = await SearchAsync(ApiPinMapper.ToMessage(request), context.CancellationToken);
        return new ListPinsResponse
        {
            Pins = { page.Pins.Select(ApiPinMapper.ToApi) },
            NextPageToken = Base64Url.EncodeToString(page.NextPageToken.Span),
            PreviousPageToken = Base64Url.EncodeToString(page.PreviousPageToken.Span),
            SearchedCount = page.SearchedCount,
            TotalCount = page.TotalCount,
        };
    }

    public override async Task<BatchGetPinStatusesResponse> BatchGetPinStatuses(
        BatchGetPinStatusesRequest request, ServerCallContext context)
    {
        ThrowIfTooMany(request.Cids.Count, PinStatusReader.MaxCids, "cids");
        var statuses = await _statuses.ReadAsync(request.Cids, null, context.CancellationToken);
        return new BatchGetPinStatusesResponse { Statuses = { request.Cids.Select(cid => statuses[cid]) } };
    }

    public override Task<BatchPinsResponse> BatchCreatePins(BatchCreatePinsRequest request, ServerCallContext context)
    {
        ThrowIfTooMany(request.Requests.Count, MaxBatchSize, "requests");
        if (request.Requests.Any(item => item.Wait is not null))
            throw ApiStatus.InvalidArgument("requests.wait", "set the wait of the batch instead");
        var cancellationToken = context.CancellationToken;
        return RunBatchAsync([.. request.Requests.Select(item => item.Cid)], WriteAsync, IsPath, request.Wait, cancellationToken);

        async Task<ByteString> WriteAsync(int index) => (await PinAsync(request.Requests[index], request.Wait, cancellationToken)).Cid;
    }

    public override Task<BatchPinsResponse> BatchDeletePins(BatchDeletePinsRequest request, ServerCallContext context)
    {
        ThrowIfTooMany(request.Cids.Count, MaxBatchSize, "cids");
        var (cids, cancellationToken) = (request.Cids, context.CancellationToken);
        return RunBatchAsync(cids, async index => (await UnpinAsync(cids[index], cancellationToken)).Cid, IsPath, null, cancellationToken);
    }

    public override Task<BatchPinsResponse> BatchRetryPins(BatchRetryPinsRequest request, ServerCallContext context)
    {
        ThrowIfTooMany(request.Cids.Count, MaxBatchSize, "cids");
        var (cids, cancellationToken) = (request.Cids, context.CancellationToken);
        return RunBatchAsync(cids, index => RetryAsync(cids[index], cancellationToken), _ => true, request.Wait, cancellationToken);
    }

    private static bool IsPath(string text) => text.Contains('/', StringComparison.Ordinal);

    private static RpcException CreateNotFound() => new(new Status(StatusCode.NotFound, RestErrors.NotPinned));

    private static void ThrowIfTooMany(int count, int max, string field)
    {
        if (count > max)
            throw ApiStatus.InvalidArgument(field, $"a request has at most {max} items, this one {count}");
    }

    private static PinError ToError(RpcException error)
    {
        var status = ApiStatus.WithDetails(error).Status;
        return new PinError { Status = ApiStatus.GetName(status.StatusCode), Message = status.Detail };
    }

    private Task<T> CallAsync<T>(string name, Func<CallOptions, AsyncUnaryCall<T>> send, CancellationToken cancellationToken) =>
        peer.UnaryAsync(name, send, ServiceClients.CallDeadline, cancellationToken);

    private Task<V1.SearchPinsResponse> SearchAsync(V1.SearchPinsRequest request, CancellationToken cancellationToken) =>
        CallAsync("SearchPins", call => peer.Search.SearchPinsAsync(request, call), cancellationToken);

    private async ValueTask<V1.Pin> PinAsync(CreatePinRequest request, PinWait? wait, CancellationToken cancellationToken)
    {
        var options = ApiPinMapper.ToMessage(request.Options);
        PinStatusReader.Validate(wait, options);
        if (IsPath(request.Cid))
        {
            var path = new V1.PinPathRequest { Path = request.Cid, Options = options };
            return await CallAsync("PinPath", call => peer.Cluster.PinPathAsync(path, call), cancellationToken);
        }

        var pin = new V1.PinRequest { Cid = ApiFields.ParseCid(request.Cid, "cid"), Options = options };
        return (await peer.CallAsync(new() { Pin = pin }, cancellationToken)).Pin;
    }

    private async ValueTask<V1.Pin> UnpinAsync(string text, CancellationToken cancellationToken) => IsPath(text)
        ? await CallAsync("UnpinPath", call => peer.Cluster.UnpinPathAsync(new() { Path = text }, call), cancellationToken)
        : (await peer.CallAsync(new() { Unpin = new() { Cid = ApiFields.ParseCid(text, "cid") } }, cancellationToken)).Pin;

    private async Task<ByteString> RetryAsync(string text, CancellationToken cancellationToken)
    {
        var cid = ApiFields.ParseCid(text, "cid");
        var status = (await peer.CallAsync(new() { Recover = new() { Cid = cid } }, cancellationToken)).Status;
        return status.InPinset || status.Peers.Any(info => info.Status != V1.TrackerStatus.Unpinned) ? cid : throw CreateNotFound();
    }

    private async Task<BatchPinsResponse> RunBatchAsync(
        RepeatedField<string> items,
        Func<int, Task<ByteString>> writeAsync,
        Func<string, bool> isSlow,
        PinWait? wait,
        CancellationToken cancellationToken)
    {
        PinStatusReader.Validate(wait);
        using var slots = new SemaphoreSlim(MaxConcurrentItems);
        var results = await Task.WhenAll(items.Select(RunAsync));
        if (wait is not null)
        {
            var written = results.Where(result => result.Error is null).ToList();
            var statuses = await _statuses.ReadAsync(written.Select(result => result.Cid), wait, cancellationToken);
            foreach (var result in written)
                result.Error = PinStatusReader.GetError(statuses[result.Cid], wait) is { } error ? ToError(error) : null;
        }

        return new BatchPinsResponse { Results = { results } };

        async Task<PinResult> RunAsync(string item, int index)
        {
            if (isSlow(item))
                await slots.WaitAsync(cancellationToken);
            try
            {
                return new PinResult { Cid = ApiFields.FormatCid(await writeAsync(index)) };
            }
            catch (RpcException error)
            {
                return new PinResult { Cid = item, Error = ToError(error) };
            }
            finally
            {
                if (isSlow(item))
                    slots.Release();
            }
        }
    }
}
