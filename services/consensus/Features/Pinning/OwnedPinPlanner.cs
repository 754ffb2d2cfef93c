using Cluster.Consensus.Replication;
using Cluster.Contracts;
using Cluster.Model;
using Cluster.Model.PinningService;
using Cluster.Pinset;
using Cluster.Pinset.SystemRecords;
using Ipld;

namespace Cluster.Consensus.Pinning;

/// <summary>
/// Plans the writes of users with the role <c>pin</c>, from every API. Such a user writes only its own requests. The pin of the content,
/// which users share, is only held and settled. Thread-safe.
/// </summary>
public sealed class OwnedPinPlanner(PinStore state, PinPlanner planner)
{
    // Every peer stores the options, and no quota counts them.
    private const int MaxRequestBytes = 64 << 10;

    private readonly PinningRequestIds _ids = new(planner.TimeProvider);

    private GoTime Now => GoTime.Now(planner.TimeProvider);

    /// <summary>Plans a pin by CID. It changes the user's newest request for the CID, if there is one.</summary>
    /// <param name="owner">The user.</param>
    /// <param name="requested">The pin.</param>
    /// <param name="uploadedBytes">The bytes of an upload; null for a pin by CID.</param>
    public PlannedWrite PlanPin(string owner, Pin requested, long? uploadedBytes)
    {
        var options = requested.Options;
        var existing = state.Find(requested.Cid);
        var isNew = !requested.Cid.IsDefined || (existing is null && state.Requests.Totals.Unpinned == 0);
        var old = isNew ? null : FindNewest(owner, requested.Cid);
        if (options.PinUpdate.IsDefined)
        {
            var source = (FindNewest(owner, options.PinUpdate) ?? throw NotFound()).ToOwnedPin(null).Options;
            options = source with
            {
                PinUpdate = options.PinUpdate,
                Name = options.Name.Length > 0 ? options.Name : source.Name,
                ExpireAt = options.HasExpiry ? options.ExpireAt : source.ExpireAt,
            };
        }

        var user = GetUser(owner);
        if (uploadedBytes is not null && old is { Failure.Length: 0 } && !options.IsExpired(Now))
        {
            var merged = UploadRule.Merge(Confine(user, requested with { Options = options }).Options, old.ToOwnedPin(null).Options);
            options = user.MaxReplication > 0 && merged.Replication.Maximum is var max && (max < 0 || max > user.MaxReplication)
                ? merged with { Replication = new(Math.Clamp(merged.Replication.Minimum, 1, user.MaxReplication), user.MaxReplication) }
                : merged;
        }

        // A fetch that begins again is measured again.
        var id = old is { Failure.Length: 0 } && existing is not null ? old.Id : _ids.Next();
        return Plan(user, id, requested with { Options = options }, uploadedBytes ?? 0, old, existing);
    }

    /// <summary>Plans a request of the Pinning Service API, alone or in place of another of the same user.</summary>
    public PlannedWrite PlanRequest(string owner, PinningRequest request, PinningRequest? replaced)
    {
        var options = request.ToOwnedPin(null).Options with
        {
            PinUpdate = replaced?.Cid ?? default,
            Replication = replaced?.Replication ?? default,
        };
        return Plan(GetUser(owner), request.Id, Pin.WithOptions(request.Cid, options), 0, replaced, state.Find(request.Cid));
    }

    /// <summary>Plans the removal of all requests of a user for a CID.</summary>
    public PlannedWrite PlanUnpin(string owner, Cid cid)
    {
        planner.ThrowIfFollower();
        using var snapshot = state.CreateSnapshot();
        var pin = (cid.IsDefined ? snapshot.Owned.Find(owner, cid) : null) ?? throw NotFound();
        return new PlannedWrite(pin, PlanRemoval([.. snapshot.Owned.ListRequests(owner, cid)]));
    }

    /// <summary>Plans the removal of requests, and of the contents that nothing else keeps.</summary>
    public StateOperation[] PlanRemoval(IReadOnlyList<PinningRequest> requests) =>
    [
        .. requests.Select(request => StateOperation.Remove(request.Id.ToEntryCid())),
        .. requests.Select(request => request.Cid).Distinct().Select(cid => StateOperation.Settle(cid, Now)),
    ];

    /// <summary>Checks an upload before its first block. Returns its pin, and the bytes that it may have; null for any number.</summary>
    public (Pin Pin, long? RemainingBytes) PlanUpload(string owner, Pin requested)
    {
        var (user, usage) = (GetUser(owner), state.Owners.GetUsage(owner));
        if (QuotaGuard.FindError(user, usage, new OwnerUsage(1, 0), isNewContent: true) is { } error)
            throw error;
        return (Confine(user, requested), user.MaxBytes > 0 ? user.MaxBytes - usage.Bytes : null);
    }

