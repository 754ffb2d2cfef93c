using Cluster.Contracts;
using Cluster.Contracts.V1;
using Cluster.Hosting.Workers;
using Cluster.Tracker.Clients;
using Cluster.Tracker.Operations;
using Cluster.Tracker.Pinset;
using Google.Protobuf;
using Grpc.Core;

namespace Cluster.Tracker.Reconciliation;

/// <summary>
/// Searches the IPFS daemon for pins of other peers that were not checked one by one. Only its pins without a row are looked up in the
/// pinset, so the work follows what the IPFS daemon holds.
/// </summary>
public sealed class CopyFinder(
    PinTracker tracker, ConnectorConnection connector, State.StateClient state, LocalPeer peer, TimeProvider timeProvider, ILogger logger)
{
    private const int CidsPerLookup = 512;

    /// <summary>Ratio of the delay to the duration of a search.</summary>
    private const int DelayFactor = 20;

    /// <summary>The same while a caller waits.</summary>
    private const int MinDelayFactor = 3;

    private static readonly TimeSpan RefreshTimeout = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan CheckPollInterval = TimeSpan.FromMilliseconds(20);
    private static readonly TimeSpan MinDelay = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan MaxCountedDuration = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan CallTimeout = TimeSpan.FromMinutes(1);

    private readonly Signal _due = new();

    private Round _next = new();

    private bool IsDue => tracker.Omissions is { HasAny: true, UncheckedFrom: not null };

    /// <summary>Brings a search that is due forward, and waits briefly for it and for the checks of single pins.</summary>
    /// <returns>Whether the index now has all copies of pins of other peers.</returns>
    public async Task<bool> TryRefreshAsync(CancellationToken cancellationToken)
    {
        var started = timeProvider.GetTimestamp();
        if (IsDue)
        {
            var round = Volatile.Read(ref _next);
            round.Requested.TrySetResult();
            _due.Set();
            await WaitAsync(round.Completed.Task, RefreshTimeout, cancellationToken);
            if (IsDue && !(round.Completed.Task.IsCompleted && await round.Completed.Task))
                return false;
        }

        while (FindUnchecked() is { } row)
        {
            if (row.Error.Length > 0 || timeProvider.GetElapsedTime(started) >= RefreshTimeout)
                return false;
            await Task.Delay(CheckPollInterval, timeProvider, cancellationToken);
        }

        return true;
    }

    /// <summary>Starts a search if one is due.</summary>
    public void Signal()
    {
        if (IsDue)
            _due.Set();
    }

    /// <summary>Runs until it is cancelled.</summary>
    public async Task RunAsync(CancellationToken cancellationToken)
    {
        while (true)
        {
            await _due.WaitAsync(cancellationToken);
            var (round, started) = (Interlocked.Exchange(ref _next, new()), timeProvider.GetTimestamp());
            var from = tracker.Apply(static (core, _) => core.Omitted.BeginSearch());
            round.Completed.SetResult(
                from is not null && connector.Health is not { Up: false } && await TrySearchAsync(from.Value, cancellationToken));
            if (from is null)
                continue;
            var duration = TimeSpan.FromTicks(Math.Min(timeProvider.GetElapsedTime(started).Ticks, MaxCountedDuration.Ticks));
            await Task.Delay(duration * MinDelayFactor, timeProvider, cancellationToken);
            await WaitAsync(_next.Requested.Task, MinDelay + (duration * (DelayFactor - MinDelayFactor)), cancellationToken);
            Signal();
        }
    }

    private async Task WaitAsync(Task signal, TimeSpan timeout, CancellationToken cancellationToken)
    {
        await signal.WaitAsync(timeout, timeProvider, cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        cancellationToken.ThrowIfCancellationRequested();
    }

    private TrackedPin? FindUnchecked()
    {
        using var reader = tracker.OpenListing([TrackedPinState.Remote]).Reader;
        while (reader.MoveNext())
        {
            if (reader.Current.MayBePinned)
                return reader.Current;
        }

        return null;
    }

    private async Task<bool> TrySearchAsync(ulong from, CancellationToken cancellationToken)
    {
        try
        {
            for (var rows = new PinHashSet(PinReconciler.PinsInMemory); ; rows = new(PinReconciler.PinsInMemory, rows.To + 1, rows.Seed))
            {
                await SearchPartAsync(rows, from, cancellationToken);
                if (rows.To == ulong.MaxValue)
                    break;
            }

            // A pin that was removed before its lookup must still count as unchecked when that removal arrives.
            var pinset = await state.InfoAsync(new Empty(), null, CallDeadline.After(CallTimeout), cancellationToken);
            var handled = tracker.Sequence.WaitAsync(pinset.Sequence, cancellationToken).AsTask();
            await handled.WaitAsync(CallTimeout, timeProvider, cancellationToken);
            return tracker.Apply(static (core, _) => core.Omitted.TryCompleteSearch());
        }
        catch (Exception error) when (error is RpcException or TimeoutException)
        {
            cancellationToken.ThrowIfCancellationRequested();
            TrackerLog.SearchFailed(logger, (error as RpcException)?.Status.Detail ?? "the tracker is behind the pinset");
            return false;
        }
    }

    private async Task SearchPartAsync(PinHashSet rows, ulong from, CancellationToken cancellationToken)
    {
        using (var reader = tracker.OpenListing(null).Reader)
        {
            while (reader.MoveNext())
            {
                cancellationToken.ThrowIfCancellationRequested();
                rows.Add(reader.Current.Cid.Bytes, IpfsPinStatus.Recursive);
            }
        }

        using var call = connector.ListPins(cancellationToken);
        await foreach (var page in call.ResponseStream.ReadAllAsync(cancellationToken))
        {
            var unknown = page.Items.Select(item => item.Cid).Where(cid => rows.Has(cid.Span, IpfsPinStatus.Recursive) == false);
            foreach (var cids in unknown.Chunk(CidsPerLookup))
                await LookUpAsync(cids, from, cancellationToken);
        }
    }

    private async Task LookUpAsync(ByteString[] cids, ulong from, CancellationToken cancellationToken)
    {
        try
        {
            var request = new StateGetRequest { Cids = { cids }, MinSequence = from };
            var response = await state.GetAsync(request, null, CallDeadline.After(CallTimeout), cancellationToken);
            var remote = response.Pins.Where(pin => pin.IsRemote(peer.Id.Span, tracker.IsVolunteer));
            var entries = remote.Select(pin => pin.ToPinsetEntry(pin.Cid.ToCid(), peer.Id.Span, tracker.IsVolunteer)).ToList();
            tracker.Apply((core, now) => entries.ForEach(entry => core.Found(entry, now)));
        }
        catch (RpcException error) when (error.StatusCode == StatusCode.ResourceExhausted && cids.Length > 1)
        {
            // The records do not fit into one message.
            foreach (var part in cids.Chunk(cids.Length / 2))
                await LookUpAsync(part, from, cancellationToken);
        }
    }

    private sealed class Round
    {
        public TaskCompletionSource Requested { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        /// <summary>Has the result whether the search succeeded.</summary>
        public TaskCompletionSource<bool> Completed { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);
    }
}
