using Cluster.Consensus.Deltas;
using Cluster.Consensus.Pinning;
using Cluster.Consensus.Replication;
using Cluster.Contracts;
using Cluster.Hosting.Telemetry;
using Cluster.Model;
using Cluster.Pinset;
using Cluster.Pinset.SystemRecords;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.Folders;

/// <summary>Pins the root of a change, so that its holders can complete and hash it before it becomes a version. Thread-safe.</summary>
internal sealed class VersionStager(PinStore state, PinOperations pins, SourceHasher hasher, StagedRoots staged, UploadStore uploads)
{
    /// <summary>Returns whether it has made the pin. One that the caller has already gets only the factors of the folder.</summary>
    /// <exception cref="ClusterException">The base is no longer a head, or the pin is rejected.</exception>
    public async Task<bool> StageAsync(PinScope scope, V1.StageVersionRequest request, CancellationToken cancellationToken)
    {
        var version = request.Version;
        var folder = new FolderKey(scope.Owner ?? "", version.Name);
        var root = version.Root.ToCid();
        var earlier = version.Base.ToCid();
        var receivers = request.Allocations.Select(IdentifierMapper.ToPeerId).ToList();
        var isSound = await hasher.IsBaseSoundAsync(request.Run, earlier, receivers, cancellationToken);

        using var snapshot = state.CreateSnapshotBetweenCommits();
        var history = version.Parents.Count > 0 ? FolderNames.GetHistory(snapshot, folder) : null;
        if (version.Parents.Except(history?.Heads.Select(static head => head.Id) ?? []).Any())
            throw FolderErrors.Conflict(folder.Name);
        var model = VersionPins.FindModel(snapshot, folder.Owner, earlier) ?? throw ClusterException.NotPinned();
        var pin = Pin.WithOptions(root, VersionPins.GetOptions(snapshot, folder, version, model)) with { Allocations = receivers };
        var existing = FolderNames.FindClaim(snapshot, folder.Owner, root);

        // Without the record of the first version, the name would select the new pin before it has its copies.
        var first = history is null ? null : VersionPins.FindUnrecorded(snapshot, history);
        var batch = pins.BeginBatch();
        try
        {
            if (first is not null)
                batch.Add(scope.ForCheckedRecord(), first.RecordCid, null, StateOperation.Put(first.ToPin()));
            if (existing is null)
            {
                pin = pin with { Options = await staged.ShortenAsync(scope, pin.Options, cancellationToken) };
                var intent = new PinIntent(scope, pin, new IntentPurpose.Change(request.Size))
                {
                    Sources = new()
                    {
                        Base = earlier,
                        IsBaseSound = isSound,
                        Links = [.. request.Sources.Select(static source => source.ToCid())],
                        Pieces = uploads.GetUsedPieces(snapshot, scope, request.Upload, request.Pieces),
                        Upload = UploadStore.GetKey(scope, request.Upload),
                        IsMerge = version.Parents.Count > 1,
                    },
                    Credit = scope.Owner is null ? null : GetCredit(snapshot, folder, request),
                };
                batch.Add(scope, await pins.PlanAsync(intent, cancellationToken), Tracing.CurrentContext);
            }

            // The change waits for the copies of the folder, so a borrowed pin needs its factors and its holders now, but not its life.
            var isWeaker = existing is not null && (HasLowerFactors(existing.Options, pin.Options) || LacksHolders(snapshot.Find(root)!));
            if (isWeaker)
            {
                var raised = Pin.WithOptions(root, await staged.ShortenAsync(scope, pin.Options, cancellationToken));
                var renewal = new PinIntent(scope, raised, new IntentPurpose.Renewal());
                batch.Add(scope, await pins.PlanAsync(renewal, cancellationToken), Tracing.CurrentContext);
            }

            if (first is not null || existing is null || isWeaker)
                await batch.CommitAsync(CancellationToken.None);
            return existing is null;
        }
        finally
        {
            batch.Discard();
        }
    }

    private static bool HasLowerFactors(PinOptions own, PinOptions wanted) =>
        KeepingRule.KeepFactors(wanted.Replication, own.Replication) != own.Replication;

    private static bool LacksHolders(Pin shown) => !shown.IsOnAllPeers && shown.Allocations?.Count < shown.Options.Replication.Minimum;

    /// <summary>Returns the credit for the pins that the commit of a user's change will end.</summary>
    private static QuotaCredit GetCredit(StateSnapshot snapshot, FolderKey folder, V1.StageVersionRequest request)
    {
        var version = request.Version;
        var earlier = version.Base.ToCid();
        var guard = new FolderWrite(snapshot, folder);
        var freed = version.UnpinnedSources.Concat(request.EarlierRoots).Select(static source => source.ToCid())
            .Where(source => source != earlier && guard.WouldUnpin(source, []))
            .Select(source => snapshot.Owned.GetCharge(folder.Owner, source))
            .Where(static charge => charge.Requests == 1)
            .ToList();
        var replaces = version.Unpin && guard.WouldUnpin(earlier, version.Parents);
        return new(replaces || freed.Count > 0, freed.Sum(static charge => charge.Bytes), OnlyShrinks: replaces && request.OnlyRemoves);
    }
}
