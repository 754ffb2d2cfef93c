using Cluster.Consensus.Pinning;
using Cluster.Consensus.Replication;
using Cluster.Contracts;
using Cluster.Hosting.Telemetry;
using Cluster.Model;
using Cluster.Pinset;
using Cluster.Pinset.SystemRecords;
using Ipld;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.Folders;

/// <summary>
/// Decides and commits on the coordinator. It acts for one owner at a time, because the folders of an owner can share pins. Thread-safe.
/// </summary>
internal sealed partial class VersionCommitter(IConsensus consensus, PinOperations pins, LimitJudge judge, TimeProvider timeProvider)
{
    /// <summary>The most versions that one commit rewrites or ends.</summary>
    private const int PageSize = 128;

    private readonly SemaphoreSlim[] _locks = [.. Enumerable.Range(0, 64).Select(static _ => new SemaphoreSlim(1))];

    /// <exception cref="ClusterException">The folder does not allow the call.</exception>
    public async Task<V1.FolderAnswer> ActAsync(FolderKey folder, V1.FolderCall call, CancellationToken cancellationToken) =>
        await ActAsync(folder, call, await ReadLimitFactsAsync(folder, call, cancellationToken), cancellationToken);

    private Task<V1.FolderAnswer> ActAsync(
        FolderKey folder, V1.FolderCall call, LimitFacts facts, CancellationToken cancellationToken) => LockAsync(
        folder,
        async snapshot =>
        {
            var step = new Step(snapshot, folder, call.Author, new(snapshot, folder)) { KeyId = call.KeyId };
            var answer = call switch
            {
                { Commit: { } version } => await CommitChangeAsync(step, version, cancellationToken),
                { Add: { } added } => RecordAdd(step, added, call.AddEffect),
                { Delete: { } delete } => Delete(step, delete),
                { Update: { } update } => RecordUpdate(step, update),
                { Rollback: { } rollback } => await RollBackAsync(step, rollback, cancellationToken),
                { End: { } end } => Abandon(step, end),
                { Limits: { } limits } => SetLimits(step, limits, facts),
                { CalendarLimits: { } limits } => SetLimits(step, limits, facts),
                { Forget: { } forgotten } => Forget(step, forgotten),
                { Keep: { } kept } => Mark(step, kept),
                { Purge: { } purge } => Purge(step, purge),
                { HasPurgedRoot: true } => ErasePurged(step, call.PurgedRoot.ToCid()),
                _ => throw PeerCalls.PeerError.Unsupported.ToException(),
            };
            await WriteAsync(step);
            (answer.Result ??= new()).Warnings.Add(step.Write.Warnings);
            answer.Result.Existing = step.Pin?.Existing;
            answer.Result.Warnings.Add(ExistingPins.Describe(step.Pin?.Existing));
            return answer;
        },
        cancellationToken);

    private static V1.FolderAnswer Answer(Cid earlier, FolderVersion version) =>
        new() { Result = new() { Cid = $"{version.Cid}", Base = $"{earlier}", Version = version.ToMessage(isPinned: true) } };

    private static V1.FolderAnswer Abandon(Step step, V1.EndChangeRequest end)
    {
        step.Write.Release(end.StagedRoot.ToCid());
        return new();
    }

    private async Task<T> LockAsync<T>(FolderKey folder, Func<StateSnapshot, Task<T>> act, CancellationToken cancellationToken)
    {
        var gate = _locks[folder.Owner.Sum(static letter => letter % 64) % _locks.Length];
        await gate.WaitAsync(cancellationToken);
        try
        {
            await consensus.SynchronizeAsync(cancellationToken);
            using var snapshot = consensus.State.CreateSnapshotBetweenCommits();
            return await act(snapshot);
        }
        finally
        {
            gate.Release();
        }
    }

