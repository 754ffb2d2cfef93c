using Cluster.Consensus.Clients;
using Cluster.Consensus.Replication;
using Cluster.Hosting.PublicApi;
using Cluster.Hosting.Telemetry;
using Cluster.Model;
using Cluster.Pinset.Claims;
using Cluster.Pinset.SystemRecords;
using Ipld;
using Libp2p;

namespace Cluster.Consensus.Pinning;

/// <summary>Makes the pinned target of a <c>pin update</c> the newest version of a folder, if its source still is that.</summary>
public delegate Task UpdateRecorder(FolderKey folder, PinScope scope, Cid source, Cid target, CancellationToken cancellationToken);

/// <summary>Pins and unpins within a <see cref="PinScope"/>: plans the operation, commits it, and returns when it is durable.</summary>
public sealed class PinOperations
{
    /// <summary>The bytes of options after which the roots of an upload begin another commit.</summary>
    private const int MaxOptionBytesPerCommit = 256 << 10;

    private readonly IConsensus _consensus;
    private readonly PinPlanner _pins;
    private readonly UnpinPlanner _unpins;
    private readonly ShardPlanner _shards;
    private readonly IIpfsConnector _daemon;
    private readonly LoweringPlanner _lowering;
    private readonly QuotaGuard _quotas;
    private readonly IUploadPlacement _placement;
    private readonly UpdateRecorder? _recordUpdate;

    public PinOperations(
        IConsensus consensus, PinPlanner pins, UnpinPlanner unpins, ShardPlanner shards, IIpfsConnector daemon, LoweringPlanner lowering,
        IUploadPlacement placement, UpdateRecorder? recordUpdate = null)
    {
        (_consensus, _pins, _unpins, _shards, _daemon, _lowering) = (consensus, pins, unpins, shards, daemon, lowering);
        (_placement, _recordUpdate) = (placement, recordUpdate);
        _quotas = new QuotaGuard(consensus.State);
        Requests = new RequestPlanner(consensus.State, pins);
        Owned = new OwnedPinPlanner(consensus.State, pins, Requests, _quotas);
    }

    /// <summary>The planner of requests.</summary>
    public RequestPlanner Requests { get; }

    /// <summary>The planner for users with the role <c>pin</c>.</summary>
    public OwnedPinPlanner Owned { get; }

    /// <summary>Begins a batch of users' writes that share one commit.</summary>
    public UserWriteBatch BeginBatch() => new(_consensus, _quotas, _placement, _pins);

    /// <summary>Commits the operations of one user's request about a content.</summary>
    public async ValueTask WriteAsync(PinScope scope, Cid content, StateOperation[] operations, CancellationToken cancellationToken)
    {
        var batch = BeginBatch();
        batch.Add(scope, content, Tracing.CurrentContext, operations);
        await batch.CommitAsync(cancellationToken);
    }

    /// <summary>Commits one planned write, and returns the pin that its caller is shown.</summary>
    public async ValueTask<Pin> WriteAsync(PinScope scope, PlannedWrite write, CancellationToken cancellationToken)
    {
        var batch = BeginBatch();
        batch.Add(scope, write, Tracing.CurrentContext);
        await batch.CommitAsync(cancellationToken);
        return write.Pin;
    }

    /// <summary>
    /// Plans a pin, for batches and single calls alike. Completes at once, unless it lowers the number of holders: those are asked for
    /// their copies.
    /// </summary>
    /// <param name="scope">The caller.</param>
    /// <param name="requested">The pin.</param>
    /// <param name="uploadedBytes">Null for a pin by CID. For the root of an upload its bytes, or 0 if they were not counted.</param>
    /// <param name="cancellationToken">Cancels the requests to the holders.</param>
    public ValueTask<PlannedWrite> PlanPinAsync(PinScope scope, Pin requested, long? uploadedBytes, CancellationToken cancellationToken)
    {
        var planning = PlanOwnPinAsync(scope, requested, uploadedBytes, cancellationToken);
        return requested.Options.PinUpdate is { IsDefined: true } source ? AddVersionAsync(scope, source, planning) : planning;
    }

    /// <summary>Returns whether an upload with a name may become a version, because the caller has used that name.</summary>
    public bool IsNameUsed(PinScope scope, string name)
    {
        using var snapshot = _consensus.State.CreateSnapshot();
        var folder = new FolderKey(scope.Owner ?? "", name);
        return snapshot.Folders.Find(folder) is not null || FolderNames.ListPins(snapshot, folder).Any();
    }

