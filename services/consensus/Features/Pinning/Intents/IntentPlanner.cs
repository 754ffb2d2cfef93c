using System.Diagnostics;
using Cluster.Consensus.Replication;
using Cluster.Model;
using Cluster.Model.PinningService;
using Cluster.Pinset;
using Cluster.Pinset.Claims;
using Cluster.Pinset.SystemRecords;
using Ipld;
using Libp2p;

namespace Cluster.Consensus.Pinning;

/// <summary>
/// Turns an intent into operations. It alone chooses between the administrator's pin and a request. Callers may add operations to its
/// plan, and never change one. Thread-safe.
/// </summary>
internal sealed class IntentPlanner(
    PinStore state, PinPlanner pins, RequestPlanner requests, OwnedPinPlanner owned, ShardPlanner shards, LoweringPlanner lowering,
    IUploadPlacement placement)
{
    /// <summary>Completes at once, unless the write lowers the number of holders or changes the parts of a sharded file.</summary>
    public ValueTask<PlannedWrite> PlanAsync(PinIntent intent, CancellationToken cancellationToken)
    {
        var predecessor = FindPredecessor(intent);
        var derivation = DerivationRule.AppliesTo(intent) || predecessor.IsDefined ? Derive(intent, predecessor) : Derivation.None;
        if (derivation.Ancestry is { } ancestry)
            intent = intent with { Root = intent.Root with { Ancestry = ancestry } };
        return intent.Purpose switch
        {
            IntentPurpose.ByCid or IntentPurpose.Edit or IntentPurpose.Upload or IntentPurpose.Change or IntentPurpose.Renewal =>
                intent.Scope.Owner is { } owner
                    ? new(PlanRequest(owner, intent, derivation))
                    : PlanClaimAsync(intent, derivation, cancellationToken),
            IntentPurpose.Piece piece =>
                new(PlanHidden(intent.Scope.Owner ?? "", requests.CreateId(), intent.Root, piece.Key.Cid, piece.Bytes, charge: null)),
            IntentPurpose.SiteVersion(var site, var id) =>
                new(PlanHidden(site.Owner, id, intent.Root, site.RecordCid, derivation.UploadedBytes ?? 0, derivation.Charge)),
            IntentPurpose.Undo undo => new(MarkRestored(PlanUndo(intent.Scope, intent.Root, undo))),
            IntentPurpose.Restore restore => new(MarkRestored(KeepReceivers(new(intent.Root, restore.Claims), intent.Root.Allocations))),
        };
    }

    /// <summary>Returns the folder whose newest version a <c>pin update</c> may make; null if it has no such name.</summary>
    public FolderKey? FindUpdatedFolder(in PinIntent intent)
    {
        var options = intent.Root.Options;
        if (intent.Purpose is not IntentPurpose.ByCid || !options.PinUpdate.IsDefined || options.PinUpdate == intent.Root.Cid)
            return null;
        var owner = intent.Scope.Owner ?? "";
        using var snapshot = state.CreateSnapshot();
        var name = options.Name.Length > 0 ? options.Name : FolderNames.FindClaim(snapshot, owner, options.PinUpdate)?.Options.Name;
        return snapshot.Folders.Find(new(owner, name ?? ""))?.Key;
    }

    /// <summary>Returns the bytes that came with the intent of a listed pin; null if its content is named by its CID.</summary>
    private static long? GetUploadedBytes(IntentPurpose purpose) => purpose switch
    {
        IntentPurpose.Upload upload => upload.Bytes,
        IntentPurpose.Change change => change.Bytes,
        _ => null,
    };

    private static PlannedWrite CreatePut(in ClaimPlan plan) =>
        new(plan.Shown, [StateOperation.Put(plan.Claim) with { Join = plan.Join }]) { Existing = plan.Existing };

    private static ClaimJoin GetJoin(Overwrite overwrite) => overwrite switch
    {
        Overwrite.Replace => ClaimJoin.None,
        Overwrite.Version => ClaimJoin.Borrowing,
        _ => ClaimJoin.Relabeling,
    };

    private static bool ChangesShards(Pin before, Pin root) => before.Reference != root.Reference
        || before.Options.Replication != root.Options.Replication || before.Options.ExpireAt != root.Options.ExpireAt;

    private static bool IsStrengthening(StateOperation operation, Cid content) =>
        operation.Kind == StateOperationKind.Strengthen && operation.Cid == content;

    private static PlannedWrite ChangeStrengthening(PlannedWrite write, Func<Pin, Pin> change) => write with
    {
        Operations = Array.ConvertAll(
            write.Operations, each => IsStrengthening(each, write.Pin.Cid) ? StateOperation.Strengthen(change(each.Pin!)) : each),
    };

    private Overwrite GetOverwrite(in PinIntent intent)
    {
        var options = intent.Root.Options;
        return intent.Purpose switch
        {
            IntentPurpose.ByCid { OnlyStrengthens: true } => WouldEndWithVersion(intent) ? Overwrite.Update : Overwrite.Upload,

            // An update of a CID to itself is the way of v1.1.6 to edit its name and its expiry.
            IntentPurpose.ByCid when !options.PinUpdate.IsDefined || options.PinUpdate == intent.Root.Cid => Overwrite.Replace,
            IntentPurpose.ByCid => IsUpdateOfHead(intent) ? Overwrite.Version : Overwrite.Update,
            IntentPurpose.Edit => Overwrite.Replace,

            // A refused publication removes the pin that has the name of its upload, so an earlier pin must not get that name.
            IntentPurpose.Upload when KeepingRule.IsForSite(options) || MayBecomeVersion(intent) => Overwrite.Version,
            IntentPurpose.Upload => WouldEndWithVersion(intent) ? Overwrite.Update : Overwrite.Upload,
            IntentPurpose.Change or IntentPurpose.Renewal => Overwrite.Version,
            IntentPurpose.Piece or IntentPurpose.SiteVersion or IntentPurpose.Undo or IntentPurpose.Restore =>
                throw new UnreachableException("these write records of their own, or only those that are missing"),
        };
    }

    /// <summary>
    /// Returns whether an upload meets a pin that has only the label of a version. It must then label the pin even if it expires first,
    /// because the end of the version would otherwise take its content.
    /// </summary>
    private bool WouldEndWithVersion(in PinIntent intent)
    {
        var owner = intent.Scope.Owner ?? "";
        if (!intent.Root.Options.HasExpiry || !state.Folders.Current.ListKeepers(owner, intent.Root.Cid).Any())
            return false;
        using var snapshot = state.CreateSnapshot();
        return FolderNames.FindClaim(snapshot, owner, intent.Root.Cid) is { } claim && !EndingRule.HasOwnLabel(snapshot, owner, claim);
    }

    private bool IsUpdateOfHead(in PinIntent intent)
    {
        var source = intent.Root.Options.PinUpdate;
        return FindUpdatedFolder(intent) is { } folder && state.Folders.Current.Find(folder)?.Heads.Any(head => head.Cid == source) == true;
    }

    /// <summary>Returns whether an upload may be a directory, and has the name of a folder or names itself as its base.</summary>
    private bool MayBecomeVersion(in PinIntent intent) =>
        intent.Root is { Cid.Codec: Multicodec.DagPb, Options: { Name.Length: > 0, HasDefaultName: false } options }
        && (options.BaseName == options.Name || state.Folders.Current.Find(new(intent.Scope.Owner ?? "", options.Name)) is not null);

    /// <summary>Returns the content that a user's new version follows, if no base says how much the two share; else undefined.</summary>
    private Cid FindPredecessor(in PinIntent intent)
    {
        if (intent.Scope.Owner is not { } owner)
            return default;
        var options = intent.Root.Options;
        var earlier = intent.Purpose switch
        {
            IntentPurpose.ByCid => options.PinUpdate,
            IntentPurpose.Upload when intent.Sources is not { Base.IsDefined: true } && intent.Root.Cid.Codec == Multicodec.DagPb =>
                state.Folders.Current.Find(new(owner, options.Name))?.Heads.FirstOrDefault()?.Cid ?? default,
            _ => default,
        };
        return earlier == intent.Root.Cid ? default : earlier;
    }

    private Derivation Derive(PinIntent intent, Cid predecessor)
    {
        var payer = intent.Purpose is IntentPurpose.SiteVersion version ? version.Site.Owner : intent.Scope.Owner ?? "";
        using var snapshot = state.CreateSnapshot();
        var rule = new DerivationRule(intent, predecessor, cid => snapshot.Find(cid), cid => snapshot.Owned.GetCharge(payer, cid), GetLife);
        return rule.Decide();

        AncestorLife GetLife(Cid cid)
        {
            var request = snapshot.Owned.FindNewest(payer, cid);
            var version = snapshot.Folders.ListKeepers(payer, cid).MaxBy(static each => each.Created);
            var date = version?.Created ?? request?.Id.Created.ToDateTimeOffset() ?? pins.TimeProvider.GetUtcNow();
            return new(date, IsSpared: version is { IsKept: true } || (request is not null && request.Name != intent.Root.Options.Name));
        }
    }

    private ValueTask<PlannedWrite> PlanClaimAsync(in PinIntent intent, Derivation derivation, CancellationToken cancellationToken)
    {
        var isUpload = GetUploadedBytes(intent.Purpose) is not null;
        var overwrite = GetOverwrite(intent);
        var plan = pins.PlanClaim(intent.Root, overwrite, isUpload);
        OmitFolderName("", intent.Root.Cid, plan.Existing);
        var claim = plan.Claim;
        if (overwrite is Overwrite.Upload or Overwrite.Version && claim.Options.Name != intent.Root.Options.Name)
        {
            using var snapshot = state.CreateSnapshot();
            claim = NameOrderRule.KeepPlace(snapshot, claim);
        }

        if (intent.Scope.Author is { } author)
            claim = claim with { Author = author };
        if (intent.Purpose is IntentPurpose.Edit edit)
            claim = claim with { Timestamp = edit.Timestamp };
        if (derivation.PinUpdate.IsDefined)
            claim = claim with { Options = claim.Options with { PinUpdate = derivation.PinUpdate } };
        if (derivation.Mark is { } mark)
            claim = claim with { Options = claim.Options with { Metadata = MarkCodec.Write(claim.Options.Metadata, mark) } };
        plan = plan with { Claim = claim, Join = claim.Type == PinType.Data ? GetJoin(overwrite) : ClaimJoin.None };
        if (claim.Type == PinType.Meta)
            return PlanShardedAsync(intent.Scope, CreatePut(plan), isUpload, cancellationToken);
        var receivers = isUpload ? intent.Root.Allocations : null;
        return plan.Lowered is null ? new(CreatePut(plan, receivers)) : PlanLoweringAsync(plan, receivers, cancellationToken);
    }

    private PlannedWrite PlanRequest(string owner, in PinIntent intent, Derivation derivation)
    {
        var bytes = derivation.UploadedBytes ?? GetUploadedBytes(intent.Purpose);
        var followsBase = intent.Purpose is IntentPurpose.Upload { FollowsBase: true };
        var overwrite = GetOverwrite(intent);
        var takesName = overwrite != Overwrite.Version && intent.Purpose is not IntentPurpose.Edit;
        var write = owned.PlanPin(owner, intent.Root, bytes, derivation.Charge, followsBase, overwrite, takesName);
        OmitFolderName(owner, intent.Root.Cid, write.Existing);
        if (bytes is not null)
            write = KeepReceivers(write, intent.Root.Allocations);
        if (derivation.PinUpdate.IsDefined)
            write = ChangeStrengthening(write, pin => MarkAsUpdate(pin, derivation.PinUpdate));
        if (derivation.KeepsBase)
            write = KeepBase(write, intent.Sources!);
        return intent.Credit is { } credit ? write with { Charge = credit.Reduce(write.Charge!) } : write;

        static Pin MarkAsUpdate(Pin pin, Cid source) =>
            RequestedContent.Mark(pin with { Options = pin.Options with { PinUpdate = source } });
    }

    /// <summary>A folder finds its versions by their CIDs, so its name is not lost with the label of one.</summary>
    private void OmitFolderName(string owner, Cid content, Contracts.Api.V1.ExistingPin? existing)
    {
        if (existing is { ReplacedName: { Length: > 0 } name }
            && state.Folders.Current.ListKeepers(owner, content).Any(version => version.Folder.Name == name))
        {
            existing.ReplacedName = "";
            existing.Dropped.Remove(Contracts.Api.V1.PinTerm.Name);
        }
    }

    /// <summary>Plans a request that no list shows. With an empty owner, no user is charged for it.</summary>
    private PlannedWrite PlanHidden(string owner, PinningRequestId id, Pin root, Cid parent, long bytes, DeltaCharge? charge)
    {
        if (owner.Length > 0)
            return owned.PlanHidden(owner, id, root, parent, bytes, charge);
        var request = new PinningRequest
        {
            Id = id,
            Cid = root.Cid,
            Name = root.Options.Name,
            Meta = root.Options.Metadata ?? Metadata.Empty,
            Replication = root.Options.Replication.WithDefaults(pins.DefaultReplication),
            Parent = parent,
        };
        return requests.Plan(request, root, state.Find(root.Cid), oldVersion: null);
    }

    private PlannedWrite MarkRestored(PlannedWrite write) =>
        write.Append([.. EndingRule.PlanRestoreMarks(state.Folders.Current, write.Pin.Cid, write.Operations)]);

    /// <summary>Only the role <c>pin</c> is held to its limits.</summary>
    private PlannedWrite PlanUndo(PinScope scope, Pin root, IntentPurpose.Undo undo)
    {
        // The last record may be that of another party, whose content the holders would pin without measuring it.
        if (scope.IsConfined && root.Options is var options && !RequestedContent.IsMetered(options.Metadata ?? Metadata.Empty))
        {
            var metadata = RequestedContent.MarkMetered(options.Metadata, root.Cid);
            root = root with { Options = options with { Metadata = metadata, PinUpdate = default } };
        }

        // Content that was pinned by its CID may never arrive, and the peers would keep its earlier versions for it without a charge.
        if (scope.IsConfined && undo.Requests.All(static request => request.Size == 0))
            root = root with { Ancestry = null };
        var entries = undo.Requests.Select(static request => StateOperation.Put(request.ToPin()));
        return new(root, [.. entries, undo.IsClaim ? StateOperation.Put(root) : StateOperation.Strengthen(root)])
        {
            Charge = scope.IsConfined ? owned.ChargeRestore(scope.Owner!, undo.Requests) : null,
        };
    }

    /// <summary>
    /// Adds the hidden request that keeps the base of a user, so that it counts against the quota for as long as it is needed. The pin of
    /// the base is not written, because that would undo an unpin that this peer has not heard of.
    /// </summary>
    private PlannedWrite KeepBase(PlannedWrite write, IntentSources sources)
    {
        var successor = write.Charge!.Request;
        using var snapshot = state.CreateSnapshot();
        if (snapshot.Requests.ListChildren(successor.Id.ToEntryCid()).Any(kept => kept.HeldCid == sources.Base))
            return write;

        var paid = snapshot.Owned.GetCharge(successor.Owner, sources.Base);
        var keeper = new PinningRequest
        {
            Id = requests.CreateId(),
            Cid = sources.Base,
            Owner = successor.Owner,
            Replication = (snapshot.Find(sources.Base) ?? throw DeltaErrors.SourceRemoved()).Options.Replication,
            Size = paid.UploadedBytes,
            RetainedSize = paid.WholeBytes,
            Lineage = paid.Lineage,
            Parent = successor.Id.ToEntryCid(),
            Upload = sources.Upload.Cid,
        };
        return write.Append(StateOperation.Put(keeper.ToPin())) with
        {
            Charge = write.Charge with { Growth = write.Charge.Growth with { Hidden = 1 } },
        };
    }

    /// <summary>Returns a write whose strengthening also makes the receivers of an upload holders of its content.</summary>
    private PlannedWrite KeepReceivers(PlannedWrite write, IReadOnlyList<PeerId>? receivers)
    {
        var content = write.Pin.Cid;
        if (receivers is not { Count: > 0 }
            || !Array.Exists(write.Operations, each => IsStrengthening(each, content) && !each.Pin!.IsOnAllPeers))
        {
            return write;
        }

        // A rule may not admit the receivers, so the batch alone adds them, as leaving peers if need be.
        write = write with { Receivers = receivers };
        if (state.Find(content) is not { } existing || pins.HasRule(existing))
            return write;

        // It adds only as many holders as it has more than the pin, and cannot name leaving ones. The batch does that afterwards.
        return ChangeStrengthening(write, pin => pin with
        {
            Allocations = [.. (existing.Allocations ?? []).Union(placement.Include(pin, existing, receivers).Allocations ?? [])],
            LeavingPeers = existing.LeavingPeers,
        });
    }

    /// <summary>Adds the writes that keep the parts of a root, and give them its replication factors and its expiry.</summary>
    private async ValueTask<PlannedWrite> PlanShardedAsync(
        PinScope scope, PlannedWrite root, bool isUpload, CancellationToken cancellationToken)
    {
        List<StateOperation> operations = [];
        if (state.Find(root.Pin.Cid) is { } before && (!isUpload || ChangesShards(before, root.Pin)))
        {
            operations = await shards.PlanChangeAsync(
                root.Pin, isUpload, part => PlanAsync(PinIntent.ForCid(scope, part), cancellationToken), cancellationToken);
        }
        else if (isUpload || state.Totals.CountOf(PinType.Meta) > 0)
        {
            // An add commits its shards first. A change of another root, which this peer may not know, can lower or remove them.
            operations = await shards.PlanEntryAsync(root.Pin, isUpload, cancellationToken);
        }

        return root with { Operations = [.. operations, .. root.Operations] };
    }

    /// <summary>A claim has other holders than the receivers of its upload if requests or an earlier claim need more copies.</summary>
    private PlannedWrite CreatePut(in ClaimPlan plan, IReadOnlyList<PeerId>? receivers)
    {
        if (receivers is not { Count: > 0 } || ReferenceEquals(receivers, plan.Claim.Allocations) || plan.Shown.IsOnAllPeers)
            return CreatePut(plan);
        var placed = placement.Include(plan.Shown, state.Find(plan.Claim.Cid), receivers);
        return CreatePut(plan with { Claim = ClaimRule.WithPlacement(plan.Claim, placed) });
    }

    private async ValueTask<PlannedWrite> PlanLoweringAsync(
        ClaimPlan plan, IReadOnlyList<PeerId>? receivers, CancellationToken cancellationToken)
    {
        var placed = await lowering.PlanAsync(plan.Shown, plan.Lowered!, cancellationToken);
        return CreatePut(plan with { Claim = ClaimRule.WithPlacement(plan.Claim, placed) }, receivers);
    }
}