    private async Task<V1.FolderAnswer> CommitChangeAsync(Step step, V1.NewVersion request, CancellationToken cancellationToken)
    {
        var (snapshot, folder, _, write) = step;
        var root = request.Root.ToCid();
        var earlier = request.Base.ToCid();
        var history = snapshot.Folders.Find(folder);
        if (history?.FindById(request.Id) is { } repeated)
            return Answer(earlier, repeated);
        foreach (var source in request.UnpinnedSources.Select(static source => source.ToCid()).Except([root, earlier]))
            write.ReleaseSource(source);
        var unordered = new V1.FolderAnswer { Result = new() { Cid = $"{root}", Base = $"{earlier}" } };
        if (root == earlier && request.Parents.Count < 2)
        {
            // A push without changes still asks for its copies and its expiry.
            if (request.Options is { } wanted && FolderNames.FindClaim(snapshot, folder.Owner, root) is { } unchanged)
                await RenewPinAsync(step, unchanged, wanted.ToModel(), cancellationToken);
            return unordered;
        }

        FolderVersion[] parents = [.. request.Parents.SelectMany(id => history?.Heads.Where(head => head.Id == id) ?? [])];
        if (parents.Length < request.Parents.Count || (request.ByName && parents.Length == 1 && history!.Heads.Count > 1))
            throw FolderErrors.Conflict(folder.Name);
        var model = VersionPins.FindModel(snapshot, folder.Owner, earlier)
            ?? throw (parents is [var unpinned, ..] ? FolderNames.CreateUnpinnedError(unpinned) : ClusterException.NotPinned());

        // The end of another version or change may have taken a pin that this change had found.
        var claim = FolderNames.FindClaim(snapshot, folder.Owner, root) ?? throw FolderErrors.Conflict(folder.Name);
        var options = VersionPins.GetOptions(snapshot, folder, request, model);
        if (request.IsStaged)
            step.Extension = StagedRoots.PlanExtension(snapshot, folder.Owner, root, options);
        else
            await RenewPinAsync(step, claim, options, cancellationToken);
        if (parents.Length == 0)
        {
            if (request.Unpin)
                write.Release(earlier);
            if (history is not null)
                unordered.Result.Warnings.Add(
                    $"{earlier} is not the newest version of \"{folder.Name}\", so that name does not mean the result");
            return unordered;
        }

        var keepers = snapshot.Folders.ListKeepers(folder.Owner, root).Where(each => each.Folder == folder).ToList();
        var version = Create(step, request.Id, root, parents.Length > 1 ? FolderVersionKind.Merge : FolderVersionKind.Change, parents) with
        {
            Paths = [.. request.Paths],
            AddedBytes = !request.HasAddedBytes ? null : request.IsStaged ? request.AddedBytes : 0,
            Requests = [.. request.RequestKeys],
            Message = request.Message,
            PushSource = request.PushSource,
            IsKept = !request.IsStaged && EndingRule.NeedsMark(snapshot, folder, root) && !IsLeftOver(claim.Options, options),
        };
        write.Put(version);
        KeepFormerHeads(step, parents.Skip(1));

        // These versions had been unpinned. They must not keep the CID now that it is back.
        foreach (var stale in keepers.Where(each => request.IsStaged && !history!.Heads.Contains(each)).Take(PageSize))
            write.Put(stale with { IsDropped = true });
        if (request.Unpin)
            write.Drop(parents[0]);
        return Answer(earlier, version);
    }

    /// <summary>If another version has come first, the target stays outside the history, as after an update of any older version.</summary>
    private V1.FolderAnswer RecordUpdate(Step step, V1.NewVersion request)
    {
        var source = request.Base.ToCid();
        var root = request.Root.ToCid();
        if (step.Snapshot.Folders.Find(step.Folder)?.Heads.FirstOrDefault(each => each.Cid == source) is { } head
            && FolderNames.FindClaim(step.Snapshot, step.Folder.Owner, root) is not null)
        {
            step.Write.Put(Create(step, FolderRecordCodec.CreateId(head.Id, $"{root}"), root, FolderVersionKind.Update, [head]));
        }

        return new();
    }

