using System.Buffers.Text;
using Cluster.Consensus.Pinning;
using Cluster.Consensus.Search;
using Cluster.Consensus.Status;
using Cluster.Contracts;
using Cluster.Contracts.Api.V1;
using Cluster.Hosting.Clients;
using Cluster.Hosting.PublicApi;
using Google.Protobuf;
using Grpc.Core;
using Ipld;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.Pins;

/// <summary>
/// The handlers of <see cref="PinService"/>. They only validate the field <c>wait</c>. The gateway does the waiting, so that it outlasts
/// a restart of this service without repeating the write.
/// </summary>
internal sealed class PinApiService(
    PinOperations operations, PinWritePlanner planner, PinBatchRunner batches, PinEditor editor, PinQueries queries, GlobalStatus statuses,
    PinSizeReader sizes, ApiSteps steps) : PinService.PinServiceBase
{
    public override async Task<Pin> CreatePin(CreatePinRequest request, ServerCallContext context)
    {
        var scope = context.GetScope();
        var write = await planner.PlanPinAsync(scope, request, request.Wait, context.CancellationToken);
        await operations.WriteAsync(scope, write, context.CancellationToken);
        return ApiPinMapper.ToApi(write.ToMessage());
    }

    public override async Task<Pin> GetPin(GetPinRequest request, ServerCallContext context)
    {
        var query = new V1.SearchPinsRequest { Cid = ApiFields.ParseCid(request.Cid, "cid") };
        var page = await queries.SearchAsync(context.GetScope(), query, context.CancellationToken);
        var pin = page.Pins is [var found] ? ApiPinMapper.ToApi(found) : throw ServiceErrors.NotPinned();
        pin.Status = await GetStatusAsync(pin.Cid, context);
        pin.SizeBytes = pin.Status.SizeBytes;
        return pin;
    }

    public override async Task<Pin> UpdatePin(UpdatePinRequest request, ServerCallContext context) =>
        ToApi(await EditAsync(context.GetScope(), request, context.CancellationToken));

    public override async Task<Pin> DeletePin(DeletePinRequest request, ServerCallContext context)
    {
        ApiLimits.ValidateWait(request.Wait);
        var scope = context.GetScope().WithForce(request.Force).ForOwner(request.Owner);
        var write = await planner.PlanUnpinAsync(scope, request.Cid, context.CancellationToken);
        var pin = ToApi(await operations.WriteAsync(scope, write, context.CancellationToken));
        pin.Owners.Add(write.Remaining is null ? operations.ListLosingOwners(scope, write.Pin.Cid) : []);
        pin.Remaining = ToApi(write.Remaining);
        return pin;
    }

    public override async Task<PinStatus> RetryPin(RetryPinRequest request, ServerCallContext context)
    {
        ApiLimits.ValidateWait(request.Wait);
        await RetryAsync(context.GetScope(), request.Cid, context.CancellationToken);
        return await GetStatusAsync(request.Cid, context);
    }

    public override async Task<ListPinsResponse> ListPins(ListPinsRequest request, ServerCallContext context)
    {
        var page = await queries.SearchAsync(context.GetScope(), ApiPinMapper.ToMessage(request), context.CancellationToken);
        var response = new ListPinsResponse
        {
            Pins = { page.Pins.Select(ApiPinMapper.ToApi) },
            NextPageToken = Base64Url.EncodeToString(page.NextPageToken.Span),
            PreviousPageToken = Base64Url.EncodeToString(page.PreviousPageToken.Span),
            SearchedCount = page.SearchedCount,
            TotalCount = page.TotalCount,
        }.WithLag(page.MayLag);
        var showsOthers = request.Owner.Length > 0 && context.GetScope().Owner is null;
        foreach (var pin in response.Pins)
        {
            pin.Owner = request.Owner;
            pin.Editable = pin.Editable && !showsOthers;
        }

        await sizes.FillAsync(response.Pins, context.GetScope().Owner ?? request.Owner, context.CancellationToken);
        if (page.HasSiteContentCount)
            response.SiteContentCount = page.SiteContentCount;
        if (page.HasOldVersionCount)
            response.OldVersionCount = page.OldVersionCount;
        return response;
    }

    public override async Task<BatchGetPinStatusesResponse> BatchGetPinStatuses(
        BatchGetPinStatusesRequest request, ServerCallContext context)
    {
        ApiLimits.ThrowIfTooMany(request.Cids.Count, "cids", ApiLimits.MaxStatuses);
        string[] cids = [.. request.Cids.Distinct()];
        var counts = await CountEitherVersionAsync(Array.ConvertAll(cids, static cid => ApiFields.ParseCid(cid, "cids")), context);
        var byCid = cids.Zip(counts, ApiPinMapper.ToApi).ToDictionary(static status => status.Cid);
        return new() { Statuses = { request.Cids.Select(cid => byCid[cid]) } };
    }

    public override Task<ParsePinListResponse> ParsePinList(ParsePinListRequest request, ServerCallContext context) =>
        Task.FromResult(PinListReader.Read(request));

    public override async Task<BatchPinsResponse> BatchCreatePins(BatchCreatePinsRequest request, ServerCallContext context)
    {
        ApiLimits.ThrowIfTooMany(request.Requests.Count, "requests");
        if (request.Requests.Any(static item => item.Wait is not null))
            throw ApiStatus.InvalidArgument("requests.wait", "set the wait of the batch instead");
        ApiLimits.ValidateWait(request.Wait);
        var scope = context.GetScope();
        if (request.Requests.Any(static item => item.Merge is not null))
            await steps.RunAsync("Merge", planner.SynchronizeAsync, context.CancellationToken);
        return await batches.WriteAsync(scope, request.Requests.Select(MergeCid).Select(CreateWrite), context.CancellationToken);

        // Paths and invalid CIDs are left to their own plans, which can fail alone.
        CreatePinRequest MergeCid(CreatePinRequest item) =>
            item is { Merge: not null, OnlyStrengthen: false } && Cid.TryParse(item.Cid, out var cid, out _)
                ? planner.Merge(scope, item, cid)
                : item;

        PinBatchRunner.Write CreateWrite(CreatePinRequest item) =>
            new(item.Cid, item.CalculateSize(), token => planner.PlanPinAsync(scope, item, request.Wait, token), pin => new()
            {
                Cid = pin.Cid.ToString(),
                KeepsMoreCopies = item.Options is { } asked && pin.Options.Replication.Exceed(new(asked.MinCopies, asked.MaxCopies)),
            });
    }

    public override async Task<BatchPinsResponse> BatchUpdatePins(BatchUpdatePinsRequest request, ServerCallContext context)
    {
        ApiLimits.ThrowIfTooMany(request.Requests.Count, "requests");
        var scope = context.GetScope();
        var results = await batches.RunEachAsync(request.Requests, static item => item.Cid, RunAsync, context.CancellationToken);
        return new() { Results = { results } };

        async Task<PinResult> RunAsync(UpdatePinRequest item, CancellationToken cancellationToken) =>
            new() { Cid = (await EditAsync(scope, item, cancellationToken)).Cid.ToString() };
    }

    public override async Task<BatchPinsResponse> BatchCheckUnpins(BatchCheckUnpinsRequest request, ServerCallContext context)
    {
        ApiLimits.ThrowIfTooMany(request.Cids.Count, "cids");
        var scope = context.GetScope().ForOwner(request.Owner);
        await planner.SynchronizeAsync(context.CancellationToken);
        return new() { Results = { request.Cids.Select(cid => steps.CheckItem(cid, Check)) } };

        PinResult Check(Cid cid) => operations.Find(scope, cid) is null
            ? throw ServiceErrors.NotPinned()
            : new()
            {
                Remaining = ToApi(operations.FindRemaining(scope, cid)),
                Folders = { operations.ListEndangeredFolders(scope, cid) },
                Owners = { operations.ListLosingOwners(scope, cid) },
                Sites = { operations.ListLosingSites(scope, cid) },
                VersionSites = { operations.ListSitesLosingVersions(scope, cid) },
            };
    }

    public override Task<BatchPinsResponse> BatchDeletePins(BatchDeletePinsRequest request, ServerCallContext context)
    {
        ApiLimits.ThrowIfTooMany(request.Cids.Count, "cids");
        ApiLimits.ValidateWait(request.Wait);
        var scope = context.GetScope().WithForce(request.Force).ForOwner(request.Owner);
        return batches.WriteAsync(scope, request.Cids.Select(CreateWrite), context.CancellationToken);

        PinBatchRunner.Write CreateWrite(string cid)
        {
            PlannedWrite planned = default;
            return new(cid, cid.Length, PlanAsync, pin => Describe(pin, planned.Remaining));

            async Task<PlannedWrite> PlanAsync(CancellationToken token) => planned = await planner.PlanUnpinAsync(scope, cid, token);
        }

        // The options of a thousand pins may not fit into one message.
        PinResult Describe(Model.Pin pin, RemainingClaims? remaining) => new()
        {
            Cid = pin.Cid.ToString(),
            Pin = request.ReturnPins ? ToApi(pin with { Options = new() }) : null,
            Owners = { remaining is null ? operations.ListLosingOwners(scope, pin.Cid) : [] },
            Remaining = ToApi(remaining),
        };
    }

    public override async Task<BatchPinsResponse> BatchRetryPins(BatchRetryPinsRequest request, ServerCallContext context)
    {
        ApiLimits.ThrowIfTooMany(request.Cids.Count, "cids");
        ApiLimits.ValidateWait(request.Wait);
        var scope = context.GetScope();
        var results = await batches.RunEachAsync(
            request.Cids, static cid => cid, (cid, token) => RetryAsync(scope, cid, token), context.CancellationToken);
        return new() { Results = { results } };
    }

    private static Pin ToApi(Model.Pin pin) => ApiPinMapper.ToApi(pin.ToMessage());

    private static OtherParties? ToApi(RemainingClaims? remaining) =>
        remaining is null ? null : new() { Owners = { remaining.Owners }, Sites = { remaining.Sites } };

    private Task<Cid> ChooseCidAsync(PinScope scope, string text, CancellationToken cancellationToken) =>
        PinnedCid.ChooseAsync(text, cid => operations.FindAsync(scope, cid, cancellationToken));

    private async Task<Model.Pin> EditAsync(PinScope scope, UpdatePinRequest request, CancellationToken cancellationToken)
    {
        var edit = PinEdits.Parse(request);
        edit.Cid = (await ChooseCidAsync(scope, request.Cid, cancellationToken)).ToByteString();
        return await editor.EditAsync(scope, edit, cancellationToken);
    }

    private async Task<PinResult> RetryAsync(PinScope scope, string text, CancellationToken cancellationToken)
    {
        var cid = await ChooseCidAsync(scope, text, cancellationToken);
        var status = await statuses.RecoverAsync(scope, cid, local: false, cancellationToken);
        return status.InPinset || status.Peers.Any(static info => info.Status != V1.TrackerStatus.Unpinned)
            ? new() { Cid = cid.ToString() }
            : throw ServiceErrors.NotPinned();
    }

    private async Task<PinStatus> GetStatusAsync(string cid, ServerCallContext context) =>
        (await BatchGetPinStatuses(new() { Cids = { cid } }, context)).Statuses[0];

    /// <summary>Counts the copies of each CID or, if it has no pin, those of its other version.</summary>
    private async Task<V1.PinCount[]> CountEitherVersionAsync(ByteString[] cids, ServerCallContext context)
    {
        var counts = await CountAsync(cids, context);
        var others = new List<(int Index, ByteString Cid)>();
        for (var i = 0; i < cids.Length; i++)
        {
            if (counts[i].Pin is null && cids[i].ToCid().TryGetOtherVersion(out var other))
                others.Add((i, other.ToByteString()));
        }

        var substitutes = await CountAsync([.. others.Select(other => other.Cid)], context);
        foreach (var (other, count) in others.Zip(substitutes))
            counts[other.Index] = count;
        return counts;
    }

    private async Task<V1.PinCount[]> CountAsync(ByteString[] cids, ServerCallContext context) => cids.Length == 0
        ? []
        : [.. (await queries.CountAsync(context.GetScope(), new() { Cids = { cids } }, context.CancellationToken)).Counts];
}
