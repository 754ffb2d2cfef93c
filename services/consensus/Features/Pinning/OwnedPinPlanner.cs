using Cluster.Consensus.Replication;
using Cluster.Contracts;
using Cluster.Model;
using Cluster.Model.PinningService;
using Cluster.Pinset;
using Cluster.Pinset.SystemRecords;
using Ipld;

namespace Cluster.Consensus.Pinning;

/// <summary>
/// Plans the writes of users with the role <c>pin</c>, from every API. Such a user writes only its own requests, within its limits.
/// Thread-safe.
/// </summary>
public sealed class OwnedPinPlanner
{
    // Every peer stores the options, and no quota counts them.
    private const int MaxRequestBytes = 64 << 10;

    private readonly PinStore _state;
    private readonly PinPlanner _planner;
    private readonly RequestPlanner _requests;
    private readonly QuotaGuard _quotas;

    internal OwnedPinPlanner(PinStore state, PinPlanner planner, RequestPlanner requests, QuotaGuard quotas)
    {
        _state = state;
        _planner = planner;
        _requests = requests;
        _quotas = quotas;
    }

    /// <summary>Plans a pin by CID. It changes the user's newest request for the CID, if there is one.</summary>
    /// <param name="owner">The user.</param>
    /// <param name="requested">The pin.</param>
    /// <param name="uploadedBytes">The bytes of an upload; null for a pin by CID.</param>
    /// <param name="delta">The charge for an upload that shares blocks with other content of the user.</param>
    /// <param name="followsBase">Whether the pin must become newer than a base of the same name, even if the user has it already.</param>
    /// <param name="overwrite">What it may do to the user's pin of this CID.</param>
    /// <param name="takesName">Whether a name that it sets must mean this pin afterwards, even if the user has the pin already.</param>
    public PlannedWrite PlanPin(
        string owner, Pin requested, long? uploadedBytes, DeltaCharge? delta = null, bool followsBase = false,
        Overwrite overwrite = Overwrite.Replace, bool takesName = false)
    {
        // In this order, a request that is being committed is found in one of the two places.
        var pending = _quotas.FindPending(owner, requested.Cid);
        var existing = _state.Find(requested.Cid);
        var old = pending ?? (MayHaveRequests(requested.Cid, existing) ? FindNewest(owner, requested.Cid) : null);
        var source = requested.Options.PinUpdate.IsDefined
            ? FindNewest(owner, requested.Options.PinUpdate) ?? throw ClusterException.NotPinned()
            : null;
        var user = GetUser(owner);
        var own = old?.ToOwnedPin(null).Options;
        var live = old is { Failure.Length: 0 } ? own : null;
        var options = source is null ? requested.Options : KeepingRule.Inherit(source.ToOwnedPin(null).Options, requested.Options);
        var pin = Confine(user, requested with { Options = options });
        var asked = pin.Options;

        // An upload whose expiry has passed must reach the validation. A request that has failed keeps nothing but its labels.
        var isLate = uploadedBytes is not null && asked.IsExpired(GoTime.Now(_planner.TimeProvider));
        if (own is not null && overwrite != Overwrite.Replace && !isLate)
            pin = pin with { Options = live is null ? KeepingRule.KeepLabels(asked, own) : KeepingRule.Keep(asked, live, overwrite) };
        pin = Validate(pin);

        // A fetch that begins again gets a new ID, and is measured again.
        var continues = old is { Failure.Length: 0 } && (existing is not null || pending is not null)
            && !RequestExpirer.MayBeExpiring(old, _planner.TimeProvider.GetUtcNow())
            && !(followsBase && IsBehindBase(old, requested.Options))
            && !(takesName && pin.Options.Name == asked.Name && IsBehindNamesake(old, asked));
        var id = continues ? old!.Id : _requests.CreateId();

        // A write that only borrows a request which is about to expire must not make its name mean that content again.
        if (!continues && live is not null && pin.Options.Name != asked.Name && IsBehindNamesake(old!, live))
            id = PinningRequestId.Create(old!.Id.Microseconds + 1);

        // A namesake that has been removed can be restored with its date, and must not take the name back.
        var isRenamed = continues && takesName && pin.Options.Name != old!.Name;
        var namedSeconds = isRenamed ? _planner.TimeProvider.GetUtcNow().ToUnixTimeSeconds() : old?.NamedSeconds ?? 0;
        var request = CreateRequest(owner, id, pin, uploadedBytes ?? 0) with { NamedSeconds = namedSeconds };

        // The user may unpin the source of an update at once. Its blocks are needed until the new version is whole, and count as long.
        var keepsSource = source is not null && source.Cid != pin.Cid && !(continues && IsKeptFor(request, source.Cid));
        var keeping = keepsSource ? _requests.PlanKeeping(source!, request) : [];
        return Plan(user, request, pin, existing, old, source, keeping, delta) with
        {
            Existing = live is not null && (existing is not null || pending is not null)
                ? ExistingPinRule.Describe(pin.Cid, live, asked, pin.Options)
                : null,
        };
    }

