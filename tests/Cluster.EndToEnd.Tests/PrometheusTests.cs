using System.Net;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Cluster.EndToEnd.Tests.Clusters;
using Cluster.Testing.LocalIpfs;

namespace Cluster.EndToEnd.Tests;

/// <summary>Prometheus itself scrapes a peer with the configuration, the rules and the dashboard of <c>deploy/</c>.</summary>
[Trait("Category", "Long")]
public sealed partial class PrometheusTests
{
    private static readonly string Deploy = Path.Combine(PublishedPrograms.Repository, "deploy");

    [Fact]
    public async Task Prometheus_has_data_for_every_alert_and_panel()
    {
        await using var cluster = await ClusterBuilder.DefaultPeers().CreateAsync();
        var peer = cluster.Peer;
        await peer.StartDaemonAsync("--stats");
        using (var answer = await peer.Http.PostAsync(new Uri($"pins/{InlineCids.Create(90, 0)}", UriKind.Relative), null))
            Assert.True(answer.IsSuccessStatusCode);
        using (var answer = await peer.Http.PostAsync(new Uri(peer.Rest, "api/v1/backup:record?id=a&startTime=2026-01-01T00:00:00Z"), null))
            Assert.True(answer.IsSuccessStatusCode);

        using var ports = PortReservation.Take();
        var folder = Directory.CreateTempSubdirectory("prometheus-").FullName;
        File.Copy(Path.Combine(Deploy, "prometheus", "alerts.yml"), Path.Combine(folder, "alerts.yml"));
        var configuration = await File.ReadAllTextAsync(Path.Combine(Deploy, "prometheus", "prometheus.yml"));
        Assert.Contains("127.0.0.1:8888", configuration, StringComparison.Ordinal);
        await File.WriteAllTextAsync(
            Path.Combine(folder, "prometheus.yml"),
            configuration.Replace("127.0.0.1:8888", $"127.0.0.1:{peer.RestPort + 4}", StringComparison.Ordinal).Replace("scrape_interval: 15s", "scrape_interval: 1s", StringComparison.Ordinal));
        var log = new System.Text.StringBuilder();
        void Take(string line)
        {
            lock (log) log.AppendLine(line);
        }

        using var prometheus = PublishedPrograms.Start(
            "prometheus",
            [$"--config.file={folder}/prometheus.yml", $"--storage.tsdb.path={folder}/data", $"--web.listen-address=127.0.0.1:{ports.First}"],
            Take, Take);
        try
        {
            using var http = new HttpClient { BaseAddress = new Uri($"http://127.0.0.1:{ports.First}/api/v1/") };
            var missing = Expressions().ToHashSet(StringComparer.Ordinal);
            Assert.True(missing.Count > 20);
            using var limit = new CancellationTokenSource(TimeSpan.FromMinutes(1));
            while (missing.Count > 0)
            {
                Assert.False(prometheus.HasExited, log.ToString());
                Assert.False(limit.IsCancellationRequested, $"no data for\n{string.Join('\n', missing)}\n{log}");
                // Rates need requests between two scrapes.
                await peer.Http.GetStringAsync(new Uri("id", UriKind.Relative));
                await Task.Delay(250);
                foreach (var expression in missing.ToArray())
                {
                    if (await HasDataAsync(http, expression))
                        missing.Remove(expression);
                }
            }

            // Prometheus has loaded the rules, too.
            var rules = JsonNode.Parse(await http.GetStringAsync(new Uri("rules", UriKind.Relative)))!["data"]!["groups"]![0]!["rules"]!.AsArray();
            Assert.Equal(Alerts().Count(), rules.Count);
            Assert.All(rules, rule => Assert.NotEqual("err", rule!["health"]!.GetValue<string>()));
        }
        finally
        {
            prometheus.Kill();
            await prometheus.WaitForExitAsync();
            Directory.Delete(folder, recursive: true);
        }
    }

    /// <summary>The values that alerts compare with a limit, and the queries of the dashboard for all peers.</summary>
    private static IEnumerable<string> Expressions()
    {
        foreach (var alert in Alerts())
            yield return Limit().Replace(alert, "");
        var dashboard = JsonNode.Parse(File.ReadAllText(Path.Combine(Deploy, "grafana", "ipfs-cluster.json")))!;
        foreach (var panel in dashboard["panels"]!.AsArray())
        {
            foreach (var target in panel!["targets"]?.AsArray() ?? [])
                yield return target!["expr"]!.GetValue<string>().Replace("$instance", ".*", StringComparison.Ordinal);
        }
    }

    private static IEnumerable<string> Alerts() =>
        Expression().Matches(File.ReadAllText(Path.Combine(Deploy, "prometheus", "alerts.yml"))).Select(static match => match.Groups[1].Value);

    private static async Task<bool> HasDataAsync(HttpClient http, string expression)
    {
        string text;
        try
        {
            using var response = await http.GetAsync(new Uri($"query?query={Uri.EscapeDataString(expression)}", UriKind.Relative));
            text = await response.Content.ReadAsStringAsync();
            if (response.StatusCode == HttpStatusCode.ServiceUnavailable)
                return false;
        }
        catch (HttpRequestException)
        {
            // Prometheus does not listen yet.
            return false;
        }

        var answer = JsonNode.Parse(text)!;
        Assert.True(answer["status"]!.GetValue<string>() == "success", $"{expression}: {answer["error"]}");
        return answer["data"]!["result"]!.AsArray().Any(static sample => sample!["value"]![1]!.GetValue<string>() != "NaN");
    }

    [GeneratedRegex(@"^\s+expr: (.+)$", RegexOptions.Multiline)]
    private static partial Regex Expression();

    [GeneratedRegex(@" [<>] [0-9e.]+$")]
    private static partial Regex Limit();
}