    /// <summary>Has the target of an update recorded after its commit, if it has the name of a folder.</summary>
    private async ValueTask<PlannedWrite> AddVersionAsync(PinScope scope, Cid source, ValueTask<PlannedWrite> planning)
    {
        var write = await planning;
        var folder = new FolderKey(scope.Owner ?? "", write.Pin.Options.Name);
        if (_recordUpdate is null || source == write.Pin.Cid || _consensus.State.Folders.Current.Find(folder) is null)
            return write;

        // A plan that is not ready at once gets a commit of its own, so the other writes of a batch do not wait for the coordinator.
        await Task.Yield();
        return write with { AfterCommit = token => _recordUpdate(folder, scope, source, write.Pin.Cid, token) };
    }

    private ValueTask<PlannedWrite> PlanOwnPinAsync(PinScope scope, Pin requested, long? uploadedBytes, CancellationToken cancellationToken)
    {
        var receivers = uploadedBytes is null ? null : requested.Allocations;
        if (scope.Owner is { } owner)
            return new(KeepReceivers(Owned.PlanPin(owner, requested, uploadedBytes), receivers));
        var plan = _pins.PlanClaim(requested, isUpload: uploadedBytes is not null);
        if (scope.Author is { } author)
            plan = plan with { Claim = plan.Claim with { Author = author } };
        if (plan.Claim.Type == PinType.Meta)
            return PlanShardedAsync(scope, CreatePut(plan), isUpload: uploadedBytes is not null, cancellationToken);
        return plan.Lowered is null ? new(CreatePut(plan, receivers)) : PlanLoweringAsync(plan, receivers, cancellationToken);
    }

    /// <summary>Returns the holders and factors of a record, which decide whether its upload is acknowledged; null without one.</summary>
    public Pin? FindPlacement(Cid cid) => _consensus.State.Find(cid) is { } pin
        ? new Pin { Cid = pin.Cid, Allocations = pin.Allocations, Options = new() { Replication = pin.Options.Replication } }
        : null;

    /// <inheritdoc cref="Pinset.SystemRecords.ClusterJobState.GetDraining"/>
    public IReadOnlyList<PeerId> GetDraining() => _consensus.State.Jobs.GetDraining(_pins.TimeProvider);

    /// <summary>Returns a write whose holds also make the receivers of an upload holders of its content.</summary>
    public PlannedWrite KeepReceivers(PlannedWrite write, IReadOnlyList<PeerId>? receivers)
    {
        if (receivers is not { Count: > 0 } || !Array.Exists(write.Operations, IsPlacedStrengthening))
            return write;

        // A rule may not admit the receivers, so the batch alone adds them, as leaving peers if need be.
        if (_consensus.State.Find(write.Pin.Cid) is not { } existing || _pins.HasRule(existing))
            return write with { Receivers = receivers };
        var operations = Array.ConvertAll(write.Operations, each => IsPlacedStrengthening(each) ? Widen(each) : each);
        return write with { Receivers = receivers, Operations = operations };

        bool IsPlacedStrengthening(StateOperation operation) =>
            operation is { Kind: StateOperationKind.Strengthen, Pin.IsOnAllPeers: false } && operation.Cid == write.Pin.Cid;

        // A hold adds only as many holders as it has more than the pin, and cannot name leaving ones. The batch does that afterwards.
        StateOperation Widen(StateOperation hold) => StateOperation.Strengthen(hold.Pin! with
        {
            Allocations = [.. (existing.Allocations ?? []).Union(_placement.Include(hold.Pin, existing, receivers).Allocations ?? [])],
            LeavingPeers = existing.LeavingPeers,
        });
    }

    /// <summary>Pins the roots of one upload. All are planned and charged before the first commit, so a refusal leaves none.</summary>
    public async Task PinRootsAsync(PinScope scope, IReadOnlyList<(Pin Pin, long Bytes)> roots, CancellationToken cancellationToken)
    {
        var batches = new List<UserWriteBatch>();
        try
        {
            var rootsPerCommit = roots.Count == 0 ? 1 : Math.Max(1, MaxOptionBytesPerCommit / PinProtobuf.Size(roots[0].Pin));
            foreach (var chunk in roots.Chunk(rootsPerCommit))
            {
                batches.Add(BeginBatch());
                foreach (var (pin, bytes) in chunk)
                    batches[^1].Add(scope, await PlanPinAsync(scope, pin, bytes, cancellationToken), Tracing.CurrentContext);
            }

            foreach (var batch in batches)
                await batch.CommitAsync(cancellationToken);
        }
        finally
        {
            batches.ForEach(batch => batch.Discard());
        }
    }

