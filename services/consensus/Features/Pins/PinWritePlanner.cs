using Cluster.Consensus.Pinning;
using Cluster.Consensus.Replication;
using Cluster.Contracts;
using Cluster.Contracts.Api.V1;
using Cluster.Hosting.Clients;
using Cluster.Hosting.PublicApi;
using Ipld;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.Pins;

/// <summary>Plans the pins and unpins of the public API, which name a CID or a path.</summary>
internal sealed class PinWritePlanner(PinOperations operations, IConsensus consensus)
{
    public static bool IsPath(string text) => text.Contains('/', StringComparison.Ordinal);

    /// <summary>Waits until the pinset is current, which <see cref="Merge"/> needs.</summary>
    public Task<bool> SynchronizeAsync(CancellationToken cancellationToken) => consensus.SynchronizeAsync(cancellationToken).AsTask();

    /// <summary>Turns a request with the option <c>merge</c> into a plain one for this CID.</summary>
    public CreatePinRequest Merge(PinScope scope, CreatePinRequest request, Cid cid)
    {
        var options = operations.FindClaim(scope, cid) is { } existing
            ? PinMerger.Merge(ApiPinMapper.ToApi(existing.ToMessage()), request.Options ?? new(), request.Merge)
            : request.Options;
        return new() { Cid = cid.ToString(), Options = options };
    }

    public async Task<PlannedWrite> PlanPinAsync(
        PinScope scope, CreatePinRequest request, PinWait? wait, CancellationToken cancellationToken)
    {
        if (request is { Merge: not null, OnlyStrengthen: true })
            throw ApiStatus.InvalidArgument("only_strengthen", "it excludes merge, so leave one of them out");
        if (request.Merge is not null)
        {
            // A path is resolved only once, so that the pin that was read is the one that is written.
            var cid = await ResolveAsync(request.Cid, cancellationToken);
            await SynchronizeAsync(cancellationToken);
            request = Merge(scope, request, cid);
        }

        var options = ApiPinMapper.ToMessage(request.Options);
        ApiLimits.ValidateWait(wait, options);
        var pin = new V1.PinRequest { Cid = (await ResolveAsync(request.Cid, cancellationToken)).ToByteString(), Options = options };
        if (!request.OnlyStrengthen)
            return await operations.PlanPinAsync(scope, pin.ToModel(), uploadedBytes: null, cancellationToken);
        await SynchronizeAsync(cancellationToken);
        var purpose = new IntentPurpose.ByCid { OnlyStrengthens = true };
        return await operations.PlanAsync(new PinIntent(scope, pin.ToModel(), purpose), cancellationToken);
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
        catch (ClusterException error) when (error.GetCause() == ErrorCause.NotPinned && scope.Owner is { } owner && IsUnknown(owner))
        {
            throw new ClusterException(ClusterErrorKind.NotFound, "no user has the name that is given as the owner: see 'users ls'")
                .WithCause(ErrorCause.UserNotFound, ("user", owner[..Math.Min(owner.Length, 64)]));
        }
        catch (ClusterException error) when (error.GetCause() == ErrorCause.NotPinned && !IsPath(text))
        {
            var found = cid.TryGetOtherVersion(out var other) ? await operations.FindAsync(scope, other, cancellationToken) : null;
            throw ServiceErrors.NotPinned(found?.Cid);
        }
    }

    /// <summary>A removed user is known for as long as it has pins.</summary>
    private bool IsUnknown(string owner) =>
        !consensus.State.Access.Current.Users.ContainsKey(owner) && consensus.State.Owners.GetUsage(owner) == default;

    private ValueTask<Cid> ResolveAsync(string text, CancellationToken cancellationToken) =>
        IsPath(text) ? ResolvePathAsync(text, cancellationToken) : new(ApiFields.ParseCid(text, "cid").ToCid());

    /// <summary>The error of the IPFS daemon begins with its request and the status 500, also if the path is merely wrong.</summary>
    private async ValueTask<Cid> ResolvePathAsync(string path, CancellationToken cancellationToken)
    {
        try
        {
            return await operations.ResolveAsync(path, cancellationToken);
        }
        catch (ClusterException error) when (error.Kind != ClusterErrorKind.Unavailable)
        {
            var reason = error.Cause == ErrorCause.PathNotFound
                ? "the content has no such file or directory"
                : OlderPeerErrors.RemoveRequest(error.Message);
            throw new ClusterException(error.Kind, error.Cause, $"could not resolve the path: {reason}", error);
        }
    }
}
