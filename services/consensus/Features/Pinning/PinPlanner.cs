using Cluster.Consensus.Replication;
using Cluster.Model;
using Cluster.Model.PinningService;
using Cluster.Pinset;
using Cluster.Pinset.SystemRecords;
using Ipld;
using Libp2p;
using Microsoft.Extensions.Logging;

namespace Cluster.Consensus.Pinning;

/// <summary>Plans pins: defaults, merge with the existing pin, validation, allocation. Does not change the state; the caller commits the result.</summary>
public sealed class PinPlanner(PinStore state, IPinAllocator allocator, ClusterOptions settings, TimeProvider clock, ILogger logger)
{
    private static readonly IReadOnlyCollection<PeerId> NoPeers = [];

    internal TimeProvider TimeProvider => clock;

    internal ReplicationFactors DefaultReplication => settings.DefaultReplication;

    /// <summary>Returns the pin to commit for a request.</summary>
    /// <param name="requested">The requested pin; its allocations are kept.</param>
    /// <exception cref="ClusterException">The request is invalid; the message is v1.1.6's.</exception>
    public Pin PlanPin(Pin requested) => PlanPin(requested, isUpload: false, out _);

    /// <summary>Plans a pin, and gives the stored one if that has more holders, for <see cref="LoweringPlanner"/>.</summary>
    internal Pin PlanPin(Pin requested, bool isUpload, out Pin? lowered)
    {
        lowered = null;
        ThrowIfNotPinnable(requested.Cid);
        // An update to the same CID changes the name and the expiry; v1.1.6 resets all other options.
        if (requested.Options.PinUpdate.IsDefined && (requested.Options.PinUpdate != requested.Cid || state.Find(requested.Cid) is { Type: PinType.Data }))
            return PlanUpdate(requested);

        var existing = state.Find(requested.Cid);
        if (isUpload && existing is not null)
            requested = KeepStrength(requested, existing);
        var pin = Plan(requested, existing);
        if (existing is not null && requested.Allocations is not { Count: > 0 } && pin.Allocations is { Count: > 0 } allocations
            && (existing.IsOnAllPeers || existing.Allocations!.Count > allocations.Count))
        {
            lowered = existing;
        }

        LogPinning(pin);
        return pin;
    }

    /// <summary>Plans the pin of a <see cref="StateOperationKind.Hold"/>. It has the holders of the existing pin, and more if it needs more.</summary>
    internal Pin PlanHold(Pin requested, Pin? existing)
    {
        ThrowIfNotPinnable(requested.Cid);
        if (existing is { Type: not PinType.Data })
            throw new ClusterException(ClusterErrorKind.FailedPrecondition, "this CID cannot be pinned as a whole: ask an administrator");
        var factors = HoldRule.Max(requested.Options.Replication, (existing ?? requested).Options.Replication);
        var pin = requested with { Options = requested.Options with { Replication = factors } };
        if (existing is not null)
            pin = factors == existing.Options.Replication ? pin with { Allocations = existing.Allocations, LeavingPeers = existing.LeavingPeers } : pin with { Allocations = [] };
        pin = Plan(pin, existing);
        LogPinning(pin);
        return pin;
    }

    /// <summary>Returns the pin of an upload, with the life, the factors and the holders that the existing pin has beyond it.</summary>
    private Pin KeepStrength(Pin uploaded, Pin existing)
    {
        var wanted = WithDefaults(uploaded);
        var own = RequestedContent.IsMarked(existing) ? RequestedContent.Release(existing, GoTime.Zero) : existing;
        if (own is null || wanted.Options.IsExpired(GoTime.Now(clock)))
            return uploaded;
        var options = UploadRule.Merge(wanted.Options, own.Options);

        // The blocks went to fewer peers than the pin now needs, so it stays with its holders.
        var isRaised = options.Replication != wanted.Options.Replication;
        return wanted with { Options = options, Allocations = isRaised ? [] : wanted.Allocations };
    }

    private void ThrowIfNotPinnable(Cid cid)
    {
        ThrowIfFollower();
        if (!cid.IsDefined)
            throw new ClusterException(ClusterErrorKind.InvalidArgument, PinValidation.BadPin);
        if (SystemRecordKinds.IsRecord(cid.Bytes))
            throw new ClusterException(ClusterErrorKind.InvalidArgument, "this CID is reserved for the records of the cluster");
    }

    private Pin Plan(Pin requested, Pin? existing)
    {
        var pin = WithDefaults(requested);
        var now = GoTime.Now(clock);
        if (PinValidation.Check(pin, existing, now) is { } wrong)
            throw new ClusterException(ClusterErrorKind.FailedPrecondition, wrong);
        pin = pin with { Timestamp = now };
        // Trackers keep the old version while a pin that names it is unfinished, which this one may still be.
        if (existing is { Options.PinUpdate.IsDefined: true } && !pin.Options.PinUpdate.IsDefined)
            pin = pin with { Options = pin.Options with { PinUpdate = existing.Options.PinUpdate } };
        if (pin.Type != PinType.Meta && pin.Allocations is null or { Count: 0 })
            pin = Allocate(pin, existing);
        var chosen = existing is { HasUserAllocations: true } ? existing.Allocations : null;
        return IsAllocatedToAny(pin, pin.Options.UserAllocations) || IsAllocatedToAny(pin, chosen) ? pin with { HasUserAllocations = true } : pin;
    }

