using Cluster.Contracts;
using Cluster.Contracts.Api.V1;
using Cluster.Gateway.Clients;
using Grpc.Core;
using Ipld;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Gateway.PublicApi.Operations;

/// <summary>The handlers of <see cref="CopyService"/>.</summary>
internal sealed class CopyApi(ServiceClients clients) : CopyService.CopyServiceBase
{
    public ApiService Service => new(CopyService.Descriptor, binder => CopyService.BindService(binder, this));

    public override async Task<CountCopiesResponse> CountCopies(CountCopiesRequest request, ServerCallContext context) =>
        CopyMapper.ToMessage(
            await clients.SendLongAsync(clients.Census.CountCopiesAsync, new V1.CountCopiesRequest(), context.CancellationToken));

    public override async Task<CheckStopResponse> CheckStop(CheckStopRequest request, ServerCallContext context)
    {
        if (request.Peers.Count == 0)
            throw ApiStatus.InvalidArgument("peers", "name the peers that are to stop");
        var query = new V1.CountCopiesRequest { Stopping = { OperationFields.ParsePeers(request.Peers, "peers") } };
        var count = await clients.SendLongAsync(clients.Census.CountCopiesAsync, query, context.CancellationToken);
        return new()
        {
            Ok = count.LastCopies == 0,
            LastCopies = count.LastCopies,
            Verifying = count.Verifying,
            Peers = { CopyMapper.ToMessage(count).Peers },
        };
    }

    public override async Task<ListCopiesResponse> ListCopies(ListCopiesRequest request, ServerCallContext context)
    {
        var query = CreateQuery(request.StoppingPeers);
        query.Health = Enum.IsDefined(request.Health)
            ? (V1.PinHealth)request.Health
            : throw ApiStatus.InvalidArgument("health", "expected a value of PinHealth");
        if (request.PageToken.Length > 0)
            query.After = Cid.TryParse(request.PageToken, out var last, out _) ? last.ToByteString() : throw StreamPages.RejectToken();
        await context.GetRequest().BeginListAsync();
        var pins = clients.ReadAsync(clients.Census.ListCopies, query, context.CancellationToken)
            .SelectMany(page => page.Pins.Select(CopyMapper.ToMessage));
        var response = new ListCopiesResponse();
        response.NextPageToken = await StreamPages.FillAsync(response.Pins, request.PageSize, pins, pin => pin.Cid);
        return response;
    }

    public override async Task StreamCopies(
        StreamCopiesRequest request, IServerStreamWriter<StreamCopiesResponse> responseStream, ServerCallContext context)
    {
        var query = CreateQuery(request.StoppingPeers);
        await context.GetRequest().BeginListAsync();
        await foreach (var page in clients.ReadAsync(clients.Census.ListCopies, query, context.CancellationToken))
            await responseStream.WriteAsync(new() { Pins = { page.Pins.Select(CopyMapper.ToMessage) } }, context.CancellationToken);
    }

    public override async Task<CountedPin> GetCopies(GetCopiesRequest request, ServerCallContext context)
    {
        var cid = await clients.GetPinnedCidAsync(ApiFields.ParseCid(request.Cid, "cid"), context.CancellationToken);
        var query = new V1.GetCopiesRequest { Cid = cid };
        return CopyMapper.ToMessage((await clients.SendLongAsync(clients.Census.GetCopiesAsync, query, context.CancellationToken)).Pin);
    }

    public override Task<ScrubReport> StartScrub(StartScrubRequest request, ServerCallContext context) =>
        ScrubAsync(request.Cid, request.Peer, start: true, context.CancellationToken);

    public override Task<ScrubReport> GetScrub(GetScrubRequest request, ServerCallContext context) =>
        ScrubAsync(request.Cid, request.Peer, start: false, context.CancellationToken);

    private static V1.ListCopiesRequest CreateQuery(IEnumerable<string> stopping) =>
        new() { Stopping = { OperationFields.ParsePeers(stopping, "stopping_peers") } };

    private async Task<ScrubReport> ScrubAsync(string cid, string peer, bool start, CancellationToken cancellationToken)
    {
        var request = new V1.ScrubPeersRequest { Scrub = new() { Start = start }, Peer = OperationFields.ParseOptionalPeer(peer) };
        if (cid.Length > 0)
            request.Scrub.Cid = await clients.GetPinnedCidAsync(ApiFields.ParseCid(cid, "cid"), cancellationToken);
        var response = await clients.SendAsync(clients.Scrubs.ScrubPeersAsync, request, cancellationToken);
        return new() { Peers = { response.Items.Select(CopyMapper.ToMessage) } };
    }
}
