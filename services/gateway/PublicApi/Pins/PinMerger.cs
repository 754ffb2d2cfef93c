using Cluster.Contracts.Api.V1;
using Cluster.Gateway.Clients;
using Grpc.Core;
using Cid = Ipld.Cid;
using ReplicationFactors = Cluster.Model.ReplicationFactors;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Gateway.PublicApi.Pins;

/// <summary>Turns a request with <c>merge</c> into a plain one, by filling in the options that the existing pin has.</summary>
internal sealed class PinMerger(ServiceClients peer)
{
    /// <summary>Returns the options of a pin, changed where the request names something.</summary>
    public static PinOptions Merge(Pin existing, PinOptions given, PinMerge merge)
    {
        var factors = new ReplicationFactors(given.MinCopies, given.MaxCopies).CompleteWith(new(existing.MinCopies, existing.MaxCopies));
        var merged = new PinOptions
        {
            Name = given.Name.Length > 0 ? given.Name : existing.Name,
            Metadata = { existing.Metadata },
            MinCopies = factors.Minimum,
            MaxCopies = factors.Maximum,
            ExpireTime = given.ExpireTime ?? (merge.ReplaceExpiry ? null : existing.ExpireTime),
            PreferredPeers = { given.PreferredPeers },
            Origins = { existing.Origins.Union(given.Origins) },
            Direct = given.Direct || (!merge.ReplaceMode && existing is { Type: PinType.Data, MaxDepth: 0 }),
        };
        foreach (var (key, value) in given.Metadata)
            merged.Metadata[key] = value;
        return merged;
    }

    /// <summary>Merges the items of a batch that name a CID. The others are left for their own calls, which can fail alone.</summary>
    public Task<CreatePinRequest[]> MergeCidsAsync(IEnumerable<CreatePinRequest> requests, CancellationToken cancellationToken) =>
        Task.WhenAll(requests.Select(request => request.Merge is not null && Cid.TryParse(request.Cid, out _, out _)
            ? MergeAsync(request, cancellationToken).AsTask()
            : Task.FromResult(request)));

    /// <summary>Returns the plain request. A path is resolved first, so that the pin that was read is the one that is written.</summary>
    public async ValueTask<CreatePinRequest> MergeAsync(CreatePinRequest request, CancellationToken cancellationToken)
    {
        if (request.Merge is null)
            return request;
        var cid = request.Cid.Contains('/', StringComparison.Ordinal)
            ? (await ResolveAsync(request.Cid, cancellationToken)).Cid
            : ApiFields.ParseCid(request.Cid, "cid");
        var plain = new CreatePinRequest { Cid = ApiFields.FormatCid(cid), Options = request.Options };
        try
        {
            var call = new V1.Call { Allocation = new() { Cid = cid, OwnClaim = true } };
            var existing = (await peer.CallAsync(call, cancellationToken)).Pin;
            plain.Options = Merge(ApiPinMapper.ToApi(existing), request.Options ?? new(), request.Merge);
        }
        catch (RpcException error) when (error.StatusCode == StatusCode.NotFound)
        {
            // The pin is new, so there is nothing to keep.
        }

        return plain;
    }

    private Task<V1.ResolveResponse> ResolveAsync(string path, CancellationToken cancellationToken) => peer.UnaryAsync(
        "Resolve", call => peer.Connector.ResolveAsync(new() { Path = path }, call), ServiceClients.CallDeadline, cancellationToken);
}
