using System.Collections.Concurrent;
using Cluster.Contracts;
using Cluster.Contracts.V1;
using Grpc.Core;
using Ipld;

namespace Cluster.Tracker.Tests.Service;

/// <summary>Names the prepared owners of removed content, whose quota is 100 bytes.</summary>
internal sealed class FakeFormerOwners : FormerOwnerService.FormerOwnerServiceBase
{
    public ConcurrentDictionary<Cid, string> Owners { get; } = [];

    public override Task<FindFormerOwnersResponse> FindFormerOwners(FindFormerOwnersRequest request, ServerCallContext context)
    {
        var items = request.Cids.Where(cid => Owners.ContainsKey(cid.ToCid()))
            .Select(cid => new FindFormerOwnersResponse.Types.Item { Cid = cid, Owner = Owners[cid.ToCid()], MaxBytes = 100 });
        return Task.FromResult(new FindFormerOwnersResponse { Items = { items } });
    }
}