    /// <summary>Plans a request of the Pinning Service API, alone or in place of another of the same user.</summary>
    public PlannedWrite PlanRequest(string owner, PinningRequest request, PinningRequest? replaced)
    {
        var user = GetUser(owner);
        var options = request.ToOwnedPin(null).Options with { Replication = replaced?.Replication ?? default };
        var pin = Check(user, Pin.WithOptions(request.Cid, options));
        return Plan(user, CreateRequest(owner, request.Id, pin, 0), pin, _state.Find(request.Cid), replaced, replaced, []);
    }

    /// <summary>Plans a request that keeps a version or a piece. It counts against the user's bytes, but not as a pin.</summary>
    public PlannedWrite PlanHidden(
        string owner, PinningRequestId id, Pin requested, Cid parent, long uploadedBytes = 0, DeltaCharge? delta = null)
    {
        var user = GetUser(owner);
        var pin = Check(user, requested);
        var request = CreateRequest(owner, id, pin, uploadedBytes) with { Parent = parent };
        var write = Plan(user, request, pin, _state.Find(pin.Cid), null, null, [], delta);
        return write with { Charge = write.Charge! with { Growth = write.Charge.Growth with { Pins = 0 } } };
    }

    /// <summary>Returns what it costs a user to get removed requests for one content back.</summary>
    /// <exception cref="ClusterException">The requests ask for more copies than the user may have now.</exception>
    public QuotaCharge ChargeRestore(string owner, IReadOnlyList<PinningRequest> requests)
    {
        var user = GetUser(owner);
        foreach (var request in requests)
            Confine(user, request.ToOwnedPin(null));

        // As with a pin by CID, a size that is not known yet is judged when a holder has measured it.
        var paid = _state.Owners.GetCharge(owner, requests[0].Cid);
        var bytes = Math.Max(0, requests.Max(static each => Math.Max(each.Size, each.RetainedSize)) - paid.WholeBytes);
        return new(user, requests[0], Replaced: null, new OwnerUsage(requests.Count, bytes), IsNewContent: paid.Requests == 0);
    }

    /// <summary>Plans the removal of all requests of a user for a CID.</summary>
    public PlannedWrite PlanUnpin(string owner, Cid cid)
    {
        _planner.ThrowIfFollower();
        using var snapshot = _state.CreateSnapshot();
        var pin = (cid.IsDefined ? snapshot.Owned.Find(owner, cid) : null) ?? throw ExplainMissingPin(owner, cid);
        return new PlannedWrite(pin, RequestPlanner.PlanRemoval([.. snapshot.Owned.ListRequests(owner, cid)]));
    }

    /// <summary>Returns the options that new content of a user would get.</summary>
    /// <exception cref="ClusterException">The user's limits leave no room for it.</exception>
    public Pin PlanPreview(string owner, Pin requested)
    {
        var user = GetUser(owner);
        return FindFull(user, _state.Owners.GetUsage(owner)) is { } error ? throw error : Confine(user, requested);
    }

