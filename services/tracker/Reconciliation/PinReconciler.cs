using Cluster.Contracts.V1;
using Cluster.Tracker.Clients;
using Cluster.Tracker.Operations;
using Grpc.Core;
using Ipld;

namespace Cluster.Tracker.Reconciliation;

/// <summary>Result of a comparison with the IPFS daemon's pins.</summary>
/// <param name="Compared">Number of compared items.</param>
/// <param name="DaemonPins">Number of pins in the IPFS daemon.</param>
/// <param name="Lost">Number of items that are unexpectedly unpinned.</param>
/// <param name="Found">Number of items that are pinned again.</param>
/// <param name="Spared">Number of queued pins that the IPFS daemon has already.</param>
public readonly record struct ReconciliationResult(long Compared, long DaemonPins, long Lost, long Found, long Spared);

/// <summary>
/// Compares the items of this peer with one listing of its IPFS daemon. Direct pins and cluster DAGs are compared by their type; v1.1.6 lists only recursive pins
/// and reports the others as missing.
/// </summary>
public sealed class PinReconciler(PinTracker tracker, ConnectorConnection link, TimeProvider time)
{
    internal const int PinsInMemory = 4 << 20;
    private const int ItemsPerStep = 256;

    /// <summary>The <see cref="ConnectorConnection.IpfsRun"/> in which the last complete comparison began.</summary>
    public int ComparedRun { get => Volatile.Read(ref field); private set => Volatile.Write(ref field, value); }

    /// <summary>Updates the index; with <paramref name="recover"/> missing items are queued again.</summary>
    /// <param name="recover">Whether to pin missing items again.</param>
    /// <param name="waiting">Whether to check queued pins too.</param>
    /// <param name="most">Maximum number of pins in the IPFS daemon; beyond it the result is null.</param>
    /// <param name="cancellation">Cancels the comparison; results so far are kept.</param>
    /// <exception cref="RpcException">The IPFS daemon or the connector failed.</exception>
    public async Task<ReconciliationResult?> RunAsync(bool recover, bool waiting, int? most, CancellationToken cancellation)
    {
        var result = default(ReconciliationResult);
        var run = link.IpfsRun;
        var pins = new PinHashSet(PinsInMemory);
        while (true)
        {
            var asOf = time.GetUtcNow();
            var listed = await ListAsync(pins, most, cancellation);
            if (listed is null)
                return null;
            var part = Compare(pins, asOf, recover, waiting, cancellation);
            result = new ReconciliationResult(
                result.Compared + part.Compared, listed.Value, result.Lost + part.Lost, result.Found + part.Found, result.Spared + part.Spared);
            if (pins.To == ulong.MaxValue)
            {
                ComparedRun = Math.Max(ComparedRun, run);
                return result;
            }

            pins = new PinHashSet(PinsInMemory, pins.To + 1, pins.Seed);
        }
    }

    /// <summary>Adds the IPFS daemon's pins to a set. Returns their number; null if it exceeds the maximum.</summary>
    internal async Task<long?> ListAsync(PinHashSet pins, int? most, CancellationToken cancellation)
    {
        using var call = link.ListPins(cancellation);
        var listed = 0L;
        while (await call.ResponseStream.MoveNext(cancellation))
        {
            foreach (var item in call.ResponseStream.Current.Items)
                pins.Add(item.Cid.Span, (IpfsPinStatus)(int)item.Pin);
            listed += call.ResponseStream.Current.Items.Count;
            if (listed > most)
                return null;
        }

        return listed;
    }

    private ReconciliationResult Compare(PinHashSet pins, DateTimeOffset asOf, bool recover, bool waiting, CancellationToken cancellation)
    {
        var result = default(ReconciliationResult);
        var step = new List<(Cid, IpfsPinStatus)>(ItemsPerStep);
        TrackedPinState[] states = waiting
            ? [TrackedPinState.Pinned, TrackedPinState.UnexpectedlyUnpinned, TrackedPinState.PinQueued]
            : [TrackedPinState.Pinned, TrackedPinState.UnexpectedlyUnpinned];
        var (reader, _) = tracker.OpenListing([.. states, TrackedPinState.Retained]);
        using (reader)
        {
            while (reader.MoveNext())
            {
                var pin = reader.Current;
                var wanted = pin.MaxDepth == 0 ? IpfsPinStatus.Direct : IpfsPinStatus.Recursive;
                // The listing says nothing of what has changed since.
                if (pin.HasChangedAfter(asOf, time.GetUtcNow()) || pins.Satisfies(pin.Cid, pin.MaxDepth) is not { } has)
                    continue;
                if (pin.State == TrackedPinState.PinQueued)
                {
                    if (!has)
                        continue;
                    result = result with { Spared = result.Spared + 1 };
                }
                else if (pin.State == TrackedPinState.Retained)
                {
                    if (has == pin.HasCopy)
                        continue;
                }
                else
                {
                    result = result with { Compared = result.Compared + 1 };
                    if (!has)
                        result = result with { Lost = result.Lost + 1 };
                    else if (pin.State != TrackedPinState.Pinned)
                        result = result with { Found = result.Found + 1 };
                    else
                        continue;
                }

                step.Add((pin.Cid, has ? wanted : IpfsPinStatus.Unpinned));
                if (step.Count < ItemsPerStep)
                    continue;
                cancellation.ThrowIfCancellationRequested();
                tracker.Observe(step, asOf, recover);
                step.Clear();
            }
        }

        tracker.Observe(step, asOf, recover);
        return result;
    }
}
