using Cluster.Consensus.Deltas;
using Cluster.Consensus.Pinning;
using Cluster.Consensus.Replication;
using Cluster.Contracts;
using Cluster.Hosting.Telemetry;
using Cluster.Model;
using Cluster.Model.PinningService;
using Cluster.Pinset;
using Cluster.Pinset.SystemRecords;
using Ipld;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.Folders;

/// <summary>Pins the root of a change, so that its holders can complete and hash it before it becomes a version. Thread-safe.</summary>
internal sealed class VersionStager(PinStore state, PinOperations pins, SourceHasher hasher)
{
    /// <summary>Returns whether it has made the pin. One that the caller has already stays as it is until the commit.</summary>
    /// <exception cref="ClusterException">The base is no longer a head, or the pin is rejected.</exception>
    public async Task<bool> StageAsync(PinScope scope, V1.StageVersionRequest request, CancellationToken cancellationToken)
    {
        var version = request.Version;
        var (folder, root, earlier) = (new FolderKey(scope.Owner ?? "", version.Name), version.Root.ToCid(), version.Base.ToCid());
        var receivers = request.Allocations.Select(IdentifierMapper.ToPeerId).ToList();
        var isSound = await hasher.IsBaseSoundAsync(request.Run, earlier, receivers, cancellationToken);

        using var snapshot = state.CreateSnapshotBetweenCommits();
        var history = version.Parents.Count > 0 ? FolderNames.GetHistory(snapshot, folder) : null;
        if (version.Parents.Except(history?.Heads.Select(static head => head.Id) ?? []).Any())
            throw FolderErrors.Conflict(folder.Name);
        var model = VersionPins.FindModel(snapshot, folder.Owner, earlier) ?? throw ClusterException.NotPinned();
        var pin = Pin.WithOptions(root, VersionPins.Inherit(model, folder.Name)) with { Allocations = receivers };
        var existing = FolderNames.FindClaim(snapshot, folder.Owner, root);
        if (existing is not null)
            VersionPins.ThrowIfUnrelated(existing, pin.Options);

        // Without the record of the first version, the name would select the new pin before it has its copies.
        var first = history is null ? null : VersionPins.FindUnrecorded(snapshot, history);
        var batch = pins.BeginBatch();
        try
        {
            if (first is not null)
                batch.Add(scope.ForCheckedRecord(), first.RecordCid, null, StateOperation.Put(first.ToPin()));
            if (existing is null)
            {
                var write = scope.Owner is { } owner
                    ? PlanRequest(snapshot, owner, pin, request, isSound)
                    : await PlanClaimAsync(scope, pin, request.Size, isSound, cancellationToken);
                batch.Add(scope, write, Tracing.CurrentContext);
            }

            if (first is not null || existing is null)
                await batch.CommitAsync(CancellationToken.None);
            return existing is null;
        }
        finally
        {
            batch.Discard();
        }
    }

    /// <summary>Without a sound base, the holders must read every block instead of pinning by Kubo's <c>pin/update</c>.</summary>
    private async Task<PlannedWrite> PlanClaimAsync(PinScope scope, Pin pin, long size, bool isSound, CancellationToken cancellationToken)
    {
        var write = await pins.PlanPinAsync(scope, pin, size, cancellationToken);
        var (claim, earlier) = (write.Operations.Single().Pin!, pin.Options.Base);
        var metadata = isSound ? claim.Options.Metadata : RequestedContent.RecordBase(claim.Options.Metadata, new(earlier, size));
        var options = claim.Options with { PinUpdate = earlier, Metadata = metadata };
        return write with { Operations = [StateOperation.Put(claim with { Options = options })] };
    }

    private PlannedWrite PlanRequest(StateSnapshot snapshot, string owner, Pin pin, V1.StageVersionRequest request, bool isSound)
    {
        // The sizes in links can be forged, so a linked pin counts whole. No version costs more than its own measured size.
        var (version, earlier) = (request.Version, pin.Options.Base);
        var linkedBytes = request.Sources.Sum(source => GetCharge(source.ToCid()).WholeBytes);
        var upload = new DeltaUpload(pin, Math.Max(1, request.Size) + linkedBytes, earlier, Pieces: [], ResentBytes: null);
        var delta = upload.GetCharge(isVersion: true, GetCharge);
        if (version.Parents.Count > 1 && request.Sources is [var other])
        {
            var lineage = SharedCharge.AddCommonAncestors(delta.Lineage!, earlier, other.ToCid(), Math.Max(1, request.Size), GetCharge);
            delta = delta with { Lineage = lineage, Growth = SharedCharge.GetCost(delta.EstimatedBytes, lineage, GetCharge) };
        }

        var planned = pins.Owned.PlanPin(owner, pin, Math.Max(1, request.Size), delta);
        var write = pins.KeepReceivers(planned, pin.Allocations);

        // What the commit will unpin counts for this pin already, so that a full quota does not prevent its own cure.
        var guard = new FolderWrite(snapshot, new(owner, version.Name));
        var freed = version.UnpinnedSources.Select(static source => source.ToCid())
            .Where(source => source != earlier && guard.WouldUnpin(source, []) && GetCharge(source).Requests == 1).ToList();
        var replaces = version.Unpin && guard.WouldUnpin(earlier, version.Parents);
        var (charge, shrinks) = (write.Charge!, replaces && request.OnlyRemoves);
        var growth = charge.Growth with
        {
            Pins = replaces || freed.Count > 0 ? 0 : charge.Growth.Pins,
            Bytes = shrinks ? 0 : charge.Growth.Bytes - freed.Sum(source => GetCharge(source).Bytes),
        };
        return write with
        {
            Charge = charge with { Growth = growth, IsNewContent = charge.IsNewContent && !shrinks },
            Operations = isSound && snapshot.Find(pin.Cid) is null ? Array.ConvertAll(write.Operations, AsUpdate) : write.Operations,
        };

        ContentCharge GetCharge(Cid content) => snapshot.Owned.GetCharge(owner, content);

        // All that the root links is paid for, so no holder has to count the bytes while it pins. Its table of blocks gives the size.
        StateOperation AsUpdate(StateOperation operation) => operation is { Kind: StateOperationKind.Strengthen, Pin: { } hold }
            ? StateOperation.Strengthen(
                RequestedContent.Mark(RequestedContent.Unmark(hold with { Options = hold.Options with { PinUpdate = earlier } })))
            : operation;
    }
}