    /// <summary>
    /// Checks an upload before its first block. Returns its pin, and the bytes that it may have; null for any number. Until its CID is
    /// known it may be a repetition, which needs no further quota, so only what cannot fit in any case is stopped early. If the user has
    /// reached a limit, <c>Full</c> is the error for a larger upload.
    /// </summary>
    public (Pin Pin, long? MaxBytes, ClusterException? Full) PlanUpload(string owner, Pin requested)
    {
        var user = GetUser(owner);
        var usage = _state.Owners.GetUsage(owner);
        if (FindFull(user, usage) is not { } error)
            return (Confine(user, requested), user.MaxBytes > 0 ? user.MaxBytes : null, null);
        var mayBeRepeated = usage.Bytes > 0 && (!requested.Cid.IsDefined || _state.Owners.GetCharge(owner, requested.Cid).Requests > 0);
        return mayBeRepeated ? (Confine(user, requested), usage.Bytes, error) : throw error;
    }

    /// <summary>Returns the pin of an upload of a known size, and whether the quota admits that upload only as a repetition.</summary>
    /// <exception cref="ClusterException">It cannot fit in any case.</exception>
    public (Pin Pin, bool OnlyIfRepeated) PlanUploadPreview(string owner, Pin requested, long bytes)
    {
        var (pin, maxBytes, _) = PlanUpload(owner, requested);
        var error = _quotas.FindError(GetUser(owner), _state.Owners.GetUsage(owner), new OwnerUsage(1, bytes), isNewContent: true);
        return error is not null && bytes > maxBytes ? throw error : (pin, error is not null);
    }

    private bool IsKeptFor(PinningRequest successor, Cid version)
    {
        using var snapshot = _state.CreateSnapshot();
        return snapshot.Requests.ListEarlier(successor).Any(kept => kept.HeldCid == version);
    }

    /// <summary>A name selects the newest request, and a request is dated by its ID, so a restored version needs a new ID.</summary>
    private bool IsBehindBase(PinningRequest request, PinOptions options) =>
        options is { Base.IsDefined: true, Name.Length: > 0 } && options.Base != request.Cid
        && FindNewest(request.Owner, options.Base) is { } followed
        && followed.Name == options.Name && followed.Id.Created.UnixSeconds >= request.Id.Created.UnixSeconds;

    private bool IsBehindNamesake(PinningRequest request, PinOptions options)
    {
        if (options is not { Name.Length: > 0, HasDefaultName: false })
            return false;
        using var snapshot = _state.CreateSnapshot();
        return NameOrderRule.IsBehind(snapshot, request.Owner, options.Name, request.ToOwnedPin(null));
    }

    private ClusterException? FindFull(User user, OwnerUsage usage) =>
        _quotas.FindError(user, usage, new OwnerUsage(1, 0), isNewContent: true);

    private static ClusterException Forbidden(string text) => new(ClusterErrorKind.Denied, Denials.Forbidden + text);

    private static PinningRequest CreateRequest(string owner, PinningRequestId id, Pin pin, long uploadedBytes) => new()
    {
        Id = id,
        Cid = pin.Cid,
        Owner = owner,
        Name = pin.Options.Name,
        Meta = pin.Options.Metadata ?? Metadata.Empty,
        Origins = pin.Options.Origins ?? [],
        Replication = pin.Options.Replication,
        ExpireAt = pin.Options.ExpireAt.ToStoredPrecision(),
        Size = uploadedBytes,
    };

