using System.Diagnostics.Metrics;

namespace Cluster.Gateway.Content;

/// <summary>The counters of the content gateway.</summary>
internal static class ContentMetrics
{
    private static readonly Meter Meter = new("Cluster.Gateway.Content");

    private static readonly Counter<long> Requests = Create("requests", "Requests to the content gateway, by status");
    private static readonly Counter<long> Bytes = Create("sent_bytes", "Bytes of the bodies that the content gateway has sent");
    private static readonly Counter<long> Relays = Create("relays", "Responses for which content was read from another peer");
    private static readonly Counter<long> SiteRequests = Create("site_requests", "Requests to the content gateway, by site");
    private static readonly Counter<long> SiteBytes = Create("site_sent_bytes", "Bytes of the bodies that were sent, by site");

    public static Counter<long> Failovers { get; } = Create("failovers", "Times that another holder took over from a failed one");

    public static void Record(int status, long bytes, Download? download)
    {
        Requests.Add(1, KeyValuePair.Create<string, object?>("status", status));
        Bytes.Add(bytes);
        if (download is { WasRelayed: true })
            Relays.Add(1);
        if (download?.Location.Site is not { Length: > 0 } name)
            return;
        var site = KeyValuePair.Create<string, object?>("site", name);
        SiteRequests.Add(1, site);
        SiteBytes.Add(bytes, site);
    }

    private static Counter<long> Create(string name, string description) =>
        Meter.CreateCounter<long>($"ipfscluster_content_{name}_total", description: description);
}
