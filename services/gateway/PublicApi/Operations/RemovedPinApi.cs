using System.Globalization;
using Cluster.Contracts;
using Cluster.Contracts.Api.V1;
using Cluster.Gateway.Clients;
using Cluster.Gateway.PublicApi.Pins;
using Grpc.Core;
using Ipld;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Gateway.PublicApi.Operations;

/// <summary>The handlers of <see cref="RemovedPinService"/>.</summary>
internal sealed class RemovedPinApi(ServiceClients clients) : RemovedPinService.RemovedPinServiceBase
{
    private const int MaxBatchSize = 1000;

    // Restores that run at the same time share a commit.
    private const int MaxConcurrentRestores = 64;

    public ApiService Service => new(RemovedPinService.Descriptor, binder => RemovedPinService.BindService(binder, this));

    public override async Task<ListRemovedPinsResponse> ListRemovedPins(ListRemovedPinsRequest request, ServerCallContext context)
    {
        var selection = request.PageToken.Length > 0 ? ParseToken(request.PageToken) : new();
        if (request.MaxAge is not null)
            selection.SinceNanos = OperationFields.ParseNanoseconds(request.MaxAge, "max_age");
        selection.NewestFirst = request.NewestFirst;
        await context.GetRequest().BeginListAsync();
        var query = request.Query.Trim();
        var pins = clients.ReadAsync(clients.Undo.ListRemoved, selection, context.CancellationToken)
            .SelectMany(ToMessages).Where(removed => Matches(removed.Pin, query));
        var response = new ListRemovedPinsResponse();
        response.NextPageToken = await StreamPages.FillAsync(response.RemovedPins, request.PageSize, pins, FormatToken);
        return response;
    }

    public override async Task<RemovedPin> GetRemovedPin(GetRemovedPinRequest request, ServerCallContext context) =>
        await clients.ReadAsync(clients.Undo.ListRemoved, Select(request.Cid), context.CancellationToken)
            .SelectMany(ToMessages).SingleAsync(context.CancellationToken);

    // The parts of sharded content precede its root.
    public override async Task<RemovedPin> RestorePin(RestorePinRequest request, ServerCallContext context) =>
        await clients.ReadAsync(clients.Undo.Restore, Select(request.Cid), context.CancellationToken)
            .SelectMany(ToMessages).LastAsync(context.CancellationToken);

    public override async Task<BatchPinsResponse> BatchRestorePins(BatchRestorePinsRequest request, ServerCallContext context)
    {
        if (request.Cids.Count > MaxBatchSize)
            throw ApiStatus.InvalidArgument("cids", $"a request has at most {MaxBatchSize} items, this one {request.Cids.Count}");
        PinResult[] results = [.. request.Cids.Select(cid => new PinResult { Cid = cid })];
        var options = new ParallelOptions { MaxDegreeOfParallelism = MaxConcurrentRestores, CancellationToken = context.CancellationToken };
        await Parallel.ForEachAsync(results, options, async (result, _) =>
        {
            try
            {
                result.ContentUnconfirmed = (await RestorePin(new() { Cid = result.Cid }, context)).ContentUnconfirmed;
            }
            catch (RpcException error)
            {
                result.Error = PinApi.ToError(error);
            }
        });
        return new() { Results = { results } };
    }

    public override async Task RestorePins(
        RestorePinsRequest request, IServerStreamWriter<RestorePinsResponse> responseStream, ServerCallContext context)
    {
        var selection = new V1.RemovedSelection { SinceNanos = OperationFields.ParseNanoseconds(request.MaxAge, "max_age") };
        await context.GetRequest().BeginListAsync();
        await foreach (var page in clients.ReadAsync(clients.Undo.Restore, selection, context.CancellationToken))
            await responseStream.WriteAsync(new() { RemovedPins = { ToMessages(page) } }, context.CancellationToken);
    }

    public override async Task<PurgePinResponse> PurgePin(PurgePinRequest request, ServerCallContext context)
    {
        var purge = new V1.PurgeRequest { Cid = ApiFields.ParseCid(request.Cid, "cid") };
        var response = await clients.SendAsync(clients.Undo.PurgeAsync, purge, context.CancellationToken);
        var peers = response.Items.Select(item =>
            new PeerPurge { Peer = ApiFields.FormatPeer(item.Peer), Purged = item.Result.Ended > 0, Error = item.Result.Error });
        return new() { Peers = { peers } };
    }

    private static bool Matches(Pin pin, string query) =>
        pin.Name.Contains(query, StringComparison.OrdinalIgnoreCase) || pin.Cid.StartsWith(query, StringComparison.Ordinal);

    private static V1.RemovedSelection Select(string cid) => new() { Cid = ApiFields.ParseCid(cid, "cid") };

    private static IEnumerable<RemovedPin> ToMessages(V1.RemovedPins page) => page.Items.Select(item => new RemovedPin
    {
        Pin = ApiPinMapper.ToApi(item.Pin),
        RemoveTime = item.RemovedAt.ToApi(),
        SkipReason = item.Skipped,
        ContentUnconfirmed = item.Unconfirmed,
        Remover = item.Pin.RemovedBy,
    });

    private static string FormatToken(RemovedPin last) =>
        string.Create(CultureInfo.InvariantCulture, $"{last.RemoveTime.Seconds}.{last.RemoveTime.Nanos}.{last.Pin.Cid}");

    private static V1.RemovedSelection ParseToken(string token) => token.Split('.', 3) is [var first, var second, var third]
        && long.TryParse(first, CultureInfo.InvariantCulture, out var seconds)
        && int.TryParse(second, CultureInfo.InvariantCulture, out var nanos)
        && Cid.TryParse(third, out var cid, out _)
            ? new() { AfterTime = new() { Seconds = seconds, Nanos = nanos }, AfterCid = cid.ToByteString() }
            : throw StreamPages.RejectToken();
}