    /// <summary>Plans a request with its effect on the quota.</summary>
    /// <param name="user">The owner.</param>
    /// <param name="request">The request.</param>
    /// <param name="pin">The pin as the user has sent it, confined to the user's limits.</param>
    /// <param name="existing">The pin of the content; null if there is none.</param>
    /// <param name="replaced">The request that it rewrites or replaces; null if there is none.</param>
    /// <param name="oldVersion">The request for the version that it follows; null if there is none.</param>
    /// <param name="further">Operations that keep the source of an update.</param>
    /// <param name="delta">The charge for content that shares blocks with other content; null if it shares none.</param>
    private PlannedWrite Plan(
        User user, PinningRequest request, Pin pin, Pin? existing, PinningRequest? replaced, PinningRequest? oldVersion,
        StateOperation[] further,
        DeltaCharge? delta = null)
    {
        if (existing is { Type: not PinType.Data })
            throw new ClusterException(ClusterErrorKind.Denied, "this CID cannot be pinned as a whole: ask an administrator");

        // What the user keeps already is paid for. The new request carries its size on, for peers that see only this one.
        var paid = MayHaveRequests(request.Cid, existing) ? _state.Owners.GetCharge(user.Name, request.Cid) : default;
        var same = replaced?.HeldCid == request.Cid ? replaced : null;
        var addedBytes = Math.Max(0, request.Size - Math.Max(paid.WholeBytes, same?.Size ?? 0));
        var isUploadedInPart = paid.UploadedBytes > 0 && paid.UploadedBytes < paid.WholeBytes;
        request = _planner.ConfineToRule(request, existing) with
        {
            Size = Math.Max(request.Size, Math.Max(paid.UploadedBytes, same?.Size ?? 0)),
            RetainedSize = isUploadedInPart ? paid.WholeBytes : same?.RetainedSize ?? 0,
            Lineage = paid.Lineage ?? same?.Lineage,
            IsHandedOver = same is { IsHandedOver: true } && existing is not null,
            HandoverMilliseconds = existing is null ? 0 : same?.HandoverMilliseconds ?? 0,
            FirstMicroseconds = same is null ? 0 : GetFirstTime(same, request.Id, isPinned: existing is not null),
        };
        var isNewContent = paid.Requests == 0 && same is null;
        if (isNewContent && delta is not null)
        {
            request = request with { RetainedSize = delta.EstimatedBytes, Lineage = delta.Lineage };
            addedBytes = delta.Growth;
        }

        var write = _requests.Plan(request, pin, existing, oldVersion is null ? null : FindContent(oldVersion));
        var ended = replaced?.Id == request.Id ? null : replaced;
        var ending = ended is null ? [] : _requests.PlanReplacement(ended, request);

        // A replacement that clears a failed version away adds none, or the failures could fill the limit and block their own cure.
        var isVersion = oldVersion is not null && oldVersion.Cid != request.Cid
            && !Array.Exists(ending, static operation => operation.Kind == StateOperationKind.Unpin);
        var growth = new OwnerUsage(replaced is null ? 1 : 0, addedBytes - GetFreedBytes(ended, request), Hidden: isVersion ? 1 : 0);
        return new PlannedWrite(request.ToOwnedPin(write.Pin), [.. write.Operations, .. further, .. ending])
        {
            Charge = new QuotaCharge(user, request, ended?.Id, growth, isNewContent),
        };
    }

    /// <summary>Returns the pin of a version or, if that has failed, of the newest one that is kept for it; null without one.</summary>
    private Pin? FindContent(PinningRequest version)
    {
        using var snapshot = _state.CreateSnapshot();
        return snapshot.Find(version.HeldCid)
            ?? (snapshot.Requests.ListKeptVersions(version).FirstOrDefault() is { } kept ? snapshot.Find(kept.Cid) : null);
    }

    /// <summary>A new ID must not end the share links of content that has stayed pinned, nor revive those that have ended.</summary>
    private long GetFirstTime(PinningRequest replaced, PinningRequestId successor, bool isPinned)
    {
        if (replaced.Id == successor)
            return replaced.FirstMicroseconds;
        return isPinned && !replaced.ToOwnedPin(null).IsExpired(GoTime.Now(_planner.TimeProvider)) ? replaced.KeptSince : 0;
    }

