using Cluster.Consensus.Replication;
using Cluster.Contracts;
using Cluster.Model;
using Cluster.Model.PinningService;
using Cluster.Pinset;
using Cluster.Pinset.Claims;
using Cluster.Pinset.SystemRecords;
using Ipld;
using Libp2p;
using Microsoft.Extensions.Logging;

namespace Cluster.Consensus.Pinning;

/// <summary>Plans pins: defaults, merge with the existing pin, validation, allocation. Does not change the state; the caller commits the result.</summary>
public sealed partial class PinPlanner(
    PinStore state, IPinAllocator allocator, ClusterOptions settings, TimeProvider clock, ILogger logger, HolderKeeper? keeper = null)
{
    private static readonly IReadOnlyCollection<PeerId> NoPeers = [];

    internal TimeProvider TimeProvider => clock;

    internal ReplicationFactors DefaultReplication => settings.DefaultReplication;

    /// <summary>Returns the pin to commit for a request.</summary>
    /// <param name="requested">The requested pin; its allocations are kept.</param>
    /// <exception cref="ClusterException">The request is invalid; the message is v1.1.6's.</exception>
    public Pin PlanPin(Pin requested) => PlanClaim(requested, Overwrite.Replace, isUpload: false).Claim;

    /// <summary>Plans the administrator's claim for a CID. It gets the holders that the requests for that CID need too.</summary>
    internal ClaimPlan PlanClaim(Pin requested, Overwrite overwrite, bool isUpload)
    {
        ThrowIfNotPinnable(requested.Cid);
        var existing = state.Find(requested.Cid);
        var requests = existing is null && state.Requests.Totals.Unpinned == 0 ? RequestTally.Empty : state.Requests.GetTally(requested.Cid);
        var given = requested.Options;
        var ancestry = FindAncestry(requested, given.PinUpdate.IsDefined ? state.Find(given.PinUpdate) : null) ?? existing?.Ancestry;
        var own = existing is null ? null : ClaimRule.GetOwn(existing);
        if (requested is { Type: PinType.Data, Options.PinUpdate.IsDefined: true } && state.Find(requested.Options.PinUpdate) is { } source
            && (source.Type, existing?.Type) is (PinType.Meta, _) or (PinType.Data, PinType.Meta))
        {
            requested = CopyAcrossShards(requested, source, existing);
        }

        if (existing is { Type: PinType.Meta } && requested is { Type: PinType.Data, Options.PinUpdate.IsDefined: false } && !isUpload)
            requested = ShardRule.Repin(existing, requested.Options);

        // An update to the same CID changes the name and the expiry; v1.1.6 resets all other options.
        var isUpdate = requested.Options.PinUpdate.IsDefined && (requested.Options.PinUpdate != requested.Cid || existing is { Type: PinType.Data });
        PinOptions asked;
        Pin pin;
        if (isUpdate)
        {
            pin = ObeyRule(PlanUpdate(requested, existing, requests, overwrite, out asked), existing);
        }
        else
        {
            asked = WithDefaults(requested).Options;
            var rule = given.Metadata;

            // An upload whose expiry has passed must reach the validation. A version may inherit one from a head that is about to go.
            var isLate = isUpload && asked.IsExpired(GoTime.Now(clock));
            if (own is not null && overwrite != Overwrite.Replace && !isLate)
            {
                requested = Keep(InheritRule(WithDefaults(requested), existing!), own, overwrite);
                rule = requested.Options.Metadata;
            }

            var mayChangeFactors = overwrite != Overwrite.Replace || given.Replication == default;
            requested = KeepRule(requested, rule, existing, mayChangeFactors);
            ThrowIfRuleIsInvalid(requested, requests);
            pin = Plan(requested, existing, requests);
        }

        // The mark of requests is bookkeeping. Copied into a claim for the CID that it names, it would have the pin removed.
        if (RequestedContent.IsMarked(pin) || isUpdate)
            pin = RequestedContent.Unmark(pin);
        pin = pin with { FirstTimestamp = FindFirstTimestamp(existing, pin.Timestamp), Ancestry = ancestry };
        LogPinning(pin);
        var isChosenHere = requests.Count > 0 ? !requests.Factors.IsAllPeers : !isUpdate && requested.Allocations is not { Count: > 0 };
        return new ClaimPlan(pin, requests, isChosenHere && existing is not null && HasFewerHolders(pin, existing) ? existing : null)
        {
            Existing = own is null ? null : ExistingPinRule.Describe(pin.Cid, own.Options, asked, pin.Options),
        };
    }

    /// <summary>Plans the pin of a <see cref="StateOperationKind.Strengthen"/>. It has the holders of the existing pin, and more if it needs more.</summary>
    internal Pin PlanStrengthening(Pin requested, Pin? existing)
    {
        ThrowIfNotPinnable(requested.Cid);
        var factors = StrengtheningRule.Max(requested.Options.Replication, (existing ?? requested).Options.Replication);
        var pin = requested with { Options = requested.Options with { Replication = factors } };
        if (existing is not null)
            pin = factors == existing.Options.Replication ? pin with { Allocations = existing.Allocations, LeavingPeers = existing.LeavingPeers } : pin with { Allocations = [] };
        pin = Plan(KeepRule(pin, given: null, existing), existing, RequestTally.Empty);

        // A pin that has come back beside older requests has their factors, but holders only for those of its own write.
        if (existing is not null && pin.Allocations?.Count < factors.Minimum)
            pin = TryPlace(pin, existing) ?? pin;
        LogPinning(pin);
        return pin;
    }

    /// <summary>Returns the ancestry that a write brings, or else that of a version after the pin that it updates or its base.</summary>
    internal PinAncestry? FindAncestry(Pin requested, Pin? updated)
    {
        if (requested.Type != PinType.Data || UploadPiece.IsPiece(requested.Options.Metadata))
            return null;
        var parent = updated ?? (NamesBase(requested.Options) ? FindBase(requested.Options, owner: null) : null);
        return requested.Ancestry ?? PinAncestry.After(parent, requested.Cid);
    }

    /// <summary>Returns a pin with holders for its factors: those of the existing pin, as far as they are needed and enough.</summary>
    /// <exception cref="ClusterException">ResourceExhausted: not enough peers.</exception>
    internal Pin Place(Pin pin, Pin? existing) => Allocate(pin with { Allocations = [], LeavingPeers = [] }, existing);

    /// <summary>Places a pin for a caller that will try again. Returns null, and logs nothing, if there are not enough peers.</summary>
    internal Pin? TryPlace(Pin pin, Pin existing)
    {
        pin = pin with { Allocations = [], LeavingPeers = [] };
        return allocator.TryAllocate(pin, existing) is { } allocations ? WithAllocations(pin, existing, allocations) : null;
    }

    /// <inheritdoc cref="HolderKeeper.Keep"/>
    internal Pin KeepHolders(Pin planned) => keeper?.Keep(planned) ?? planned;

    /// <summary>Returns whether a planned pin drops holders of the existing one, which <see cref="LoweringPlanner"/> must then choose.</summary>
    internal static bool HasFewerHolders(Pin planned, Pin existing) =>
        planned.Allocations is { Count: > 0 } allocations && (existing.IsOnAllPeers || existing.Allocations!.Count > allocations.Count);

    /// <summary>Applies <see cref="KeepingRule"/> to a write whose factors have their defaults.</summary>
    private static Pin Keep(Pin wanted, Pin own, Overwrite overwrite)
    {
        // The labels of a part are bookkeeping of its roots.
        var options = wanted.Type is PinType.Shard or PinType.ClusterDag
            ? KeepingRule.KeepStrength(wanted.Options, own.Options)
            : KeepingRule.Keep(wanted.Options, own.Options, overwrite);
        if (options.ToMessage().CalculateSize() > PinMapper.MaxOptionsBytes)
        {
            throw new ClusterException(
                ClusterErrorKind.InvalidArgument, $"with the labels that it has, the pin is larger than {PinMapper.MaxOptionsBytes} bytes");
        }

        // The blocks went to fewer peers than the pin now needs, so it stays with its holders.
        return options.Replication == wanted.Options.Replication
            ? wanted with { Options = options }
            : wanted with { Options = options, Allocations = [], LeavingPeers = [] };
    }

    /// <summary>Returns factors that get as many holders as the requests may need, but fail only for their own minimum.</summary>
    internal static ReplicationFactors WidenForRequests(ReplicationFactors own, RequestTally requests)
    {
        var all = StrengtheningRule.Max(own, requests.Factors);
        return all.IsAllPeers ? own : own with { Maximum = all.Maximum };
    }

    private Pin PlaceBesideRequests(Pin claim, Pin? existing, RequestTally requests)
    {
        var factors = WidenForRequests(claim.Options.Replication, requests);
        return ClaimRule.WithPlacement(claim, Place(claim with { Options = claim.Options with { Replication = factors } }, existing));
    }

    private void ThrowIfNotPinnable(Cid cid)
    {
        ThrowIfFollower();
        if (!cid.IsDefined)
            throw new ClusterException(ClusterErrorKind.InvalidArgument, PinValidation.BadPin);
        if (SystemRecordKinds.IsRecord(cid.Bytes))
            throw new ClusterException(ClusterErrorKind.InvalidArgument, "this CID is reserved for the records of the cluster");
    }

    private Pin Plan(Pin requested, Pin? existing, RequestTally requests)
    {
        var pin = WithDefaults(requested);
        var now = GoTime.Now(clock);

        // A direct pin stays the administrator's choice while requests make it recursive.
        if (PinRejection.Find(pin, existing?.Basis?.Own ?? existing, now) is { } wrong)
            throw wrong.ToException();
        pin = pin with { Timestamp = now, Basis = null };
        // Trackers keep the old version while a pin that names it is unfinished, which this one may still be.
        if (existing is { Options.PinUpdate.IsDefined: true } && !pin.Options.PinUpdate.IsDefined)
            pin = pin with { Options = pin.Options with { PinUpdate = existing.Options.PinUpdate } };
        if (requests.Count > 0 && ClaimRule.CanBeRequested(pin.Type))
            pin = PlaceBesideRequests(pin, existing, requests);
        else if (pin.Type != PinType.Meta && pin.Allocations is null or { Count: 0 })
            pin = Allocate(pin, existing);
        else
            pin = ObeyRule(pin, existing);
        var chosen = existing is { HasUserAllocations: true } ? existing.Allocations : null;
        return IsAllocatedToAny(pin, pin.Options.UserAllocations) || IsAllocatedToAny(pin, chosen) ? pin with { HasUserAllocations = true } : pin;
    }

    /// <summary>Returns the start of the administrator's claim that a new one continues; zero if the new one is the first.</summary>
    private static GoTime FindFirstTimestamp(Pin? existing, GoTime now) =>
        existing is not null && ClaimRule.GetOwn(existing) is { } own && !own.IsExpired(now) && own.KeptSince.UnixSeconds != now.UnixSeconds
            ? own.KeptSince
            : GoTime.Zero;

    private static bool IsAllocatedToAny(Pin pin, IReadOnlyList<PeerId>? peers) => peers is { Count: > 0 } && peers.Any(pin.IsAllocatedTo);

    private Pin Allocate(Pin pin, Pin? existing) => WithAllocations(pin, existing, allocator.Allocate(pin, existing, NoPeers));

    private Pin WithAllocations(Pin pin, Pin? existing, IReadOnlyList<PeerId> allocations)
    {
        // Holders that a rule replaces leave as in a move, when the others have confirmed their copies.
        var isReplacing = existing is not null && allocator.GetRule(pin).FindMisplaced(existing.Allocations ?? []) is not [];
        var former = isReplacing ? existing!.Allocations : existing?.LeavingPeers;
        if (former is not { Count: > 0 } || pin.IsOnAllPeers)
            return pin with { Allocations = allocations };

        // A move in progress goes on: its leaving peers may have the only copies.
        PeerId[] leaving = [.. former.Except(allocations)];
        return pin with { Allocations = [.. allocations, .. leaving], LeavingPeers = leaving };
    }

    /// <summary>Returns the destinations for the blocks of an add: the peers that <see cref="PlanPin(Pin)"/> would allocate.</summary>
    /// <param name="requested">The pin that will follow; its CID is undefined for the first blocks.</param>
    /// <param name="everybody">Returns the destinations of a pin that is pinned everywhere.</param>
    /// <param name="excluded">Peers that have failed to store the blocks.</param>
    /// <param name="size">Expected bytes of the blocks; 0 if unknown.</param>
    public IReadOnlyList<PeerId> PlanBlocks(
        Pin requested, Func<IReadOnlyList<PeerId>> everybody, IReadOnlyCollection<PeerId>? excluded = null, long size = 0)
    {
        ThrowIfFollower();
        var existing = requested.Cid.IsDefined ? state.Find(requested.Cid) : null;
        var pin = WithDefaults(KeepRule(requested, requested.Options.Metadata, existing));
        var now = GoTime.Now(clock);
        var wrong = pin.Cid.IsDefined ? PinRejection.Find(pin, existing, now) : PinRejection.FindInOptions(pin.Options, now);
        if (wrong is not null)
            throw wrong.ToException();
        return pin.Options.Replication.Minimum < 0 ? everybody() : allocator.Allocate(pin, existing, excluded ?? NoPeers, size);
    }

    /// <summary>Returns the replication factors that a requested pin gets.</summary>
    public ReplicationFactors GetFactors(Pin requested) => WithDefaults(requested).Options.Replication;

    /// <summary>Returns the options that a new pin would get.</summary>
    /// <exception cref="ClusterException">They are invalid, or this peer follows only.</exception>
    public PinOptions CompleteOptions(Pin requested)
    {
        ThrowIfFollower();
        ThrowIfRuleIsInvalid(requested);
        var pin = WithDefaults(requested);
        return PinRejection.FindInOptions(pin.Options, GoTime.Now(clock)) is { } wrong
            ? throw wrong.ToException(ClusterErrorKind.InvalidArgument)
            : pin.Options;
    }

    /// <summary>Refuses a write when this peer follows only.</summary>
    public void ThrowIfFollower()
    {
        if (settings.FollowerMode)
            throw new ClusterException(ClusterErrorKind.FailedPrecondition, PinValidation.FollowerMode);
    }

    /// <summary>Returns the version from which a pin was made. Beside v1.1.6 only its ancestry goes on naming that.</summary>
    private static Cid GetUpdateSource(Pin pin) =>
        pin.Options.PinUpdate.IsDefined ? pin.Options.PinUpdate : pin.Ancestry?.Parent ?? default;

    /// <summary>Returns a copy of the administrator's claim for the source with another CID, or else one of the pin that is shown.</summary>
    private Pin PlanUpdate(Pin requested, Pin? target, RequestTally requests, Overwrite overwrite, out PinOptions asked)
    {
        var options = requested.Options;
        // An update that was made already can be repeated after its source has left the pinset.
        var isRepeated = target is not null && GetUpdateSource(target) == options.PinUpdate;
        var shown = state.Find(options.PinUpdate) ?? (isRepeated ? target : null) ?? throw ClusterException.NotPinned();
        if (shown.Type != PinType.Data)
            throw new ClusterException(ClusterErrorKind.FailedPrecondition, "this pin type cannot be updated");
        var source = ClaimRule.GetOwn(shown) ?? shown with { Basis = null };

        // v1.1.6 overwrites an existing pin of the target without checks; here those of an ordinary pin apply.
        var now = GoTime.Now(clock);
        var pin = source with
        {
            Cid = requested.Cid,
            Timestamp = now,
            ReplacedPeers = [],
            Options = Inherit(source.Options, options) with
            {
                PinUpdate = options.PinUpdate == requested.Cid ? source.Options.PinUpdate : options.PinUpdate,
            },
        };
        // A recursive pin that became direct would release all blocks but its root.
        if (pin.MaxDepth == 0 && (target?.Basis?.Own ?? target) is { Type: PinType.Data, MaxDepth: not 0 and var depth })
            pin = pin with { MaxDepth = depth, Options = pin.Options with { Mode = PinMode.Recursive } };
        if (target is not null && target.Type != pin.Type)
            throw (PinRejection.Find(pin, target, now) ?? new(ErrorCause.Unspecified, "this pin type cannot be updated")).ToException();
        asked = PlacementKeys.Apply(pin, options.Metadata, pin.Options.Metadata).Options;
        var rule = options.Metadata;
        if (overwrite != Overwrite.Replace && target is not null && ClaimRule.GetOwn(target) is { } own)
        {
            pin = Keep(pin with { Options = asked }, own, overwrite);
            rule = pin.Options.Metadata;
        }

        pin = KeepRule(pin, rule, target);
        ThrowIfRuleIsInvalid(pin, requests);
        if (requests.Count > 0)
            return PlaceBesideRequests(pin, target, requests);
        if (pin.Options.Replication != source.Options.Replication)
            return Place(pin, target);

        // The source has the holders that its requests need, which the new version does not have.
        return source.Options.Replication == shown.Options.Replication ? pin : Place(pin, shown);
    }

    /// <summary>
    /// Turns an update from or to a sharded file into a pin by CID with the options of the source. New holders are chosen, because no
    /// peer has both versions whole.
    /// </summary>
    private Pin CopyAcrossShards(Pin requested, Pin source, Pin? target)
    {
        var options = Inherit(RequestedContent.Unmark(ClaimRule.GetOwn(source) ?? source).Options, requested.Options);
        var shardSize = (target ?? requested).Options.ShardSize;
        return requested with { Options = options with { PinUpdate = default, Mode = PinMode.Recursive, ShardSize = shardSize } };
    }

    /// <summary>Returns the options of an update. An expiry that has passed is ignored, as in v1.1.6.</summary>
    private PinOptions Inherit(PinOptions source, PinOptions given) =>
        KeepingRule.Inherit(source, given.ExpireAt > GoTime.Now(clock) ? given : given with { ExpireAt = GoTime.Zero });

    private void LogPinning(Pin pin)
    {
        if (logger.IsEnabled(LogLevel.Information) && pin.Type != PinType.Meta)
            ClusterLog.Pinning(logger, pin.Cid, pin.Allocations is { Count: > 0 } peers ? $"on [{string.Join(' ', peers)}]" : "everywhere");
    }

    private Pin WithDefaults(Pin pin)
    {
        var factors = pin.Options.Replication.WithDefaults(settings.DefaultReplication);
        if (factors != pin.Options.Replication)
            pin = pin with { Options = pin.Options with { Replication = factors } };
        return factors.IsAllPeers && pin.Allocations is not { Count: 0 } ? pin with { Allocations = [] } : pin;
    }
}
