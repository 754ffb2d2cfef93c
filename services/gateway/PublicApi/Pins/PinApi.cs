using System.Buffers.Text;
using Cluster.Contracts.Api.V1;
using Cluster.Gateway.Clients;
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
    private readonly PinMerger _merger = new(peer);

    public ApiService Service => new(PinService.Descriptor, binder => PinService.BindService(binder, this));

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
        var pin = page.Pins is [var found] ? ApiPinMapper.ToApi(found) : throw PinLookup.CreateNotFound();
        pin.Status = await _statuses.ReadAsync(pin.Cid, null, context.CancellationToken);
        return pin;
    }

    public override async Task<Pin> UpdatePin(UpdatePinRequest request, ServerCallContext context)
    {
        var edit = PinEdits.Parse(request);
        edit.Cid = await peer.GetPinnedCidAsync(edit.Cid, context.CancellationToken);
        return ApiPinMapper.ToApi(await CallAsync("EditPin", call => peer.Cluster.EditPinAsync(edit, call), context.CancellationToken));
    }

    public override async Task<Pin> DeletePin(DeletePinRequest request, ServerCallContext context)
    {
        PinStatusReader.Validate(request.Wait);
        var pin = await UnpinAsync(request.Cid, request.Force, context.CancellationToken);
        return request.Wait is { } wait && await _statuses.WaitForUnpinsAsync([pin], wait, context.CancellationToken) is [{ } error]
            ? throw error
            : ApiPinMapper.ToApi(pin);
    }

    public override async Task<PinStatus> RetryPin(RetryPinRequest request, ServerCallContext context)
    {
        PinStatusReader.Validate(request.Wait);
        await RetryAsync(request.Cid, context.CancellationToken);
        return await _statuses.ReadAsync(request.Cid, request.Wait, context.CancellationToken);
    }

    public override async Task<ListPinsResponse> ListPins(ListPinsRequest request, ServerCallContext context)
    {
        var page = await SearchAsync(ApiPinMapper.ToMessage(request), context.CancellationToken);
        var response = new ListPinsResponse
        {
            Pins = { page.Pins.Select(ApiPinMapper.ToApi) },
            NextPageToken = Base64Url.EncodeToString(page.NextPageToken.Span),
            PreviousPageToken = Base64Url.EncodeToString(page.PreviousPageToken.Span),
            SearchedCount = page.SearchedCount,
            TotalCount = page.TotalCount,
        };
        if (page.HasSiteContentCount)
            response.SiteContentCount = page.SiteContentCount;
        return response;
    }

    public override async Task<BatchGetPinStatusesResponse> BatchGetPinStatuses(
        BatchGetPinStatusesRequest request, ServerCallContext context)
    {
        ThrowIfTooMany(request.Cids.Count, PinStatusReader.MaxCids, "cids");
        var statuses = await _statuses.ReadAsync(request.Cids, null, context.CancellationToken);
        return new BatchGetPinStatusesResponse { Statuses = { request.Cids.Select(cid => statuses[cid]) } };
    }

    public override async Task<BatchPinsResponse> BatchCreatePins(BatchCreatePinsRequest request, ServerCallContext context)
    {
        ThrowIfTooMany(request.Requests.Count, MaxBatchSize, "requests");
        if (request.Requests.Any(item => item.Wait is not null))
            throw ApiStatus.InvalidArgument("requests.wait", "set the wait of the batch instead");
        var (wait, cancellationToken) = (request.Wait, context.CancellationToken);
        PinStatusReader.Validate(wait);
        var items = await _merger.MergeCidsAsync(request.Requests, cancellationToken);
        RepeatedField<string> cids = [.. items.Select(item => item.Cid)];
        var batch = new PinCallBatch(peer, cids.Count);
        await batch.SendAsync(index => CreatePinCall(items[index], wait), cancellationToken);
        var keepsMore = new bool[cids.Count];
        var response = await RunBatchAsync(cids, WriteAsync, IsPath, wait, _statuses.WaitForCopiesAsync, cancellationToken);
        foreach (var (index, result) in response.Results.Index())
            result.KeepsMoreCopies = keepsMore[index];
        return response;

        async ValueTask<V1.Pin> WriteAsync(int index)
        {
            var pin = batch.GetPin(index) ?? await PinAsync(items[index], wait, cancellationToken);
            keepsMore[index] = items[index].Options is { } asked && pin.Options is { } kept
                && new Model.ReplicationFactors(kept.ReplicationFactorMin, kept.ReplicationFactorMax)
                    .Exceed(new(asked.MinCopies, asked.MaxCopies));
            return pin;
        }
    }

    public override async Task<BatchPinsResponse> BatchDeletePins(BatchDeletePinsRequest request, ServerCallContext context)
    {
        var (cids, cancellationToken) = (request.Cids, context.CancellationToken);
        Validate(cids, request.Wait);
        var batch = new PinCallBatch(peer, cids.Count);
        await batch.SendAsync(index => CreateUnpinCall(cids[index], request.Force), cancellationToken);
        return await RunBatchAsync(cids, WriteAsync, IsPath, request.Wait, _statuses.WaitForUnpinsAsync, cancellationToken);

        async ValueTask<V1.Pin> WriteAsync(int index) => batch.IsNotFound(index)
            ? throw await peer.ExplainNotFoundAsync(ApiFields.ParseCid(cids[index], "cid"), cancellationToken)
            : batch.GetPin(index) ?? await UnpinAsync(cids[index], request.Force, cancellationToken);
    }

    public override Task<BatchPinsResponse> BatchRetryPins(BatchRetryPinsRequest request, ServerCallContext context)
    {
        Validate(request.Cids, request.Wait);
        return RunBatchAsync(request.Cids, WriteAsync, _ => true, request.Wait, _statuses.WaitForCopiesAsync, context.CancellationToken);

        ValueTask<V1.Pin> WriteAsync(int index) => RetryAsync(request.Cids[index], context.CancellationToken);
    }

    public override Task<BatchPinsResponse> BatchWaitPins(BatchWaitPinsRequest request, ServerCallContext context)
    {
        var wait = request.Wait ?? new();
        Validate(request.Cids, wait);
        return RunBatchAsync(request.Cids, ParseAsync, _ => false, wait, _statuses.WaitForCopiesAsync, context.CancellationToken);

        ValueTask<V1.Pin> ParseAsync(int index) => new(new V1.Pin { Cid = ApiFields.ParseCid(request.Cids[index], "cids") });
    }

    private static bool IsPath(string text) => text.Contains('/', StringComparison.Ordinal);

    private static void ThrowIfTooMany(int count, int max, string field)
    {
        if (count > max)
            throw ApiStatus.InvalidArgument(field, $"a request has at most {max} items, this one {count}");
    }

    private static void Validate(RepeatedField<string> cids, PinWait? wait)
    {
        ThrowIfTooMany(cids.Count, MaxBatchSize, "cids");
        PinStatusReader.Validate(wait);
    }

    /// <summary>Validates a request and returns its call; null for a path, which has a method of its own.</summary>
    private static V1.Call? CreatePinCall(CreatePinRequest request, PinWait? wait)
    {
        var options = ApiPinMapper.ToMessage(request.Options);
        PinStatusReader.Validate(wait, options);
        return IsPath(request.Cid) ? null : new() { Pin = new() { Cid = ApiFields.ParseCid(request.Cid, "cid"), Options = options } };
    }

    private static V1.Call? CreateUnpinCall(string text, bool force) =>
        IsPath(text) ? null : new() { Unpin = new() { Cid = ApiFields.ParseCid(text, "cid"), Force = force } };

    internal static PinError ToError(RpcException error)
    {
        error = ApiStatus.WithDetails(error);
        return new() { Status = ApiStatus.GetName(error.StatusCode), Message = error.Status.Detail, Reason = ApiStatus.GetReason(error) };
    }

    private Task<T> CallAsync<T>(string name, Func<CallOptions, AsyncUnaryCall<T>> send, CancellationToken cancellationToken) =>
        peer.UnaryAsync(name, send, ServiceClients.CallDeadline, cancellationToken);

    private Task<V1.SearchPinsResponse> SearchAsync(V1.SearchPinsRequest request, CancellationToken cancellationToken) =>
        CallAsync("SearchPins", call => peer.Search.SearchPinsAsync(request, call), cancellationToken);

    private async ValueTask<V1.Pin> PinAsync(CreatePinRequest request, PinWait? wait, CancellationToken cancellationToken)
    {
        request = await _merger.MergeAsync(request, cancellationToken);
        if (CreatePinCall(request, wait) is { } pin)
            return (await peer.CallAsync(pin, cancellationToken)).Pin;
        var path = new V1.PinPathRequest { Path = request.Cid, Options = ApiPinMapper.ToMessage(request.Options) };
        return await CallAsync("PinPath", call => peer.Cluster.PinPathAsync(path, call), cancellationToken);
    }

    private async ValueTask<V1.Pin> UnpinAsync(string text, bool force, CancellationToken cancellationToken) =>
        CreateUnpinCall(text, force) is { } unpin
        ? await peer.UnpinAsync(unpin.Unpin.Cid, force, cancellationToken)
        : text.TrimEnd('/').Split('/') is ["", "ipfs", var root]
        ? await peer.UnpinAsync(ApiFields.ParseCid(root, "cid"), force, cancellationToken)
        : await CallAsync("UnpinPath", call => peer.Cluster.UnpinPathAsync(new() { Path = text, Force = force }, call), cancellationToken);

    private async ValueTask<V1.Pin> RetryAsync(string text, CancellationToken cancellationToken)
    {
        var cid = await peer.GetPinnedCidAsync(ApiFields.ParseCid(text, "cid"), cancellationToken);
        var status = (await peer.CallAsync(new() { Recover = new() { Cid = cid } }, cancellationToken)).Status;
        return status.InPinset || status.Peers.Any(info => info.Status != V1.TrackerStatus.Unpinned)
            ? new() { Cid = cid }
            : throw PinLookup.CreateNotFound();
    }

    private static async Task<BatchPinsResponse> RunBatchAsync(
        RepeatedField<string> items,
        Func<int, ValueTask<V1.Pin>> writeAsync,
        Func<string, bool> isSlow,
        PinWait? wait,
        Func<V1.Pin[], PinWait, CancellationToken, Task<RpcException?[]>> waitAsync,
        CancellationToken cancellationToken)
    {
        using var slots = new SemaphoreSlim(MaxConcurrentItems);
        var written = new V1.Pin?[items.Count];
        var results = await Task.WhenAll(items.Select(RunAsync));
        if (wait is not null)
        {
            var errors = await waitAsync([.. written.OfType<V1.Pin>()], wait, cancellationToken);
            foreach (var (result, error) in Array.FindAll(results, result => result.Error is null).Zip(errors))
                result.Error = error is null ? null : ToError(error);
        }

        return new BatchPinsResponse { Results = { results } };

        async Task<PinResult> RunAsync(string item, int index)
        {
            if (isSlow(item))
                await slots.WaitAsync(cancellationToken);
            try
            {
                var pin = written[index] = await writeAsync(index);

                // A wait may be long, and the options of a pin large.
                pin.Options = null;
                return new PinResult { Cid = ApiFields.FormatCid(pin.Cid) };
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