    /// <summary>Gives a restored root all its parts, with at least its replication factors and its life.</summary>
    public async Task CompleteShardsAsync(PinScope scope, Pin root, CancellationToken cancellationToken)
    {
        if (await _shards.PlanEntryAsync(root, isUpload: false, cancellationToken) is [_, ..] operations)
            await WriteAsync(scope, root.Cid, [.. operations], cancellationToken);
    }

    /// <summary>Pins by CID; gives the pin as submitted.</summary>
    public async ValueTask<Pin> PinAsync(PinScope scope, Pin requested, CancellationToken cancellationToken) =>
        await WriteAsync(scope, await PlanPinAsync(scope, requested, uploadedBytes: null, cancellationToken), cancellationToken);

    /// <summary>Unpins; gives the pin as it was.</summary>
    public async ValueTask<Pin> UnpinAsync(PinScope scope, Cid cid, CancellationToken cancellationToken) =>
        await WriteAsync(scope, await PlanUnpinAsync(scope, cid, cancellationToken), cancellationToken);

    /// <summary>Returns the first users who lose a content when a caller unpins it. Their requests stay, and show as failed.</summary>
    public IEnumerable<string> ListLosingOwners(PinScope scope, Cid cid)
    {
        if (scope.Owner is not null || _consensus.State.Requests.GetTally(cid).Count == 0)
            return [];
        using var snapshot = _consensus.State.CreateSnapshot();
        return snapshot.Owned.GetOwners(cid).Order(StringComparer.Ordinal).Take(ApiLimits.MaxLosingOwners);
    }

    /// <summary>Returns the names of the sites that lose their live content when a caller unpins it.</summary>
    public IEnumerable<string> ListLosingSites(PinScope scope, Cid cid) =>
        scope.Owner is null ? _consensus.State.Sites.Current.ListServing(cid).Select(static site => site.Name) : [];

    /// <summary>Returns the names of the sites that lose a preview or a version that is not served when a caller unpins it.</summary>
    public IEnumerable<string> ListSitesLosingVersions(PinScope scope, Cid cid) =>
        scope.Owner is null ? _consensus.State.Sites.Current.ListKeeping(cid).Select(static site => site.Name) : [];

    /// <summary>Plans an unpin. What this peer does not have may have been pinned through another one a moment ago.</summary>
    public async ValueTask<PlannedWrite> PlanUnpinAsync(PinScope scope, Cid cid, CancellationToken cancellationToken)
    {
        try
        {
            return await PlanKnownUnpinAsync(scope, cid, cancellationToken);
        }
        catch (ClusterException e) when (e.Kind == ClusterErrorKind.NotFound)
        {
            if (!await _consensus.SynchronizeAsync(cancellationToken))
                throw;
            return await PlanKnownUnpinAsync(scope, cid, cancellationToken);
        }
    }

    /// <summary>The pin of a CID, with every change that was acknowledged before; null if it is not in the pinset.</summary>
    public ValueTask<Pin?> FindAsync(PinScope scope, Cid cid, CancellationToken cancellationToken)
    {
        var synchronizing = _consensus.SynchronizeAsync(cancellationToken);
        return synchronizing is { IsCompletedSuccessfully: true, Result: false }
            ? new(Find(scope, cid))
            : FindAfterAsync(synchronizing, scope, cid);
    }

    /// <summary>Returns the caller's own claim, without what the requests of others add to the pin; null if there is none.</summary>
    public async ValueTask<Pin?> FindClaimAsync(PinScope scope, Cid cid, CancellationToken cancellationToken)
    {
        await _consensus.SynchronizeAsync(cancellationToken);
        return FindClaim(scope, cid);
    }

    /// <summary>Returns the caller's own claim as this peer has it now, without waiting for the changes of other peers.</summary>
    public Pin? FindClaim(PinScope scope, Cid cid)
    {
        var pin = Find(scope, cid);
        return pin is not null && scope.Owner is null ? ClaimRule.GetOwn(pin) : pin;
    }

