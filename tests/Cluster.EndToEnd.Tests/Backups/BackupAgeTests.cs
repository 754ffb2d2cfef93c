using System.Globalization;
using Cluster.EndToEnd.Tests.Clusters;

namespace Cluster.EndToEnd.Tests.Backups;

[Trait("Category", "Long")]
public sealed class BackupAgeTests
{
    [Fact]
    public async Task Health_and_the_metrics_keep_the_age_of_the_last_complete_backup()
    {
        using var folder = new BackupFolder();
        await using var cluster = await ClusterBuilder.DefaultPeers().CreateAsync();
        var peer = cluster.Peer;
        await peer.StartDaemonAsync("--stats");

        await RecordAsync(hoursAgo: 40, unsaved: 0);
        await RecordAsync(hoursAgo: 1, unsaved: 2);
        await Eventually.HoldsAsync(async () => (await ReadHealthAsync()).Contains("could not save 2 pins"));
        Assert.Contains("The last complete backup is 40 hours old", await ReadHealthAsync());
        Assert.Equal((40, 2), await ReadMetricsAsync());

        await folder.RunAsync(peer.RestPort, "", "backup create backup");
        await Eventually.HoldsAsync(async () => await ReadMetricsAsync() == (0, 0));
        await Eventually.HoldsAsync(async () => await ReadHealthAsync() is var health
            && health.Contains("the last complete one began") && !health.Contains("hours old") && !health.Contains("could not save"));

        async Task RecordAsync(int hoursAgo, int unsaved)
        {
            var query = $"id=a&unsavedCount={unsaved}&startTime={DateTime.UtcNow.AddHours(-hoursAgo):s}Z";
            using var response = await peer.Http.PostAsync(new Uri(peer.Rest, $"api/v1/backup:record?{query}"), null);
            response.EnsureSuccessStatusCode();
        }

        async Task<string> ReadHealthAsync() =>
            (await PublishedPrograms.RunAsync(PublishedPrograms.Ctl, ["--host", $"{peer.Rest}", "health", "summary"])).Output;

        async Task<(long Hours, long Unsaved)> ReadMetricsAsync()
        {
            var lines = (await peer.Http.GetStringAsync(new Uri($"http://127.0.0.1:{peer.RestPort + 4}/metrics"))).Split('\n');
            return (Read("ipfscluster_backup_age_seconds") / 3600, Read("ipfscluster_backup_unsaved_pins"));

            long Read(string name) => long.Parse(
                lines.Single(line => line.StartsWith(name, StringComparison.Ordinal)).Split(' ')[^1], CultureInfo.InvariantCulture);
        }
    }
}
