using System.Diagnostics.Metrics;
using Cluster.Contracts.Api.V1;
using Cluster.Tracker.Deletion;
using Cluster.Tracker.Operations;

namespace Cluster.Tracker;

/// <summary>Gauges of the tracker, read on request.</summary>
internal static class TrackerMetrics
{
    private static readonly Meter Meter = new("Cluster.Tracker");

    public static void Register(PinTracker tracker, SpareApiService spare)
    {
        Meter.CreateObservableGauge(
            "ipfscluster_copies_spare", () => ByReason(spare, static groups => groups.Sum(static group => group.Copies)),
            description: "Current number of copies that wait for deletion");
        Meter.CreateObservableGauge(
            "ipfscluster_copies_spare_bytes", () => ByReason(spare, static groups => groups.Sum(static group => group.SizeBytes)),
            description: "Sum of the known sizes of copies that wait for deletion");
        Meter.CreateObservableGauge(
            "ipfscluster_copies_spare_oldest_seconds", () => ByReason(spare, GetOldestAge),
            description: "Longest time for which a copy has been waiting for deletion");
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
            description: "Current number of moved or removed copies that are kept, apart from those in their grace");
        Meter.CreateObservableGauge(
            "ipfscluster_copies_retained_bytes", () => tracker.Copies.RetainedBytes, description: "Sum of the known sizes of retained copies");
        Meter.CreateObservableGauge(
            "ipfscluster_copies_damaged", () => tracker.DamagedCount,
            description: "Current number of copies with missing or corrupt blocks");
        Meter.CreateObservableGauge(
            "ipfscluster_scrub_oldest_seconds", () => (long)tracker.GetOldestCheckAge().TotalSeconds,
            description: "Longest time since a copy was fetched or hashed");
        Meter.CreateObservableGauge(
            "ipfscluster_scrub_remaining_bytes", () => tracker.GetPassProgress().RemainingBytes,
            description: "Estimated bytes that the running pass of the scrub has yet to read");
        Meter.CreateObservableGauge(
            "ipfscluster_scrub_remaining_seconds", () => (long)tracker.GetPassProgress().TimeLeft.TotalSeconds,
            description: "Estimated time until the running pass of the scrub ends");
    }

    private static IEnumerable<Measurement<long>> ByReason(SpareApiService spare, Func<IEnumerable<SpareGroup>, long> measure)
    {
        var groups = spare.Count().Groups.ToLookup(static group => group.Reason);
        var reasons = Enum.GetValues<SpareReason>()
            .Where(static reason => reason is (> SpareReason.Unspecified and <= SpareReason.NoRecord) or SpareReason.LostRecord);
        return reasons.Select(reason =>
            new Measurement<long>(measure(groups[reason]), new KeyValuePair<string, object?>("reason", $"{reason}".ToLowerInvariant())));
    }

    private static long GetOldestAge(IEnumerable<SpareGroup> groups) =>
        groups.Select(static group => TimeProvider.System.GetUtcNow().ToUnixTimeSeconds() - group.OldestTime.Seconds).Append(0).Max();

    private static long Queued(QueueCounts counts) => (long)counts.PriorityQueued + counts.NormalQueued;
}