    /// <summary>Returns the bytes that a replacement frees in the end. They count for it now, so that it fits a full quota.</summary>
    private long GetFreedBytes(PinningRequest? ended, PinningRequest successor)
    {
        if (ended is { Failure.Length: > 0 })
        {
            // A failed request has no bytes of its own, but the version that waits for it has.
            using var snapshot = _state.CreateSnapshot();
            ended = snapshot.Requests.ListKeptVersions(ended).FirstOrDefault();
        }

        return ended is not null && ended.Cid != successor.Cid && _state.Owners.GetCharge(ended.Owner, ended.Cid) is { Requests: 1 } last
            ? last.Bytes
            : 0;
    }

    /// <summary>Returns false if a CID is known to have no request, which saves the reads for new content.</summary>
    private bool MayHaveRequests(Cid cid, Pin? existing) => cid.IsDefined && (existing is not null || _state.Requests.Totals.Unpinned > 0);

    /// <summary>Returns a pin within the user's limits.</summary>
    /// <exception cref="ClusterException">It is invalid or too large.</exception>
    private Pin Check(User user, Pin requested) => Validate(Confine(user, requested));

    private Pin Validate(Pin pin)
    {
        if (PinRejection.Find(pin, null, GoTime.Now(_planner.TimeProvider)) is { } wrong)
            throw wrong.ToException();
        return PinProtobuf.Size(pin) <= MaxRequestBytes
            ? pin
            : throw Forbidden($"with the role pin, name, metadata and origins may have {MaxRequestBytes} bytes");
    }

    /// <summary>Rejects the options that users cannot have each for itself, and applies the user's highest replication factor.</summary>
    private Pin Confine(User user, Pin pin)
    {
        if (pin is not { Type: PinType.Data, MaxDepth: PinDepth.Recursive } || pin.Options.UserAllocations is { Count: > 0 })
            throw Forbidden("the role pin cannot choose peers, shards or the direct mode");
        PinPlanner.ThrowIfRequestHasRule(pin.Options.Metadata);
        var wanted = pin.Options.Replication;
        var defaults = _planner.DefaultReplication;
        var max = user.MaxReplication;
        if (max > 0)
        {
            if (Math.Min(wanted.Minimum, wanted.Maximum) < 0 || Math.Max(wanted.Minimum, wanted.Maximum) > max)
            {
                var text = $"{Denials.QuotaExceeded}the highest replication factor of {user.Name} is {max}";
                throw new ClusterException(ClusterErrorKind.Denied, ErrorCause.QuotaExceeded, text)
                {
                    Facts = Quotas.CreateFacts(user.Name, Quotas.Replication, max),
                };
            }

            defaults = defaults.IsAllPeers ? new(1, max) : new(Math.Min(defaults.Minimum, max), Math.Min(defaults.Maximum, max));
        }

        return pin with { Options = pin.Options with { Replication = wanted.WithDefaults(defaults) } };
    }

    private ClusterException ExplainMissingPin(string owner, Cid cid)
    {
        var sites = _state.Sites.Current;
        var owned = sites.Sites.Where(site => site.Owner == owner);
        return owned.FirstOrDefault(site => sites.GetVersions(site.Id).Any(version => version.Cid == cid)) is { } kept
            ? new ClusterException(
                ClusterErrorKind.FailedPrecondition, $"this CID is a version of the site {kept.Name}: remove it with 'sites drop'")
                .WithCause(ErrorCause.KeptAsVersion, ("site", kept.Name))
            : ClusterException.NotPinned();
    }

    private User GetUser(string name) => _state.Access.Current.Users.GetValueOrDefault(name) ?? throw Forbidden($"there is no user {name}");

    private PinningRequest? FindNewest(string owner, Cid cid)
    {
        using var snapshot = _state.CreateSnapshot();
        return snapshot.Owned.FindNewest(owner, cid);
    }
}