    /// <summary>Returns the CID of a path; a path that is only a CID needs no request.</summary>
    public ValueTask<Cid> ResolveAsync(string path, CancellationToken cancellationToken) =>
        TryImmutable(path, out var cid) ? new(cid) : _daemon.ResolveAsync(path, cancellationToken);

    private static PlannedWrite CreatePut(in ClaimPlan plan) => new(plan.Shown, [StateOperation.Put(plan.Claim)]);

    private static bool ChangesShards(Pin before, Pin root) => before.Reference != root.Reference
        || before.Options.Replication != root.Options.Replication || before.Options.ExpireAt != root.Options.ExpireAt;

    /// <summary>Adds the writes that keep the parts of a root, and give them its replication factors and its expiry.</summary>
    private async ValueTask<PlannedWrite> PlanShardedAsync(
        PinScope scope, PlannedWrite root, bool isUpload, CancellationToken cancellationToken)
    {
        List<StateOperation> operations = [];
        if (_consensus.State.Find(root.Pin.Cid) is { } before && (!isUpload || ChangesShards(before, root.Pin)))
        {
            operations = await _shards.PlanChangeAsync(
                root.Pin, isUpload, part => PlanPinAsync(scope, part, uploadedBytes: null, cancellationToken), cancellationToken);
        }
        else if (isUpload || _consensus.State.Totals.CountOf(PinType.Meta) > 0)
        {
            // An add commits its shards first. A change of another root, which this peer may not know, can lower or remove them.
            operations = await _shards.PlanEntryAsync(root.Pin, isUpload, cancellationToken);
        }

        return root with { Operations = [.. operations, .. root.Operations] };
    }

    /// <summary>A claim has other holders than the receivers of its upload if requests or an earlier claim need more copies.</summary>
    private PlannedWrite CreatePut(in ClaimPlan plan, IReadOnlyList<PeerId>? receivers)
    {
        if (receivers is not { Count: > 0 } || ReferenceEquals(receivers, plan.Claim.Allocations) || plan.Shown.IsOnAllPeers)
            return CreatePut(plan);
        var placed = _placement.Include(plan.Shown, _consensus.State.Find(plan.Claim.Cid), receivers);
        return CreatePut(plan with { Claim = ClaimRule.WithPlacement(plan.Claim, placed) });
    }

    private async ValueTask<PlannedWrite> PlanLoweringAsync(
        ClaimPlan plan, IReadOnlyList<PeerId>? receivers, CancellationToken cancellationToken)
    {
        var placed = await _lowering.PlanAsync(plan.Shown, plan.Lowered!, cancellationToken);
        return CreatePut(plan with { Claim = ClaimRule.WithPlacement(plan.Claim, placed) }, receivers);
    }

    private async ValueTask<Pin?> FindAfterAsync(ValueTask<bool> synchronizing, PinScope scope, Cid cid)
    {
        await synchronizing;
        return Find(scope, cid);
    }

    /// <summary>Returns the pin of a CID as this peer has it now, without waiting for the changes of other peers.</summary>
    internal Pin? Find(PinScope scope, Cid cid)
    {
        if (scope.Owner is not { } owner)
            return _consensus.State.Find(cid);
        using var snapshot = _consensus.State.CreateSnapshot();
        return snapshot.Owned.Find(owner, cid);
    }

    /// <summary>Does the same for a read of content, which may also be a version that the caller has replaced.</summary>
    internal Pin? FindReadable(PinScope scope, Cid cid)
    {
        using var snapshot = _consensus.State.CreateSnapshot();
        var pin = snapshot.Find(cid);
        return scope.Owner is { } owner ? snapshot.Owned.FindReadable(owner, cid)?.ToOwnedPin(pin) : pin;
    }

    private ValueTask<PlannedWrite> PlanKnownUnpinAsync(PinScope scope, Cid cid, CancellationToken cancellationToken) =>
        scope.Owner is { } owner ? new(Owned.PlanUnpin(owner, cid)) : _unpins.PlanAsync(cid, cancellationToken);

    private static bool TryImmutable(string path, out Cid cid)
    {
        cid = default;
        var rest = path.AsSpan();
        if (rest.StartsWith("/ipfs/", StringComparison.Ordinal) || rest.StartsWith("/ipld/", StringComparison.Ordinal))
            rest = rest[6..];
        return !rest.Contains('/') && Cid.TryParse(rest, out cid, out _);
    }
}
