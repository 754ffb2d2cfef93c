using Cluster.Consensus.Replication;
using Cluster.Consensus.Status;
using Cluster.Contracts;
using Cluster.Contracts.Api.V1;
using Cluster.Hosting.PublicApi;
using Grpc.Core;
using Ipld;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.Copies;

/// <summary>The handlers of <see cref="CopyService"/>.</summary>
internal sealed class CopyApiService(
    CopyQueries copies, ClusterScrubApiService scrubs, SpareReporter spare, CollectionPermission permission, CoverageSizer sizer,
    IConsensus consensus) : CopyService.CopyServiceBase
{
    public override async Task<CountCopiesResponse> CountCopies(CountCopiesRequest request, ServerCallContext context)
    {
        var summary = await copies.SummarizeAsync(new V1.CountCopiesRequest(), context.CancellationToken);
        var count = copies.ToApi(summary);
        if (count.Volunteers is { } coverage)
            await sizer.AddStatedSizesAsync(coverage, summary.Unsized, context.CancellationToken);
        return count;
    }

    public override async Task<CheckStopResponse> CheckStop(CheckStopRequest request, ServerCallContext context)
    {
        if (request.Peers.Count == 0)
            throw ApiStatus.InvalidArgument("peers", "name the peers that are to stop");
        var query = new V1.CountCopiesRequest { Stopping = { OperationFields.ParsePeers(request.Peers, "peers") } };
        if (request.Waited is { Seconds: < 0 })
            throw ApiStatus.InvalidArgument("waited", "expected a duration that is not negative, such as 600s");
        var waited = TimeSpan.FromSeconds(uint.CreateSaturating(request.Waited?.Seconds ?? 0));
        var count = await copies.SummarizeAsync(query, context.CancellationToken, request.Erase ? waited : null);
        return new()
        {
            Ok = count.LastCopies == 0,
            LastCopies = count.LastCopies,
            Verifying = count.Verifying,
            HashedBytes = count.HashedBytes,
            Peers = { copies.ToApi(count).Peers },
            Obstacles = { copies.ListObstacles(count) },
            Refusal = count.Refusal is { } refusal
                ? new() { Message = refusal.Message, Reason = refusal.Cause.ToName(), Metadata = { refusal.Facts.ToDictionary() } }
                : null,
        };
    }

    public override async Task<ListCopiesResponse> ListCopies(ListCopiesRequest request, ServerCallContext context)
    {
        var query = CreateQuery(request.StoppingPeers);
        query.Health = Enum.IsDefined(request.Health)
            ? (V1.PinHealth)request.Health
            : throw ApiStatus.InvalidArgument("health", "expected a value of PinHealth");
        if (request.SingleCopy && (query.Health != V1.PinHealth.Unspecified || query.Stopping.Count > 0))
            throw ApiStatus.InvalidArgument("single_copy", "it cannot be combined with health or stopping_peers");
        query.SingleCopy = request.SingleCopy;
        if (request.ByRisk)
            return await ListByRiskAsync(request, query, context.CancellationToken);
        if (request.PageToken.Length > 0)
            query.After = Cid.TryParse(request.PageToken, out var last, out _) ? last.ToByteString() : throw ApiStatus.InvalidPageToken();
        var response = new ListCopiesResponse();
        var filler = new PageFiller<CountedPin>(response.Pins, request.PageSize, pin => pin.Cid);
        await copies.ListAsync(
            query, page => Task.FromResult(copies.ToApi(page.Pins).All(filler.TryAdd)), context.CancellationToken);
        response.NextPageToken = filler.NextToken;
        return response;
    }

    public override Task StreamCopies(
        StreamCopiesRequest request, IServerStreamWriter<StreamCopiesResponse> responseStream, ServerCallContext context) =>
        copies.ListAsync(CreateQuery(request.StoppingPeers), async page =>
        {
            await responseStream.WriteAsync(new() { Pins = { copies.ToApi(page.Pins) } }, context.CancellationToken);
            return true;
        }, context.CancellationToken);

    public override async Task<CountedPin> GetCopies(GetCopiesRequest request, ServerCallContext context) =>
        copies.ToApi(await copies.GetAsync(await ChooseCidAsync(request.Cid, context), context.CancellationToken)).Single();

    public override Task<CountSpareCopiesResponse> CountSpareCopies(CountSpareCopiesRequest request, ServerCallContext context) =>
        spare.CountAsync(request.ListCids, context.CancellationToken);

    public override Task<AllowCollectionResponse> AllowCollection(AllowCollectionRequest request, ServerCallContext context) =>
        permission.GiveAsync(ApiFields.ParsePeer(request.Peer, "peer").ToPeerId(), request.Force, context.CancellationToken);

    public override Task<ScrubReport> StartScrub(StartScrubRequest request, ServerCallContext context) =>
        ScrubAsync(request.Cid, request.Peer, start: true, context);

    public override Task<ScrubReport> GetScrub(GetScrubRequest request, ServerCallContext context) =>
        ScrubAsync(request.Cid, request.Peer, start: false, context);

    private static V1.ListCopiesRequest CreateQuery(IEnumerable<string> stopping) =>
        new() { Stopping = { OperationFields.ParsePeers(stopping, "stopping_peers") } };

    private async Task<ListCopiesResponse> ListByRiskAsync(
        ListCopiesRequest request, V1.ListCopiesRequest query, CancellationToken cancellationToken)
    {
        var response = new ListCopiesResponse();
        var riskiest = new RiskPage(request.PageToken);
        var filler = new PageFiller<CountedPin>(response.Pins, request.PageSize, RiskPage.GetToken);
        await copies.ListAsync(query, page =>
        {
            riskiest.Add(page.Pins);
            return Task.FromResult(true);
        }, cancellationToken);
        response.NextPageToken = copies.ToApi(riskiest.Pins).All(filler.TryAdd) ? string.Empty : filler.NextToken;
        return response;
    }

    private Task<Cid> ChooseCidAsync(string text, ServerCallContext context) => PinnedCid.ChooseAsync(text, async cid =>
    {
        await consensus.SynchronizeAsync(context.CancellationToken);
        return consensus.State.Find(cid);
    });

    private async Task<ScrubReport> ScrubAsync(string cid, string peer, bool start, ServerCallContext context)
    {
        var request = new V1.ScrubPeersRequest { Scrub = new() { Start = start }, Peer = OperationFields.ParseOptionalPeer(peer) };
        if (cid.Length > 0)
            request.Scrub.Cid = (await ChooseCidAsync(cid, context)).ToByteString();
        var response = await scrubs.ScrubPeers(request, context);
        return new() { Peers = { response.Items.Select(CopyMapper.ToMessage) } };
    }
}
