using Cluster.Consensus.Pinning;
using Cluster.Contracts;
using Cluster.Model;
using Cluster.Pinset;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.Deltas;

/// <summary>Pins the root of an upload, in one write that also keeps its base until the root has its copies. Thread-safe.</summary>
internal sealed class DeltaCommitter(PinStore state, PinOperations pins, UploadStore uploads, SourceHasher hasher)
{
    /// <summary>Returns the pin of an upload, with the peers that the gateway has chosen.</summary>
    public static Pin ReadPin(V1.Pin pin) => new V1.PinRequest { Cid = pin.Cid, Options = pin.Options, Preset = pin }.ToModel();

    /// <exception cref="ClusterException">The base or a piece has gone, or the pin is rejected.</exception>
    public async Task<PlannedWrite> CommitAsync(PinScope scope, V1.CommitDeltaRequest request, CancellationToken cancellationToken)
    {
        var root = ReadPin(request.Pin);
        var isBaseSound = await IsBaseSoundAsync(scope, root, request, cancellationToken);

        // A request with the size 0 would count as a pin by CID.
        var purpose = new IntentPurpose.Upload(Math.Max(1, request.Size)) { FollowsBase = request.Run is { TrustsBase: true } };
        var intent = new PinIntent(scope, root, purpose) { Sources = ReadSources(scope, request) with { IsBaseSound = isBaseSound } };
        return await pins.WriteAsync(intent, cancellationToken);
    }

    /// <summary>It does not wait for the hashes where <see cref="DerivationRule"/> has no use for them.</summary>
    private async Task<bool> IsBaseSoundAsync(PinScope scope, Pin root, V1.CommitDeltaRequest request, CancellationToken cancellationToken)
    {
        if (scope.Owner is not null || request.Run is null || request.Base.IsEmpty || request.Base == request.Pin.Cid)
            return false;
        return !KeepingRule.IsForSite(root.Options)
            && await hasher.IsBaseSoundAsync(request.Run, request.Base.ToCid(), root.Allocations ?? [], cancellationToken);
    }

    private IntentSources ReadSources(PinScope scope, V1.CommitDeltaRequest request)
    {
        using var snapshot = state.CreateSnapshot();
        var named = request.Base.ToOptionalCid();
        var used = uploads.GetUsedPieces(snapshot, scope, request.Upload, request.Pieces);
        var hasBase = BaseRule.IsWhole(BaseRule.Find(snapshot, scope, named));
        if (named.IsDefined && !hasBase && !request.HasResentBytes)
            throw DeltaErrors.SourceRemoved();
        return new()
        {
            Base = hasBase ? named : default,
            ResentBytes = request.HasResentBytes ? request.ResentBytes : null,
            Pieces = used,
            Upload = UploadStore.GetKey(scope, request.Upload),
        };
    }
}
