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
public sealed partial class PinOperations
{
    /// <summary>The bytes of options after which the roots of an upload begin another commit.</summary>
    private const int MaxOptionBytesPerCommit = 256 << 10;

    private readonly IConsensus _consensus;
    private readonly PinPlanner _pins;
    private readonly UnpinPlanner _unpins;
    private readonly ShardPlanner _shards;
    private readonly IIpfsConnector _daemon;
    private readonly IntentPlanner _intents;
    private readonly QuotaGuard _quotas;
    private readonly IUploadPlacement _placement;
    private readonly UpdateRecorder? _recordUpdate;

    public PinOperations(
        IConsensus consensus, PinPlanner pins, UnpinPlanner unpins, ShardPlanner shards, IIpfsConnector daemon, LoweringPlanner lowering,
        IUploadPlacement placement, UpdateRecorder? recordUpdate = null)
    {
        _consensus = consensus;
        _pins = pins;
        _unpins = unpins;
        _shards = shards;
        _daemon = daemon;
        _placement = placement;
        _recordUpdate = recordUpdate;
        _quotas = new QuotaGuard(consensus.State, pins.TimeProvider);
        Requests = new RequestPlanner(consensus.State, pins);
        Owned = new OwnedPinPlanner(consensus.State, pins, Requests, _quotas);
        _intents = new IntentPlanner(consensus.State, pins, Requests, Owned, shards, lowering, placement);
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

    /// <summary>Plans and commits one intent, and returns its plan.</summary>
    public async ValueTask<PlannedWrite> WriteAsync(PinIntent intent, CancellationToken cancellationToken)
    {
        var write = await PlanAsync(intent, cancellationToken);
        await WriteAsync(intent.Scope, write, cancellationToken);
        return write;
    }

    /// <summary>
    /// Plans an intent, for batches and single calls alike. Completes at once, unless it lowers the number of holders: those are asked for
    /// their copies.
    /// </summary>
    /// <exception cref="ClusterException">The intent is refused.</exception>
    public ValueTask<PlannedWrite> PlanAsync(in PinIntent intent, CancellationToken cancellationToken)
    {
        var planning = _intents.PlanAsync(intent, cancellationToken);
        return _recordUpdate is not null && _intents.FindUpdatedFolder(intent) is { } folder
            ? AddVersionAsync(intent, folder, planning)
            : planning;
    }

    /// <summary>Plans the intent of a pin that has no sources.</summary>
    /// <param name="scope">The caller.</param>
    /// <param name="requested">The pin.</param>
    /// <param name="uploadedBytes">Null for a pin by CID. For the root of an upload its bytes, or 0 if they were not counted.</param>
    /// <param name="cancellationToken">Cancels the requests to the holders.</param>
    public ValueTask<PlannedWrite> PlanPinAsync(PinScope scope, Pin requested, long? uploadedBytes, CancellationToken cancellationToken) =>
        PlanAsync(
            uploadedBytes is { } bytes ? new(scope, requested, new IntentPurpose.Upload(bytes)) : PinIntent.ForCid(scope, requested),
            cancellationToken);

    /// <summary>Returns whether an upload with a name may become a version, because the caller has used that name.</summary>
    public bool IsNameUsed(PinScope scope, string name)
    {
        using var snapshot = _consensus.State.CreateSnapshot();
        var folder = new FolderKey(scope.Owner ?? "", name);
        return snapshot.Folders.Find(folder) is not null || FolderNames.ListPins(snapshot, folder).Any();
    }

    /// <summary>Has the target of an update recorded in a folder after its commit.</summary>
    private async ValueTask<PlannedWrite> AddVersionAsync(PinIntent intent, FolderKey folder, ValueTask<PlannedWrite> planning)
    {
        var write = await planning;

        // A plan that is not ready at once gets a commit of its own, so the other writes of a batch do not wait for the coordinator.
        await Task.Yield();
        var source = intent.Root.Options.PinUpdate;
        return write with { AfterCommit = token => _recordUpdate!(folder, intent.Scope, source, write.Pin.Cid, token) };
    }

    /// <summary>Returns the holders and factors of a record, which decide whether its upload is acknowledged; null without one.</summary>
    public Pin? FindPlacement(Cid cid) => _consensus.State.Find(cid) is { } pin
        ? new Pin { Cid = pin.Cid, Allocations = pin.Allocations, Options = new() { Replication = pin.Options.Replication } }
        : null;

    /// <inheritdoc cref="Pinset.SystemRecords.ClusterJobState.GetDraining"/>
    public IReadOnlyList<PeerId> GetDraining() => _consensus.State.Jobs.GetDraining(_pins.TimeProvider);

    /// <summary>Pins the roots of one upload. All are planned and charged before the first commit, so a refusal leaves none.</summary>
    /// <returns>The pins that the caller had of them.</returns>
    public async Task<List<Contracts.Api.V1.ExistingPin>> PinRootsAsync(
        PinScope scope, IReadOnlyList<(Pin Pin, long Bytes)> roots, CancellationToken cancellationToken)
    {
        List<Contracts.Api.V1.ExistingPin> existing = [];
        var batches = new List<UserWriteBatch>();
        try
        {
            var rootsPerCommit = roots.Count == 0 ? 1 : Math.Max(1, MaxOptionBytesPerCommit / PinProtobuf.Size(roots[0].Pin));
            foreach (var chunk in roots.Chunk(rootsPerCommit))
            {
                batches.Add(BeginBatch());
                foreach (var (pin, bytes) in chunk)
                {
                    var write = await PlanPinAsync(scope, pin, bytes, cancellationToken);
                    batches[^1].Add(scope, write, Tracing.CurrentContext);
                    if (write.Existing is { } earlier)
                        existing.Add(earlier);
                }
            }

            foreach (var batch in batches)
                await batch.CommitAsync(cancellationToken);
            return existing;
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

    private static bool TryImmutable(string path, out Cid cid)
    {
        cid = default;
        var rest = path.AsSpan();
        if (rest.StartsWith("/ipfs/", StringComparison.Ordinal) || rest.StartsWith("/ipld/", StringComparison.Ordinal))
            rest = rest[6..];
        return !rest.Contains('/') && Cid.TryParse(rest, out cid, out _);
    }
}
