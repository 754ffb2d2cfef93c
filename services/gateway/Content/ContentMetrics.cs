using System.Diagnostics.Metrics;

namespace Cluster.Gateway.Content;

/// <summary>The counters of the content gateway.</summary>
internal static class ContentMetrics
{
    private static readonly Meter Meter = new("Cluster.Gateway.Content");

    private static readonly Counter<long> Requests = Create("requests", "Requests to the content gateway, by status");
    private static readonly Counter<long> Bytes = Create("sent_bytes", "Bytes of the bodies that the content gateway has sent");

    public static Counter<long> Relays { get; } = Create("relays", "Responses that came from another peer");

    public static Counter<long> Failovers { get; } = Create("failovers", "Times that another holder took over from a failed one");

    public static void Record(int status, long bytes)
    {
        Requests.Add(1, KeyValuePair.Create<string, object?>("status", status));
        Bytes.Add(bytes);
    }

    private static Counter<long> Create(string name, string description) =>
        Meter.CreateCounter<long>($"ipfscluster_content_{name}_total", description: description);
}
