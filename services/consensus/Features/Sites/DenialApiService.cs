using Cluster.Consensus.Replication;
using Cluster.Contracts.Api.V1;
using Google.Protobuf.WellKnownTypes;
using Grpc.Core;
using Ipld;
using DeniedCid = Cluster.Pinset.SystemRecords.DeniedCid;

namespace Cluster.Consensus.Sites;

/// <summary>The contract <c>ipfscluster.api.v1.DenialService</c>. The gateway checks the caller's role and relays it.</summary>
internal sealed class DenialApiService(DenialAdministration denials, IConsensus consensus) : DenialService.DenialServiceBase
{
    public override async Task<CreateDenialResponse> CreateDenial(CreateDenialRequest request, ServerCallContext context)
    {
        var cid = SiteApiService.ParseCid(request.Cid);
        var denial = await denials.AddAsync(context.GetScope(), cid, request.Reason, context.CancellationToken);
        var catalog = consensus.State.Sites.Current;
        var sites = catalog.Sites.Where(site => catalog.GetVersions(site.Id).Any(version => version.Cid.Multihash == cid.Multihash));
        Cid[] spellings = cid.TryGetOtherVersion(out var other) ? [cid, other] : [cid];
        return new()
        {
            Denial = ToMessage(denial),
            PinnedCids = { spellings.Where(consensus.State.Contains).Select(static pinned => pinned.ToString()) },
            Sites = { sites.Select(static site => site.Name) },
        };
    }

    public override async Task<ListDenialsResponse> ListDenials(ListDenialsRequest request, ServerCallContext context)
    {
        var mayLag = await consensus.SynchronizeForReadAsync(context.CancellationToken) == Freshness.MayLag;
        var all = consensus.State.Sites.Current.Denials.Values.OrderBy(static each => each.Created).ThenBy(static each => each.Cid);
        return new ListDenialsResponse { Denials = { all.Select(ToMessage) } }.WithLag(mayLag);
    }

    public override async Task<Denial> DeleteDenial(DeleteDenialRequest request, ServerCallContext context) =>
        ToMessage(await denials.RemoveAsync(context.GetScope(), SiteApiService.ParseCid(request.Cid), context.CancellationToken));

    private static Denial ToMessage(DeniedCid denial) =>
        new() { Cid = denial.Cid.ToString(), Reason = denial.Reason, Author = denial.Author, CreateTime = denial.Created.ToTimestamp() };
}
