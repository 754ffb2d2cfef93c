using System.Globalization;
using Cluster.Consensus.Replication;
using Cluster.Consensus.Search;
using Cluster.Contracts;
using Cluster.Contracts.Api.V1;
using Cluster.Hosting.PublicApi;
using Google.Protobuf.WellKnownTypes;
using Grpc.Core;
using Ipld;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.Undo;

/// <summary>The handlers of <see cref="RemovedPinService"/>.</summary>
internal sealed class RemovedPinApiService(UndoRequests undo, LocalPinReads reads, ApiSteps steps, TimeProvider timeProvider)
    : RemovedPinService.RemovedPinServiceBase
{
    // Restores that run at the same time share a commit.
    private const int MaxConcurrentRestores = 64;

    // The end of the year 9999.
    private const long MaxEndSeconds = 253_402_300_799;

    // Begins a page token that continues in the history of requests.
    private const string RequestMark = "r";

    public override async Task<ListRemovedPinsResponse> ListRemovedPins(ListRemovedPinsRequest request, ServerCallContext context)
    {
        var selection = request.PageToken.Length > 0 ? ParseToken(request.PageToken) : new();
        if (request.MaxAge is not null)
            selection.SinceNanos = OperationFields.ParseNanoseconds(request.MaxAge, "max_age");
        EndAt(selection, request.EndTime);
        selection.NewestFirst = request.NewestFirst;
        var query = request.Query.Trim();
        var scope = context.GetScope().ForOwner(request.Owner);
        var matchesName = NameFilter.Create(query);
        var matchesCid = NameFilter.CreateForCids(query);
        var mayLag = await reads.SynchronizeAsync(context.CancellationToken) == Freshness.MayLag;
        var pins = undo.List(scope, selection, context.CancellationToken).Select(item => ToMessage(item, scope))
            .Where(removed => matchesName(removed.Pin.Name) || matchesCid(removed.Pin.Cid));
        var response = new ListRemovedPinsResponse { EndTime = request.EndTime ?? timeProvider.GetUtcNow().ToTimestamp() };
        var filler = new PageFiller<RemovedPin>(response.RemovedPins, request.PageSize, FormatToken);
        if (!pins.All(filler.TryAdd))
            response.NextPageToken = filler.NextToken;
        return response.WithLag(mayLag);
    }

    public override async Task<RemovedPin> GetRemovedPin(GetRemovedPinRequest request, ServerCallContext context)
    {
        var scope = context.GetScope().ForOwner(request.Owner);
        return await reads.ReadAsync(freshness => Task.FromResult(Read(freshness == Freshness.MayLag)), context.CancellationToken);

        RemovedPin Read(bool mayLag) =>
            ToMessage(undo.List(scope, Select(request.Cid), context.CancellationToken).Single(), scope).WithLag(mayLag);
    }

    public override async Task<RemovedPin> RestorePin(RestorePinRequest request, ServerCallContext context) =>
        await RestoreAsync(
            context.GetScope().ForOwner(request.Owner).WithAdoption(request.AdoptPins), request.Cid, context.CancellationToken);

    public override async Task<BatchPinsResponse> BatchRestorePins(BatchRestorePinsRequest request, ServerCallContext context)
    {
        ApiLimits.ThrowIfTooMany(request.Cids.Count, "cids");
        PinResult[] results = [.. request.Cids.Select(cid => new PinResult { Cid = cid })];
        var options = new ParallelOptions { MaxDegreeOfParallelism = MaxConcurrentRestores, CancellationToken = context.CancellationToken };
        var scope = context.GetScope().ForOwner(request.Owner).WithAdoption(request.AdoptPins);
        await Parallel.ForEachAsync(results, options, async (result, token) =>
        {
            try
            {
                result.ContentUnconfirmed = (await RestoreAsync(scope, result.Cid, token)).ContentUnconfirmed;
            }
            catch (Exception error)
            {
                result.Error = ApiStatus.ToPinError(steps.Translate(error));
            }
        });
        return new() { Results = { results } };
    }

    public override async Task<BatchPinsResponse> BatchCheckRestores(BatchCheckRestoresRequest request, ServerCallContext context)
    {
        ApiLimits.ThrowIfTooMany(request.Cids.Count, "cids");
        var check = await undo.BeginChecksAsync(context.GetScope().ForOwner(request.Owner), context.CancellationToken);
        return new() { Results = { request.Cids.Select(cid => steps.CheckItem(cid, check)) } };
    }

    public override async Task RestorePins(
        RestorePinsRequest request, IServerStreamWriter<RestorePinsResponse> responseStream, ServerCallContext context)
    {
        var selection = new V1.RemovedSelection { SinceNanos = OperationFields.ParseNanoseconds(request.MaxAge, "max_age") };
        EndAt(selection, request.EndTime);
        var scope = context.GetScope().ForOwner(request.Owner).WithAdoption(request.AdoptPins);
        await foreach (var page in undo.RestoreAsync(scope, selection, context.CancellationToken))
        {
            var removed = page.Items.Select(item => ToMessage(item, scope));
            await responseStream.WriteAsync(new() { RemovedPins = { removed } }, context.CancellationToken);
        }
    }

    public override async Task<PurgePinResponse> PurgePin(PurgePinRequest request, ServerCallContext context)
    {
        var purge = new V1.PurgeRequest { Cid = ApiFields.ParseCid(request.Cid, "cid") };
        var response = await undo.PurgeAsync(purge, context.CancellationToken);
        var peers = response.Items.Select(static item => new PeerPurge
        {
            Peer = ApiFields.FormatPeer(item.Peer),
            Purged = item.Result.Ended > 0,
            Error = item.Result.Error,
            ErrorCause = item.Unreachable ? ErrorCause.PeerUnreachable.ToName() : string.Empty,
        });
        return new() { Peers = { peers } };
    }

    /// <summary>Makes a selection end at a time, from which its age then counts back.</summary>
    private void EndAt(V1.RemovedSelection selection, Timestamp? end)
    {
        if (end is null)
            return;
        if (end is not { Seconds: >= 0 and <= MaxEndSeconds, Nanos: >= 0 and < 1_000_000_000 })
            throw ApiStatus.InvalidArgument("end_time", "expected the end_time of a list of removed pins");
        selection.EndTime = new() { Seconds = end.Seconds, Nanos = end.Nanos };
        var elapsed = Math.Max(0, (timeProvider.GetUtcNow() - end.ToDateTimeOffset()).Ticks) * TimeSpan.NanosecondsPerTick;
        if (selection.SinceNanos > 0)
            selection.SinceNanos += Math.Min(elapsed, long.MaxValue - selection.SinceNanos);
    }

    // The parts of sharded content precede its root.
    private ValueTask<RemovedPin> RestoreAsync(PinScope scope, string cid, CancellationToken cancellationToken) =>
        undo.RestoreAsync(scope, Select(cid), cancellationToken)
            .Select(page => ToMessage(page.Items[^1], scope)).LastAsync(cancellationToken);

    private static V1.RemovedSelection Select(string cid) => new() { Cid = ApiFields.ParseCid(cid, "cid") };

    private static RemovedPin ToMessage(V1.RemovedPins.Types.Item item, PinScope scope)
    {
        var pin = ApiPinMapper.ToApi(item.Pin);
        pin.Owner = scope.Owner ?? string.Empty;
        pin.Owners.Add(item.Owners);
        return new()
        {
            Pin = pin,
            RemoveTime = item.RemovedAt.ToApi(),
            SkipReason = item.Skipped,
            ContentUnconfirmed = item.Unconfirmed,
            Remover = item.Pin.RemovedBy,
            StillPinned = item.StillPinned,
            OverQuota = item.OverQuota,
        };
    }

    private static string FormatToken(RemovedPin last) => (last.StillPinned || last.Pin.Owner.Length > 0 ? RequestMark : "")
        + string.Create(CultureInfo.InvariantCulture, $"{last.RemoveTime.Seconds}.{last.RemoveTime.Nanos}.{last.Pin.Cid}");

    private static V1.RemovedSelection ParseToken(string token)
    {
        var isRequest = token.StartsWith(RequestMark, StringComparison.Ordinal);
        return token[(isRequest ? RequestMark.Length : 0)..].Split('.', 3) is [var first, var second, var third]
            && long.TryParse(first, CultureInfo.InvariantCulture, out var seconds)
            && int.TryParse(second, CultureInfo.InvariantCulture, out var nanos)
            && Cid.TryParse(third, out var cid, out _)
                ? new() { AfterTime = new() { Seconds = seconds, Nanos = nanos }, AfterCid = cid.ToByteString(), AfterRequest = isRequest }
                : throw ApiStatus.InvalidPageToken();
    }
}
