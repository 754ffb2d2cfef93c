using System.Runtime.CompilerServices;
using Cluster.Contracts;
using Cluster.Contracts.V1;
using Cluster.Hosting.Stores;
using Cluster.Hosting.Workers;
using Cluster.Tracker.Operations;
using Cluster.Tracker.Reconciliation;
using Cluster.Tracker.Share;
using Cluster.Tracker.Space;
using Grpc.Core;
using Ipld;

namespace Cluster.Tracker.Services;

/// <summary>Tells the connector what a garbage collection must spare, because the IPFS daemon can lose its pins. Thread-safe.</summary>
public sealed class KeptRootApiService(
    PinTracker tracker, PinReconciler reconciler, UntrackedBlocks untrackedBlocks, StalePins stalePins, SpaceUseReport spaceReport,
    State.StateClient state, TimeProvider timeProvider) : KeptRootService.KeptRootServiceBase
{
    private const int CidsPerMessage = 512;

    /// <summary>Catching up takes 40 seconds if an older change is lost, and each call starts that wait again.</summary>
    private static readonly TimeSpan CatchUpTimeout = TimeSpan.FromSeconds(60);

    /// <summary>The share of a volunteer; null on any other peer.</summary>
    internal ShareScheduler? Share { get; init; }

    /// <inheritdoc/>
    public override Task ListUnpinnedRoots(Empty request, IServerStreamWriter<UnpinnedRoots> responseStream, ServerCallContext context) =>
        ListAsync(isOrdered: false, withPinned: false, responseStream, context);

    /// <inheritdoc/>
    public override Task ListUnpinnedRootsForOrder(
        Empty request, IServerStreamWriter<UnpinnedRoots> responseStream, ServerCallContext context) =>
        ListAsync(isOrdered: true, withPinned: false, responseStream, context);

    /// <inheritdoc/>
    public override Task ListKeptRoots(Empty request, IServerStreamWriter<UnpinnedRoots> responseStream, ServerCallContext context) =>
        ListAsync(isOrdered: false, withPinned: true, responseStream, context);

    /// <summary>The blocks of a first fetch that does not fit are not kept, because they would fill the peer for good.</summary>
    internal static bool KeepsBlocks(TrackedPin pin) => pin.State is TrackedPinState.Remote or TrackedPinState.Sharded
        ? pin.MayBePinned || pin.KeepsRecursivePin
        : pin.HasHadCopy || pin is not { State: TrackedPinState.PinError or TrackedPinState.PinQueued, LacksSpace: true, MayBeLost: false };

    /// <summary>The blocks below a root that has become a direct pin stay until the deletion rule gives them up.</summary>
    internal static bool KeepsOnlyRoot(TrackedPin pin) => pin is { MaxDepth: 0, MayBeWider: false };

    private async Task ListAsync(
        bool isOrdered, bool withPinned, IServerStreamWriter<UnpinnedRoots> responseStream, ServerCallContext context)
    {
        // A volunteer's wait ends with the catching up, and so may that of an order.
        if (Share is null && (!isOrdered || untrackedBlocks is { KeptOrigin.Epoch.IsEmpty: false, NeedsNoPermission: false }))
            ThrowIfBlocksAreOld(isOrdered);
        var pinset = await CatchUpAsync(context.CancellationToken);
        untrackedBlocks.CompleteUpgrade(pinset.Source);
        if (Share is null && isOrdered)
        {
            await untrackedBlocks.OrderAsync(pinset, context.CancellationToken);
            ThrowIfBlocksAreOld(isOrdered);
        }

        // A stale pin must not pass for the pin of a root that is kept.
        await stalePins.WaitAsync(context.CancellationToken);

        // These come first, so that a pin which the volunteer takes meanwhile is found among the rows.
        var pending = Share?.ListPendingAsync(context.CancellationToken) ?? AsyncEnumerable.Empty<Cid>();
        await foreach (var cids in pending.Chunk(CidsPerMessage))
            await responseStream.WriteAsync(new() { Cids = { cids.Select(static cid => cid.ToByteString()) } });
        var kept = withPinned ? FindKept(pins: null).ToAsyncEnumerable() : FindUnpinnedAsync(context.CancellationToken);
        await foreach (var roots in kept.Chunk(CidsPerMessage))
        {
            var ifWhole = roots.ToLookup(static root => root.IfWhole, static root => root.Cid.ToByteString());
            await responseStream.WriteAsync(new() { Cids = { ifWhole[false] }, IfWhole = { ifWhole[true] } });
        }

        // The IPFS daemon or the pinset may have been exchanged a moment ago.
        await untrackedBlocks.InspectAsync(pinset.Epoch, context.CancellationToken);
        ThrowIfBlocksAreOld(isOrdered);
        stalePins.ThrowIfPending();
    }

    private void ThrowIfBlocksAreOld(bool isOrdered)
    {
        if (spaceReport.FindUntrackedBlocks() is not { } use
            || (isOrdered && untrackedBlocks is { NeedsNoPermission: true, KeptOrigin.AdmitsOrders: true }))
            return;
        untrackedBlocks.OnRefused();
        throw new RpcException(new Status(StatusCode.FailedPrecondition, SpaceUseText.Advise(use)));
    }

    private async IAsyncEnumerable<(Cid Cid, bool IfWhole)> FindUnpinnedAsync([EnumeratorCancellation] CancellationToken cancellationToken)
    {
        for (var pins = new PinHashSet(PinReconciler.PinsInMemory); tracker.Total > 0;)
        {
            await reconciler.ListAsync(pins, null, cancellationToken);
            foreach (var root in FindKept(pins))
                yield return root;
            if (pins.To == ulong.MaxValue)
                break;
            pins = new(PinReconciler.PinsInMemory, pins.To + 1, pins.Seed);
        }
    }

    /// <param name="pins">A part of the pins of the IPFS daemon, to list only the roots that are missing from it; null to list all.</param>
    private IEnumerable<(Cid Cid, bool IfWhole)> FindKept(PinHashSet? pins)
    {
        using var reader = tracker.OpenListing(null).Reader;
        while (reader.MoveNext())
        {
            var pin = reader.Current;
            var isDirect = KeepsOnlyRoot(pin);
            var isMissing = pins is null || (pins.Has(pin.Cid, isDirect ? IpfsPinStatus.Direct : IpfsPinStatus.Recursive) == false
                && pins.Satisfies(pin.Cid, isDirect ? 0 : -1) != true);
            if ((KeepsBlocks(pin) || pin.IsAllocated) && isMissing)
                yield return (isDirect ? Cid.CreateV1(Multicodec.Raw, pin.Cid.Multihash) : pin.Cid, !KeepsBlocks(pin));
        }
    }

    private async Task<StateInfoResponse> CatchUpAsync(CancellationToken cancellationToken)
    {
        using var deadline = new Deadline(CatchUpTimeout, timeProvider, cancellationToken);
        try
        {
            var pinset = await state.CatchUpAsync(new(), cancellationToken: deadline.Token);

            // On a full disk the index cannot follow, and only a collection makes room. The index must be a complete one, though.
            if (tracker.DiskSpaceAvailable.IsCompleted || tracker.Sequence.Current == 0)
                await tracker.Sequence.WaitAsync(pinset.Sequence, deadline.Token);
            return pinset;
        }
        catch (Exception error) when (error is RpcException or OperationCanceledException && deadline.HasExpired)
        {
            throw new RpcException(new Status(StatusCode.Unavailable, "this peer is still catching up with the pinset; try again later"));
        }
    }
}
