using System.Diagnostics.Metrics;
using Cluster.Contracts;
using Cluster.Pinset;

namespace Cluster.Consensus.Backup;

/// <summary>The gauges of the last backup. They have no value until there is one.</summary>
public static class BackupMetrics
{
    public static void Register(Meter meter, PinStore state, TimeProvider timeProvider)
    {
        meter.CreateObservableGauge(
            "ipfscluster_backup_age_seconds",
            () => Measure(timeProvider.GetUtcNow() - state.LastBackup?.Completed is { } age && age >= -BackupLimits.MaxClockSkew
                ? (long)age.TotalSeconds
                : null),
            description: "Time since the last complete backup began");
        meter.CreateObservableGauge(
            "ipfscluster_backup_unsaved_pins",
            () => Measure(state.LastBackup?.UnsavedPins),
            description: "Number of pins that the last backup could not save");
    }

    private static IEnumerable<Measurement<long>> Measure(long? value) => value is { } known ? [new(Math.Max(0, known))] : [];
}
