using Cluster.Consensus.Replication;
using Cluster.Contracts;
using Cluster.Pinset.Claims;
using Grpc.Core;
using Ipld;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.Space;

/// <summary>Tells the tracker whose removed content it keeps. The history keeps those records as long as a grace lasts.</summary>
public sealed class FormerOwnerApiService(IConsensus consensus) : V1.FormerOwnerService.FormerOwnerServiceBase
{
    /// <inheritdoc/>
    public override Task<V1.FindFormerOwnersResponse> FindFormerOwners(V1.FindFormerOwnersRequest request, ServerCallContext context)
    {
        CopyLimits.ThrowIfTooMany(request.Cids.Count);
        var items = request.Cids.Select(cid => Find(cid.ToCid())).OfType<V1.FindFormerOwnersResponse.Types.Item>();
        return Task.FromResult(new V1.FindFormerOwnersResponse { Items = { items } });
    }

    /// <summary>Returns null if another party may miss the content too, because that party must not lose its grace early.</summary>
    private V1.FindFormerOwnersResponse.Types.Item? Find(Cid cid)
    {
        // Requests that have outlasted their pin show that an administrator has removed it.
        var state = consensus.State;
        if (state.History.Find(cid) is not { Pin: var pin } || ClaimRule.GetOwn(pin) is not null || state.Requests.GetTally(cid).Count > 0)
            return null;

        // The history lacks failed requests and replaced versions, but the pin names the user who asked for it first.
        var requests = state.History.Requests.Find(cid, TimeSpan.MaxValue).Select(static removed => removed.Request).ToList();
        if (requests.Exists(each => each.Owner != pin.Author) || !state.Access.Current.Users.TryGetValue(pin.Author, out var user))
            return null;

        var uploads = requests.Where(static each => each.Lineage is not null || each.RetainedSize == 0);
        return new()
        {
            Cid = cid.ToByteString(),
            Owner = user.Name,
            MaxBytes = (ulong)user.MaxBytes,
            UploadedBytes = (ulong)uploads.Select(static each => each.Size).DefaultIfEmpty().Max(),
            RequestedAt = requests.Select(static each => each.Id.Created).DefaultIfEmpty(pin.Timestamp)
                .Min(static time => time.ToDateTimeOffset()).ToMessage(),
        };
    }
}
