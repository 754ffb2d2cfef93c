using System.Diagnostics.Metrics;

namespace GoRpc;

/// <summary>Counts the calls of other peers, under the names of v1.1.6.</summary>
internal static class RpcServerMetrics
{
    private const string Prefix = "ipfscluster_gorpc_libp2p_io_server_";

    private static readonly Meter meter = new("Cluster.Consensus.PeerRpc");
    private static readonly Counter<long> completed = meter.CreateCounter<long>(Prefix + "completed_rpcs", null, "Count of RPCs by method", []);
    private static readonly Histogram<long> received = meter.CreateHistogram<long>(Prefix + "received_bytes_per_rpc", "By", "Distribution of received bytes per RPC, by method");
    private static readonly Histogram<long> sent = meter.CreateHistogram<long>(Prefix + "sent_bytes_per_rpc", "By", "Distribution of sent bytes per RPC, by method");
    private static readonly Histogram<double> latency = meter.CreateHistogram<double>(
        Prefix + "server_latency", "ms", "Distribution of server latency in milliseconds, by method", null, new InstrumentAdvice<double>
        {
            HistogramBucketBoundaries =
            [
                0.01, 0.05, 0.1, 0.3, 0.6, 0.8, 1, 2, 3, 4, 5, 6, 8, 10, 13, 16, 20, 25, 30, 40, 50, 65, 80, 100, 130, 160, 200, 250, 300, 400, 500, 650, 800, 1000,
                2000, 5000, 10_000, 20_000, 50_000, 100_000,
            ],
        });

    /// <summary>Whether anything is counted.</summary>
    public static bool IsEnabled => completed.Enabled;

    /// <summary>Counts a call.</summary>
    public static void Record(ServiceId method, TimeSpan duration, long receivedBytes, long sentBytes)
    {
        var label = KeyValuePair.Create<string, object?>("gorpc_server_method", $"{method.Name}.{method.Method}");
        completed.Add(1, label);
        received.Record(receivedBytes, label);
        sent.Record(sentBytes, label);
        latency.Record(duration.TotalMilliseconds, label);
    }
}
