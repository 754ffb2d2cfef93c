using System.Threading.Channels;
using Cluster.Contracts;
using Cluster.Contracts.V1;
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
internal sealed class CopyFinder(
    PinTracker tracker, ConnectorConnection connector, State.StateClient state, LocalPeer peer, TimeProvider timeProvider, ILogger logger)
{
    private const int CidsPerLookup = 512;

    /// <summary>Ratio of the delay to the duration of a search.</summary>
    private const int DelayFactor = 20;

    private static readonly TimeSpan MinDelay = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan CallTimeout = TimeSpan.FromMinutes(1);

    private readonly Channel<bool> _due =
        Channel.CreateBounded<bool>(new BoundedChannelOptions(1) { FullMode = BoundedChannelFullMode.DropWrite });

    /// <summary>Starts a search if one is due.</summary>
    public void Signal()
    {
        if (tracker.Omissions is { HasAny: true, UncheckedFrom: not null })
            _due.Writer.TryWrite(true);
    }

    /// <summary>Runs until it is cancelled.</summary>
    public async Task RunAsync(CancellationToken cancellationToken)
    {
        while (await _due.Reader.ReadAsync(cancellationToken))
        {
            if (tracker.BeginSearch() is not { } from)
                continue;
            var started = timeProvider.GetTimestamp();
            if (connector.Health is not { Up: false })
                await SearchAsync(from, cancellationToken);
            var delay = Math.Min(timeProvider.GetElapsedTime(started).Ticks * DelayFactor, tracker.Settings.PinRecoverInterval.Ticks);
            await Task.Delay(MinDelay + TimeSpan.FromTicks(delay), timeProvider, cancellationToken);
            Signal();
        }
    }

    private async Task SearchAsync(ulong from, CancellationToken cancellationToken)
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
            var pinset = await state.InfoAsync(new Empty(), null, DateTime.UtcNow + CallTimeout, cancellationToken);
            var handled = tracker.Sequence.WaitAsync(pinset.Sequence, cancellationToken).AsTask();
            await handled.WaitAsync(CallTimeout, timeProvider, cancellationToken);
            tracker.CompleteSearch();
        }
        catch (Exception error) when (error is RpcException or TimeoutException)
        {
            cancellationToken.ThrowIfCancellationRequested();
            TrackerLog.SearchFailed(logger, (error as RpcException)?.Status.Detail ?? "the tracker is behind the pinset");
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
            var response = await state.GetAsync(request, null, DateTime.UtcNow + CallTimeout, cancellationToken);
            var remote = response.Pins.Where(pin => pin.IsRemote(peer.Id.Span));
            tracker.ReportFound([.. remote.Select(pin => pin.ToPinsetEntry(pin.Cid.ToCid(), peer.Id.Span))]);
        }
        catch (RpcException error) when (error.StatusCode == StatusCode.ResourceExhausted && cids.Length > 1)
        {
            // The records do not fit into one message.
            foreach (var part in cids.Chunk(cids.Length / 2))
                await LookUpAsync(part, from, cancellationToken);
        }
    }
}
