using Cluster.Consensus.Pinning;
using Cluster.Consensus.Replication;
using Cluster.Consensus.Sites;
using Cluster.Contracts;
using Cluster.Model;
using Cluster.Model.PinningService;
using Cluster.Pinset;
using Cluster.Pinset.Claims;
using Cluster.Pinset.SystemRecords;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.Deltas;

/// <summary>Pins the root of an upload, in one write that also keeps its base until the root has its copies. Thread-safe.</summary>
internal sealed class DeltaCommitter(PinStore state, PinOperations pins, UploadStore uploads, SourceHasher hasher)
{
    /// <summary>Returns the pin of an upload, with the peers that the gateway has chosen.</summary>
    public static Pin ReadPin(V1.Pin pin) => new V1.PinRequest { Cid = pin.Cid, Options = pin.Options, Preset = pin }.ToModel();

    /// <exception cref="ClusterException">The base or a piece has gone, or the pin is rejected.</exception>
    public async Task<Pin> CommitAsync(PinScope scope, V1.CommitDeltaRequest request, CancellationToken cancellationToken)
    {
        var isUpdate = await CanUpdateAsync(scope, request, cancellationToken);
        var upload = ReadUpload(scope, request);
        var write = scope.Owner is { } owner
            ? PlanRequest(owner, upload, UploadStore.GetKey(scope, request.Upload), followsBase: request.Run is { TrustsBase: true })
            : await PlanClaimAsync(scope, upload, isUpdate, cancellationToken);
        return await pins.WriteAsync(scope, write, cancellationToken);
    }

    /// <summary>
    /// Returns whether the holders may pin the root with Kubo's <c>pin/update</c>, which does not read the blocks of the base. That is not
    /// possible for content that counts against a quota, because reading the blocks is what measures it.
    /// </summary>
    private async Task<bool> CanUpdateAsync(PinScope scope, V1.CommitDeltaRequest request, CancellationToken cancellationToken)
    {
        if (scope.Owner is not null || request.Run is null || request.Base.IsEmpty || request.Base == request.Pin.Cid)
            return false;
        var root = ReadPin(request.Pin);
        return !state.Sites.Current.Sites.Any(site => SitePublisher.IsUpload(site, root.Options))
            && await hasher.IsBaseSoundAsync(request.Run, request.Base.ToCid(), root.Allocations ?? [], cancellationToken);
    }

    private DeltaUpload ReadUpload(PinScope scope, V1.CommitDeltaRequest request)
    {
        using var snapshot = state.CreateSnapshot();
        var (root, named) = (ReadPin(request.Pin), request.Base.ToOptionalCid());
        var needed = request.Pieces.Select(static piece => piece.ToCid()).ToHashSet();
        var used = uploads.ListUsablePieces(snapshot, scope, request.Upload).FindAll(piece => needed.Remove(piece.Cid));
        var hasBase = BaseRule.IsWhole(BaseRule.Find(snapshot, scope, named));
        if (needed.Count > 0 || (named.IsDefined && !hasBase && !request.HasResentBytes))
            throw DeltaErrors.SourceRemoved();

        if (hasBase)
            root = root with { Ancestry = PinAncestry.After(snapshot.Find(named), root.Cid) };

        // A request with the size 0 would count as a pin by CID.
        var resent = request.HasResentBytes ? request.ResentBytes : (long?)null;
        return new(root, Math.Max(1, request.Size), hasBase && named != root.Cid ? named : default, used, resent);
    }

    /// <summary>
    /// A hidden request keeps the base of a user, so that it counts against the quota for as long as it is needed. It comes without a hold,
    /// which would undo an unpin of the base that this peer has not heard of.
    /// </summary>
    private PlannedWrite PlanRequest(string owner, DeltaUpload upload, UploadKey key, bool followsBase)
    {
        var charge = upload.GetCharge(IsVersion(owner, upload), content => state.Owners.GetCharge(owner, content));
        var planned = pins.Owned.PlanPin(owner, upload.Root, upload.ReceivedBytes, charge, followsBase);
        var write = pins.KeepReceivers(planned, upload.Root.Allocations);
        var successor = write.Charge!.Request;
        using var snapshot = state.CreateSnapshot();
        if (!upload.NeedsBase || snapshot.Requests.ListChildren(successor.Id.ToEntryCid()).Any(kept => kept.HeldCid == upload.Base))
            return write;

        var paid = snapshot.Owned.GetCharge(owner, upload.Base);
        var keeper = new PinningRequest
        {
            Id = pins.Requests.CreateId(),
            Cid = upload.Base,
            Owner = owner,
            Replication = (snapshot.Find(upload.Base) ?? throw DeltaErrors.SourceRemoved()).Options.Replication,
            Size = paid.UploadedBytes,
            RetainedSize = paid.WholeBytes,
            Lineage = paid.Lineage,
            Parent = successor.Id.ToEntryCid(),
            Upload = key.Cid,
        };
        return write with
        {
            Operations = [.. write.Operations, StateOperation.Put(keeper.ToPin())],
            Charge = write.Charge with { Growth = write.Charge.Growth with { Hidden = 1 } },
        };
    }

    /// <summary>An administrator's unpin overrides all requests, so the pin names its base as an update does. Trackers keep that.</summary>
    private async Task<PlannedWrite> PlanClaimAsync(PinScope scope, DeltaUpload upload, bool isUpdate, CancellationToken cancellationToken)
    {
        // A repeated request must not erase the base that the first one has recorded.
        var earlier = state.Find(upload.Root.Cid) is { } shown ? ClaimRule.GetOwn(shown) : null;
        var parent = upload.Base.IsDefined ? upload.Parent : RequestedContent.FindBase(earlier?.Options.Metadata);
        var write = await pins.PlanPinAsync(scope, upload.Root, upload.ReceivedBytes, cancellationToken);
        if (parent is null)
            return write;

        var claim = write.Operations.Single().Pin!;
        var options = claim.Options with
        {
            PinUpdate = upload.NeedsBase ? upload.Base : claim.Options.PinUpdate,
            Metadata = isUpdate ? claim.Options.Metadata : RequestedContent.RecordBase(claim.Options.Metadata, parent.Value),
        };
        return write with { Operations = [StateOperation.Put(claim with { Options = options })] };
    }

    private bool IsVersion(string owner, DeltaUpload upload)
    {
        var catalog = state.Sites.Current;
        return catalog.Sites.Any(site => site.Owner == owner
            && SitePublisher.IsUpload(site, upload.Root.Options)
            && catalog.GetVersions(site.Id).Any(version => version.Cid == upload.Base));
    }
}