    private async Task<V1.FolderAnswer> RollBackAsync(Step step, V1.FolderRollback request, CancellationToken cancellationToken)
    {
        var snapshot = step.Snapshot;
        var history = FolderNames.GetHistory(step.Snapshot, step.Folder);
        var head = history.Heads[0];
        if (history.FindById(request.Id) is { } repeated)
            return Answer(history.FindById(repeated.Parents[0])?.Cid ?? head.Cid, repeated);
        if (RepeatRule.CheckRollback(snapshot, history, request) is { } made)
            return new() { Result = made };
        var target = request.Version.Length > 0 ? FolderNames.GetVersion(history, request.Version)
            : history.Heads.Count > 1 ? throw FolderErrors.Diverged(history)
            : HistoryRule.FindPrevious(history, version => !version.IsDropped && FolderNames.FindClaim(snapshot, version) is not null)
                ?? throw new ClusterException(
                    ClusterErrorKind.FailedPrecondition, $"\"{step.Folder.Name}\" has no earlier version that is pinned");
        var claim = FolderNames.FindClaim(snapshot, target) ?? throw FolderNames.CreateUnpinnedError(target);
        if (history.Heads.Count == 1 && target.Cid == head.Cid)
            return Answer(head.Cid, head);

        var model = history.Heads.Contains(target) ? claim : FolderNames.FindClaim(snapshot, head) ?? claim;
        await RenewPinAsync(step, claim, VersionPins.Inherit(snapshot, step.Folder, model), cancellationToken);
        var version = Create(step, request.Id, target.Cid, FolderVersionKind.Rollback, history.Heads) with
        {
            Message = request.Message,
            Requests = request.RequestKey.Length > 0 ? [request.RequestKey] : [],
            AddedBytes = 0,
        };
        step.Write.Put(version);
        KeepFormerHeads(step, history.Heads.Where(each => each.Cid != target.Cid));
        return Answer(head.Cid, version);
    }

    /// <summary>Returns whether a pin is the staged one of an earlier attempt, which no person has asked to keep.</summary>
    private bool IsLeftOver(PinOptions pin, PinOptions version) => pin.Name == version.Name && pin.EndsBefore(version)
        && pin.IsExpired(GoTime.FromDateTimeOffset(timeProvider.GetUtcNow() + StagedRoots.Life + TimeSpan.FromSeconds(1)));

    private FolderVersion Create(Step step, string id, Cid root, FolderVersionKind kind, IReadOnlyList<FolderVersion> parents) =>
        new FolderVersion(step.Folder, id, root, kind) { Author = step.Author, Created = timeProvider.GetUtcNow() }.After(parents);

    /// <summary>
    /// Strengthens an existing pin by the options of the newest version. The write also outlasts an unpin of it that a peer on the other
    /// side of a partition makes.
    /// </summary>
    private async Task RenewPinAsync(Step step, Pin claim, PinOptions options, CancellationToken cancellationToken)
    {
        var intent = new PinIntent(step.Scope, Pin.WithOptions(claim.Cid, options), new IntentPurpose.Renewal());
        step.Pin = await pins.PlanAsync(intent, cancellationToken);
    }

    /// <summary>It cannot be cancelled, because the next call must see its result.</summary>
    private async Task WriteAsync(Step step)
    {
        StateOperation[] operations = [.. new[] { step.Extension, step.Limits }.OfType<StateOperation>(), .. step.Write.Plan()];
        var batch = pins.BeginBatch();
        try
        {
            if (step.Pin is { } pin)
                batch.Add(step.Scope, pin, Tracing.CurrentContext);
            if (operations is [var first, ..])
                batch.Add(step.RecordScope, first.Cid, null, operations);
            if (step.Pin is null && operations.Length == 0)
                return;
            await batch.CommitAsync(CancellationToken.None);
            await consensus.SynchronizeAsync(CancellationToken.None);
        }
        finally
        {
            batch.Discard();
        }
    }

    private sealed record Step(StateSnapshot Snapshot, FolderKey Folder, string Author, FolderWrite Write)
    {
        public required string KeyId { get; init; }

        public PlannedWrite? Pin { get; set; }

        /// <summary>Ends the short life of a staged pin, in one commit with the record, so that a crash leaves both or none.</summary>
        public StateOperation? Extension { get; set; }

        public StateOperation? Limits { get; set; }

        /// <summary>The scope for records and checked unpins, which a user could not write directly.</summary>
        public PinScope RecordScope => PinScope.FromCaller(Author.Length > 0 ? new() { User = Author, KeyId = KeyId } : null);

        /// <summary>The scope for the pins of the folder's owner, in whose place an administrator may be acting.</summary>
        public PinScope Scope => Folder.Owner.Length == 0 ? RecordScope : PinScope.FromCaller(Author == Folder.Owner
            ? new() { User = Author, Role = V1.Role.Pin, KeyId = KeyId }
            : new() { User = Folder.Owner, Role = V1.Role.Pin, KeyId = KeyId, Administrator = Author });
    }
}