    private static ClusterException NotFound() => new(ClusterErrorKind.NotFound, PinValidation.NotInPinset);

    private static ClusterException Forbidden(string text) => new(ClusterErrorKind.Denied, Denials.Forbidden + text);

    private PlannedWrite Plan(User user, PinningRequestId id, Pin requested, long size, PinningRequest? replaced, Pin? existing)
    {
        var pin = Confine(user, requested);
        if (PinValidation.Check(pin, null, Now) is { } wrong)
            throw new ClusterException(ClusterErrorKind.FailedPrecondition, wrong);
        if (PinProtobuf.Size(pin) > MaxRequestBytes)
            throw Forbidden($"with the role pin, name, metadata and origins may have {MaxRequestBytes} bytes");
        var (options, freed) = (pin.Options, GetSize(replaced));
        var isRepeated = replaced?.Cid == pin.Cid;
        var ownSize = isRepeated ? replaced!.GetOwnSize(freed) : 0;
        var request = new PinningRequest
        {
            Id = id,
            Cid = pin.Cid,
            Owner = user.Name,
            Name = options.Name,
            Meta = options.Metadata ?? Metadata.Empty,
            Origins = options.Origins ?? [],
            Replication = options.Replication,
            ExpireAt = options.ExpireAt.ToStoredPrecision(),
            Size = Math.Max(size, ownSize),
            RetainedSize = Math.Max(
                freed > ownSize ? freed : 0,
                options.PinUpdate.IsDefined && options.PinUpdate != pin.Cid ? GetSize(FindNewest(user.Name, options.PinUpdate)) : 0),
        };
        var content = planner.PlanHold(ToContent(pin) with { Author = user.Name }, existing);
        StateOperation[] removal = replaced is null || replaced.Id == id ? [] : PlanRemoval([replaced]);
        var growth = new OwnerUsage(replaced is null ? 1 : 0, (isRepeated ? Math.Max(size, freed) : size) - freed);
        StateOperation[] operations = [StateOperation.Hold(content), StateOperation.Put(request.ToPin()), .. removal];
        return new PlannedWrite(request.ToOwnedPin(content), operations)
        {
            Charge = new(user, request, removal.Length > 0 ? replaced!.Id : null, growth, IsNewContent: replaced?.HeldCid != pin.Cid),
        };
    }

    private Pin ToContent(Pin pin)
    {
        // A new version goes to the holders of the old one, which keep that until they have it.
        var options = pin.Options;
        var old = options.PinUpdate.IsDefined && options.PinUpdate != pin.Cid ? state.Find(options.PinUpdate) : null;
        var followsOld = pin.Allocations is not { Count: > 0 } && old?.Allocations?.Count >= options.Replication.Minimum;
        return pin with
        {
            Allocations = followsOld ? [.. old!.Allocations!.Take(options.Replication.Maximum)] : pin.Allocations,
            Options = options with
            {
                ExpireAt = GoTime.Zero,
                PinUpdate = old?.Cid ?? default,
                Metadata = RequestedContent.MarkMetered(options.Metadata, pin.Cid),
            },
        };
    }

    /// <summary>Rejects the options that users cannot have each for itself, and applies the user's highest replication factor.</summary>
    private Pin Confine(User user, Pin pin)
    {
        if (pin is not { Type: PinType.Data, MaxDepth: PinDepth.Recursive } || pin.Options.UserAllocations is { Count: > 0 })
            throw Forbidden("the role pin cannot choose peers, shards or the direct mode");
        var (wanted, defaults, max) = (pin.Options.Replication, planner.DefaultReplication, user.MaxReplication);
        if (max > 0)
        {
            if (Math.Min(wanted.Minimum, wanted.Maximum) < 0 || Math.Max(wanted.Minimum, wanted.Maximum) > max)
            {
                throw new ClusterException(
                    ClusterErrorKind.Denied, $"{Denials.QuotaExceeded}the highest replication factor of {user.Name} is {max}");
            }

            defaults = defaults.IsAllPeers ? new(1, max) : new(Math.Min(defaults.Minimum, max), Math.Min(defaults.Maximum, max));
        }

        return pin with { Options = pin.Options with { Replication = wanted.WithDefaults(defaults) } };
    }

    private User GetUser(string name) => state.Access.Current.Users.GetValueOrDefault(name) ?? throw Forbidden($"there is no user {name}");

    private PinningRequest? FindNewest(string owner, Cid cid)
    {
        using var snapshot = state.CreateSnapshot();
        return snapshot.Owned.FindNewest(owner, cid);
    }

    private long GetSize(PinningRequest? request)
    {
        if (request is null)
            return 0;
        using var snapshot = state.CreateSnapshot();
        return snapshot.Owned.GetSize(request);
    }
}
