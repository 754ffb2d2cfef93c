using System.Diagnostics.Metrics;
using Cluster.Pinset;

namespace Cluster.Consensus.Metrics;

/// <summary>Gauges of the peers and of what is allocated to missing ones, read on request.</summary>
internal static class PeersetMetrics
{
    /// <summary>More is reported as this number, so that no request counts for long.</summary>
    private const int MaxCount = 100_000;

    public static void Register(Meter meter, PinStore state, MetricCache metrics)
    {
        meter.CreateObservableGauge("ipfscluster_peers", () => metrics.Latest("ping").Count, description: "Number of peers whose ping is valid, with this one");
        meter.CreateObservableGauge(
            "ipfscluster_pins_on_missing_peers", () => CountOnMissingPeers(state, metrics),
            description: "Number of copies that are allocated to peers without a valid ping, at most 100000");
    }

    private static int CountOnMissingPeers(PinStore state, MetricCache metrics)
    {
        var present = metrics.Latest("ping").Select(static ping => ping.Peer).ToHashSet();
        // Not even this peer has sent a ping yet.
        if (present.Count == 0)
            return 0;
        var count = 0;
        using var snapshot = state.CreateSnapshot();
        foreach (var peer in snapshot.GetAllocatedPeers())
        {
            if (present.Contains(peer))
                continue;
            using var pins = snapshot.AllocatedTo(peer);
            while (count < MaxCount && pins.MoveNext())
                count++;
        }

        return count;
    }
}
