using System.Text.Json;

namespace KuboRpc;

/// <content>
/// The reports of the IPFS daemon on its network. Their commands are experimental, and depend on its version and its kind of routing. So
/// a report is null, and no error, if the IPFS daemon rejects the command, answers in an unknown form, or does not answer in time.
/// </content>
public sealed partial class KuboClient
{
    private static readonly TimeSpan ReportTimeout = TimeSpan.FromSeconds(8);

    /// <summary>Returns the settings that decide whether others learn of its pins.</summary>
    public Task<KuboNetworkSettings?> ReadNetworkSettingsAsync(CancellationToken cancellationToken = default) =>
        ReadReportAsync<KuboNetworkSettings?>("config/show", KuboNetworkParser.ReadSettings, cancellationToken);

    /// <summary>Returns the result of AutoNAT, which Kubo reports from version 0.40 on.</summary>
    public Task<KuboReachability?> ReadReachabilityAsync(CancellationToken cancellationToken = default) =>
        ReadReportAsync<KuboReachability?>("swarm/addrs/autonat", KuboNetworkParser.ReadReachability, cancellationToken);

    /// <summary>Returns the number of nodes in its routing table of the public DHT. Nodes of the local network are not in it.</summary>
    public Task<int?> CountDhtPeersAsync(CancellationToken cancellationToken = default) =>
        ReadReportAsync<int?>("stats/dht?arg=wan", static root => KuboNetworkParser.CountDhtPeers(root), cancellationToken);

    /// <summary>Returns the state of its announcements to the public DHT.</summary>
    public Task<KuboAnnouncements?> ReadAnnouncementsAsync(CancellationToken cancellationToken = default) =>
        ReadReportAsync("provide/stat", KuboNetworkParser.ReadAnnouncements, cancellationToken);

    private async Task<T?> ReadReportAsync<T>(string target, Func<JsonElement, T?> parse, CancellationToken cancellationToken)
    {
        try
        {
            using var limit = _transport.Limit(ReportTimeout, cancellationToken);
            using var response = await _transport.PostAsync(target, limit);
            using var document = await response.ReadDocumentAsync();
            return parse(document.RootElement);
        }
        catch (KuboException error) when (!error.IsDaemonAway)
        {
            return default;
        }
    }
}
