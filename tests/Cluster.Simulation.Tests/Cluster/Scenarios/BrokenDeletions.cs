using Cluster.Tracker;

namespace Cluster.Simulation.Tests.Clusters;

/// <summary>Breaks the clauses of the deletion rule, and the evidence on which it relies.</summary>
internal static class BrokenDeletions
{
    public static TrackerOptions Break(this TrackerOptions options, BrokenFeature feature) => feature switch
    {
        BrokenFeature.BelievesFutureDates => options with { ClockTolerance = TimeSpan.MaxValue },
        _ => options,
    };
}
