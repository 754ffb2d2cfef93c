using System.Diagnostics.Metrics;
using Cluster.Tracker.Operations;

namespace Cluster.Tracker;

/// <summary>Gauges of the tracker, read on request.</summary>
internal static class TrackerMetrics
{
    private static readonly Meter Meter = new("Cluster.Tracker");

    public static void Register(PinTracker tracker)
    {
        Meter.CreateObservableGauge(
            "ipfscluster_pins_pin_queued", () => Queued(tracker.Counts), description: "Current number of pins queued for pinning");
        Meter.CreateObservableGauge(
            "ipfscluster_pins_pinning", () => tracker.Counts.Pinning, description: "Current number of pins currently pinning");
        Meter.CreateObservableGauge(
            "ipfscluster_pins_pin_error", () => tracker.CountContent(TrackedPinState.PinError),
            description: "Current number of pins in pin_error state");
        Meter.CreateObservableGauge(
            "ipfscluster_pins_unpin_queued", () => tracker.Counts.UnpinQueued, description: "Current number of pins queued for unpinning");
        Meter.CreateObservableGauge(
            "ipfscluster_pins_unpinning", () => tracker.Counts.Unpinning, description: "Current number of pins currently unpinning");
        Meter.CreateObservableGauge(
            "ipfscluster_pins_unpin_error", () => tracker.Count(TrackedPinState.UnpinError),
            description: "Current number of pins in unpin_error state");
        Meter.CreateObservableGauge(
            "ipfscluster_pins_unexpectedly_unpinned", () => tracker.CountContent(TrackedPinState.UnexpectedlyUnpinned),
            description: "Current number of pins that the IPFS daemon lost");
        Meter.CreateObservableGauge(
            "ipfscluster_copies_in_grace", () => tracker.Count(TrackedPinState.InGrace),
            description: "Current number of removed pins whose content is kept for a restore");
        Meter.CreateObservableGauge(
            "ipfscluster_copies_retained", () => tracker.RetainedCount,
            description: "Current number of copies kept until other copies or later versions are whole");
        Meter.CreateObservableGauge(
            "ipfscluster_copies_retained_bytes", () => tracker.Copies.RetainedBytes, description: "Sum of the known sizes of retained copies");
        Meter.CreateObservableGauge(
            "ipfscluster_copies_damaged", () => tracker.DamagedCount,
            description: "Current number of copies with missing or corrupt blocks");
        Meter.CreateObservableGauge(
            "ipfscluster_scrub_oldest_seconds", () => (long)tracker.GetOldestCheckAge().TotalSeconds,
            description: "Longest time since a copy was fetched or hashed");
    }

    private static long Queued(QueueCounts counts) => (long)counts.PriorityQueued + counts.NormalQueued;
}
