using Cluster.Consensus.Pinning;
using Cluster.Contracts;
using Cluster.Contracts.Api.V1;
using Cluster.Hosting.Clients;
using Cluster.Hosting.PublicApi;
using Ipld;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.Pins;

/// <summary>Plans the pins and unpins of the public API, which name a CID or a path.</summary>
internal sealed class PinWritePlanner(PinOperations operations)
{
    public static bool IsPath(string text) => text.Contains('/', StringComparison.Ordinal);

    /// <summary>Resolves the option <c>merge</c>. A path is resolved first, so that the pin that was read is the one written.</summary>
    public async Task<CreatePinRequest> MergeAsync(PinScope scope, CreatePinRequest request, CancellationToken cancellationToken)
    {
        if (request.Merge is null)
            return request;
        var cid = await ResolveAsync(request.Cid, cancellationToken);
        var options = await operations.FindClaimAsync(scope, cid, cancellationToken) is { } existing
            ? PinMerger.Merge(ApiPinMapper.ToApi(existing.ToMessage()), request.Options ?? new(), request.Merge)
            : request.Options;
        return new() { Cid = cid.ToString(), Options = options };
    }

    public async Task<PlannedWrite> PlanPinAsync(
        PinScope scope, CreatePinRequest request, PinWait? wait, CancellationToken cancellationToken)
    {
        request = await MergeAsync(scope, request, cancellationToken);
        var options = ApiPinMapper.ToMessage(request.Options);
        ApiLimits.ValidateWait(wait, options);
        var pin = new V1.PinRequest { Cid = (await ResolveAsync(request.Cid, cancellationToken)).ToByteString(), Options = options };
        return await operations.PlanPinAsync(scope, pin.ToModel(), uploadedBytes: null, cancellationToken);
    }

    /// <summary>Plans the unpin of exactly this CID. If only its other version is pinned, the error names that.</summary>
    public async Task<PlannedWrite> PlanUnpinAsync(PinScope scope, string text, CancellationToken cancellationToken)
    {
        text = text.TrimEnd('/').Split('/') is ["", "ipfs", var root] ? root : text;
        var cid = await ResolveAsync(text, cancellationToken);
        try
        {
            return await operations.PlanUnpinAsync(scope, cid, cancellationToken);
        }
        catch (ClusterException error) when (error.GetCause() == ErrorCause.NotPinned && !IsPath(text))
        {
            var found = cid.TryGetOtherVersion(out var other) ? await operations.FindAsync(scope, other, cancellationToken) : null;
            throw ServiceErrors.NotPinned(found?.Cid);
        }
    }

    private ValueTask<Cid> ResolveAsync(string text, CancellationToken cancellationToken) =>
        IsPath(text) ? operations.ResolveAsync(text, cancellationToken) : new(ApiFields.ParseCid(text, "cid").ToCid());
}
