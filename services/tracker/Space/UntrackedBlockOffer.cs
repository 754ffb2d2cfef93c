using Cluster.Contracts;
using Cluster.Contracts.V1;
using Cluster.Hosting.Clients;
using Cluster.Hosting.Workers;
using Cluster.Tracker.Deletion;
using Cluster.Tracker.Operations;
using Cluster.Tracker.Pinset;
using Cluster.Tracker.Reconciliation;
using Google.Protobuf;
using Grpc.Core;
using Ipld;
using Libp2p.Transfers;

namespace Cluster.Tracker.Space;

/// <summary>
/// Offers the blocks that are older than the records to the pins of other peers. Each such pin that is whole in the store is pinned, and
/// becomes a copy that has moved away. It then counts, other peers can fetch it, and only the deletion rule gives it up. What cannot be
/// pinned gets the row of a copy that has lost its pin, so that collections spare its blocks for just as long.
/// </summary>
internal sealed class UntrackedBlockOffer(
    PinTracker tracker, SpaceUseList spaceUses, UntrackedBlocks untrackedBlocks, CopyFinder finder, FindingsReader reader,
    CallInvoker consensus, CallInvoker connector, LocalPeer peer, TimeProvider timeProvider, ILogger logger)
{
    private const int PinsPerPage = 2048;
    private const int PinsPerCall = 128;

    /// <summary>An adopted repository can keep its old blocks for good, so offers take at most one part in so many of the time.</summary>
    private static readonly WorkRest Rest = new(100) { Min = TimeSpan.FromSeconds(5), Max = TimeSpan.FromMinutes(30) };

    private static readonly TimeSpan CallTimeout = TimeSpan.FromMinutes(1);

    private readonly State.StateClient _state = new(consensus);
    private readonly Connector.ConnectorClient _connector = new(connector);
    private readonly ProbedLiveness _liveness = ServiceLiveness.Create(connector, timeProvider);
    private ReadOnlyMemory<byte> _epoch;

    /// <summary>Has the store inspected if the pinset is another one. Called after each change of the pinset.</summary>
    public void OnHandled()
    {
        var epoch = tracker.Position.Epoch;
        if (epoch.Span.SequenceEqual(_epoch.Span))
            return;
        _epoch = epoch;
        untrackedBlocks.Changed.Set();
    }

    /// <summary>Runs until it is cancelled.</summary>
    public async Task RunAsync(CancellationToken cancellationToken)
    {
        for (var rest = Timeout.InfiniteTimeSpan; ;)
        {
            await untrackedBlocks.Changed.WhenSet.WaitAsync(rest, timeProvider, cancellationToken)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            cancellationToken.ThrowIfCancellationRequested();
            var began = timeProvider.GetTimestamp();
            var hasChanged = untrackedBlocks.Changed.TryReset();
            try
            {
                await StepAsync(mustInspect: hasChanged || untrackedBlocks.OfferError is not null, cancellationToken);
                untrackedBlocks.OfferError = null;
            }
            catch (Exception error) when (error is RpcException or OperationCanceledException)
            {
                cancellationToken.ThrowIfCancellationRequested();
                untrackedBlocks.OfferError = (error as RpcException)?.Status.Detail ?? "a service has not answered in time";
                SpaceLog.OfferFailed(logger, untrackedBlocks.OfferError);
            }

            var isUrgent = spaceUses.Record.Origin is not { HasOldBlocks: true } origin || OriginRule.IsLastOfferDue(origin);
            rest = untrackedBlocks.OfferError is not null && isUrgent ? Rest.Min
                : untrackedBlocks.KeptOrigin is null or { AdmitsOrders: true } ? Timeout.InfiniteTimeSpan
                : Rest.After(timeProvider.GetElapsedTime(began));
        }
    }

    private async Task StepAsync(bool mustInspect, CancellationToken cancellationToken)
    {
        if (spaceUses.Record.Origin is { IsProvisional: true })
        {
            var caughtUp = await CallAsync(token => _state.CatchUpAsync(new(), cancellationToken: token).ResponseAsync, cancellationToken);
            untrackedBlocks.CompleteUpgrade(caughtUp.Source);
        }

        // The pinset has caught up before the permission or the order was stored.
        var isLast = untrackedBlocks.KeptOrigin is { } held && OriginRule.IsLastOfferDue(held);
        var pinset = await CallAsync(token => _state.InfoAsync(new(), cancellationToken: token).ResponseAsync, cancellationToken);
        untrackedBlocks.NoteStart(pinset);
        if (mustInspect)
            await untrackedBlocks.InspectAsync(pinset.Epoch, cancellationToken);

        // A volunteer chooses its share again, and finds the blocks by itself.
        if (untrackedBlocks.KeptOrigin is not { } origin || tracker.IsVolunteer || OriginRule.IsLastOfferDue(origin) != isLast
            || (!isLast && (origin.AdmitsOrders || pinset.Sequence <= origin.OfferedSequence)))
        {
            return;
        }

        var sequence = origin.OfferAfter.IsEmpty ? pinset.Sequence : origin.OfferSequence;
        var after = origin.OfferAfter;
        while (await CallAsync(token => ReadPageAsync(after, token), cancellationToken) is [.., var last] page)
        {
            foreach (var pins in page.Where(pin => IsCandidate(pin) || (isLast && IsKeptWithoutPin(pin))).Chunk(PinsPerCall))
            {
                if (await OfferAsync(await SelectNewAsync(pins, origin, cancellationToken), cancellationToken)
                    && !TryUpdate(origin, stored => (stored.OfferSequence, stored.OfferAfter) = (sequence, pins[^1].Cid)))
                {
                    return;
                }
            }

            after = last.Cid;
            if (page.Count < PinsPerPage)
                break;
        }

        var isStored = TryUpdate(origin, stored =>
        {
            stored.OfferedSequence = sequence;
            stored.OfferAfter = ByteString.Empty;
            stored.HasOldBlocks = !origin.IsAllowed;
            stored.AdmitsOrders = origin.IsOrdered;
            stored.HasRefused &= !isLast;
        });
        if (isStored && origin.IsAllowed)
            SpaceLog.CollectionsAllowed(logger);
    }

    private bool IsCandidate(Pin pin) =>
        pin.IsRemote(peer.Id.Span, isVolunteer: false) && tracker.View(pin.Cid.ToCid()).Pin is null or { State: TrackedPinState.Remote };

    private bool IsKeptWithoutPin(Pin pin) => tracker.View(pin.Cid.ToCid()).Pin is { IsKeptWithoutPin: true };

    private async Task<List<Pin>> ReadPageAsync(ByteString after, CancellationToken cancellationToken)
    {
        var request = new StateListRequest { After = after, KnownBy = ByteString.CopyFrom(peer.Id.Span), KnownSequence = long.MaxValue };
        using var call = _state.List(request, cancellationToken: cancellationToken);
        return await call.ResponseStream.ReadAllAsync(cancellationToken).SelectMany(static response => response.Pins)
            .Take(PinsPerPage).ToListAsync(cancellationToken);
    }

    /// <summary>
    /// Selects the pins that have not had the offer. A released copy keeps its blocks, and must not be taken again and again. Pins that are
    /// younger than the find get the offer only at the end, because their holders are probably still fetching. Those that could not
    /// be pinned get it once more at the end.
    /// </summary>
    private async Task<List<Pin>> SelectNewAsync(Pin[] pins, StoreOrigin origin, CancellationToken cancellationToken)
    {
        var isLast = OriginRule.IsLastOfferDue(origin);
        var isForLast = pins.ToLookup(
            pin => pin.Timestamp.ToDateTimeOffset().ToUnixTimeSeconds() > origin.FoundTime || (isLast && IsKeptWithoutPin(pin)));
        List<Pin> selected = isLast ? [.. isForLast[true]] : [];
        for (var cids = isForLast[false].Select(static pin => pin.Cid).ToArray(); cids.Length > 0;)
        {
            var request = new StateGetRequest { Cids = { cids }, MinSequence = origin.OfferedSequence + 1, Paged = true };
            var response = await CallAsync(token => _state.GetAsync(request, cancellationToken: token).ResponseAsync, cancellationToken);
            selected.AddRange(response.Pins);
            cids = cids[^(int)response.Remaining..];
        }

        return selected;
    }

    /// <returns>Whether the store has any of the pins.</returns>
    private async Task<bool> OfferAsync(List<Pin> pins, CancellationToken cancellationToken)
    {
        if (pins.Count == 0)
            return false;
        var request = new PinStoredRequest();
        pins.ForEach(pin => (pin.MaxDepth == 0 ? request.Direct : request.Recursive).Add(pin.Cid));

        // The IPFS daemon reads all their blocks, so only the connector can tell a slow request from a dead one.
        var response = await _liveness.CallAsync(options => _connector.PinStoredAsync(request, options), timeProvider, cancellationToken);
        Cid[] pinned = [.. response.Cids.Select(static cid => cid.ToCid())];
        var unpinned = pins.IntersectBy(response.Unpinned, static pin => pin.Cid)
            .Select(pin => pin.ToPinsetEntry(pin.Cid.ToCid(), peer.Id.Span, isVolunteer: false)).ToList();
        Cid[] found = [.. pinned, .. unpinned.Select(static entry => entry.Cid)];
        if (found.Length == 0)
            return false;
        SpaceLog.Offered(logger, found.Length);
        tracker.Apply((core, now) =>
        {
            Array.ForEach(pinned, cid => core.NoteOffered(cid, now));
            unpinned.ForEach(entry => core.KeepWithoutPin(entry, now));
        });
        finder.Signal();

        // A pin that was removed meanwhile would stay for good, because the tracker may have handled that removal already.
        var records = await CallAsync(token => reader.ReadRecordsAsync(found, token), cancellationToken);
        foreach (var cid in found.Except(records.Keys))
        {
            tracker.Apply((core, now) =>
            {
                if (core.View(cid).Pin is null or { IsKeptWithoutPin: true })
                    core.Untrack(cid, now);
            });
        }

        return true;
    }

    /// <summary>Stores the progress of an offer, unless the store has changed or the last offer has become due meanwhile.</summary>
    private bool TryUpdate(StoreOrigin begun, Action<StoreOrigin> change)
    {
        var isSame = false;
        spaceUses.Update(record =>
        {
            isSame = (record.Origin.FoundMs, record.Origin.IsAllowed, record.Origin.IsOrdered)
                == (begun.FoundMs, begun.IsAllowed, begun.IsOrdered);
            if (isSame)
                change(record.Origin);
        });
        return isSame;
    }

    private async Task<T> CallAsync<T>(Func<CancellationToken, Task<T>> call, CancellationToken cancellationToken)
    {
        using var deadline = new Deadline(CallTimeout, timeProvider, cancellationToken);
        return await call(deadline.Token);
    }
}