    private static bool IsAllocatedToAny(Pin pin, IReadOnlyList<PeerId>? peers) => peers is { Count: > 0 } && peers.Any(pin.IsAllocatedTo);

    private Pin Allocate(Pin pin, Pin? existing)
    {
        var allocations = allocator.Allocate(pin, existing, NoPeers);
        if (existing is not { LeavingPeers.Count: > 0 } || pin.IsOnAllPeers)
            return pin with { Allocations = allocations };

        // A move in progress goes on: its leaving peers may have the only copies.
        PeerId[] leaving = [.. existing.LeavingPeers.Except(allocations)];
        return pin with { Allocations = [.. allocations, .. leaving], LeavingPeers = leaving };
    }

    /// <summary>Returns the destinations for the blocks of an add: the peers that <see cref="PlanPin"/> would allocate.</summary>
    /// <param name="requested">The pin that will follow; its CID is undefined for the first blocks.</param>
    /// <param name="everybody">Returns the destinations of a pin that is pinned everywhere.</param>
    /// <param name="excluded">Peers that have failed to store the blocks.</param>
    /// <param name="size">Expected bytes of the blocks; 0 if unknown.</param>
    public IReadOnlyList<PeerId> PlanBlocks(
        Pin requested, Func<IReadOnlyList<PeerId>> everybody, IReadOnlyCollection<PeerId>? excluded = null, long size = 0)
    {
        ThrowIfFollower();
        var existing = requested.Cid.IsDefined ? state.Find(requested.Cid) : null;
        var pin = WithDefaults(requested);
        var now = GoTime.Now(clock);
        var wrong = pin.Cid.IsDefined ? PinValidation.Check(pin, existing, now) : CheckWithoutCid(pin, now);
        if (wrong is not null)
            throw new ClusterException(ClusterErrorKind.FailedPrecondition, wrong);
        return pin.Options.Replication.Minimum < 0 ? everybody() : allocator.Allocate(pin, existing, excluded ?? NoPeers, size);
    }

    /// <summary>Returns the minimum replication factor that a requested pin gets.</summary>
    public int GetMinCopies(Pin requested) => WithDefaults(requested).Options.Replication.Minimum;

    /// <summary>Returns the options that a new pin would get.</summary>
    /// <exception cref="ClusterException">They are invalid, or this peer follows only.</exception>
    public PinOptions CompleteOptions(Pin requested)
    {
        ThrowIfFollower();
        var pin = WithDefaults(requested);
        return CheckWithoutCid(pin, GoTime.Now(clock)) is { } wrong ? throw new ClusterException(ClusterErrorKind.InvalidArgument, wrong) : pin.Options;
    }

    /// <summary>Refuses a write when this peer follows only.</summary>
    public void ThrowIfFollower()
    {
        if (settings.FollowerMode)
            throw new ClusterException(ClusterErrorKind.FailedPrecondition, PinValidation.FollowerMode);
    }

    /// <summary>Returns a copy of the source's pin with another CID.</summary>
    private Pin PlanUpdate(Pin requested)
    {
        var options = requested.Options;
        var target = state.Find(requested.Cid);
        // An update that was made already can be repeated after its source has left the pinset.
        var source = state.Find(options.PinUpdate) ?? (target?.Options.PinUpdate == options.PinUpdate ? target : null)
            ?? throw new ClusterException(ClusterErrorKind.NotFound, PinValidation.NotInPinset);
        if (source.Type != PinType.Data)
            throw new ClusterException(ClusterErrorKind.FailedPrecondition, "this pin type cannot be updated");

        // v1.1.6 overwrites an existing pin of the target without checks; here those of an ordinary pin apply.
        var now = GoTime.Now(clock);
        var pin = source with
        {
            Cid = requested.Cid,
            Timestamp = now,
            Options = source.Options with
            {
                PinUpdate = options.PinUpdate == requested.Cid ? source.Options.PinUpdate : options.PinUpdate,
                Name = options.Name.Length > 0 ? options.Name : source.Options.Name,
                ExpireAt = options.HasExpiry && options.ExpireAt > now ? options.ExpireAt : source.Options.ExpireAt,
            },
        };

        // The mark of requests is bookkeeping. Copied back to the CID that it names, it would have this pin removed.
        if (pin.Options.Metadata?.ContainsKey(RequestedContent.Key) == true)
            pin = RequestedContent.Unmark(pin);

        // A recursive pin that became direct would release all blocks but its root.
        if (pin.MaxDepth == 0 && target is { Type: PinType.Data, MaxDepth: not 0 })
            pin = pin with { MaxDepth = target.MaxDepth, Options = pin.Options with { Mode = PinMode.Recursive } };
        if (target is not null && target.Type != pin.Type)
            throw new ClusterException(ClusterErrorKind.FailedPrecondition, PinValidation.Check(pin, target, now) ?? "this pin type cannot be updated");
        LogPinning(pin);
        return pin;
    }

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

    private static string? CheckWithoutCid(Pin pin, GoTime now)
    {
        if (pin.Options.Replication.Validate() is { } wrong)
            return wrong;
        return !pin.Options.ExpireAt.IsZero && pin.Options.ExpireAt < now ? "pin.ExpireAt set before current time" : null;
    }
}
