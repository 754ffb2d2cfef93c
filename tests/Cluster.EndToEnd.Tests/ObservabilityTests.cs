using System.Text.RegularExpressions;
using Cluster.EndToEnd.Tests.Clusters;
using Cluster.Testing.FakeIpfs;

namespace Cluster.EndToEnd.Tests;

/// <summary>Traces, metrics and logs of a peer, from outside.</summary>
[Trait("Category", "EndToEnd")]
public sealed partial class ObservabilityTests
{
    [Fact]
    public async Task A_pin_is_one_trace_through_five_services_and_the_metrics_page_is_complete()
    {
        using var receiver = new TraceReceiver();
        await using var cluster = await ClusterBuilder.DefaultPeers().With(json =>
        {
            var tracing = json["observations"]!["tracing"]!;
            tracing["jaeger_agent_endpoint"] = receiver.Multiaddress;
            tracing["sampling_prob"] = 1;
            // After each pin the connector has the monitor publish metrics.
            json["ipfs_connector"]!["ipfshttp"]!["informer_trigger_interval"] = 1;
        }).CreateAsync();
        var peer = cluster.Peer;
        await peer.StartDaemonAsync("--tracing", "--stats");

        // The tracker may load the pinset after READY, and a pin in that load carries no trace.
        await Eventually.HoldsAsync(
            TimeSpan.FromMinutes(2), () => Task.FromResult(peer.Log.Contains("reloaded the pinset") ? null : "the tracker has not loaded"));
        var cid = InlineCids.Create(88, 0);
        using (var answer = await peer.Http.PostAsync(new Uri($"pins/{cid}", UriKind.Relative), null))
            Assert.True(answer.IsSuccessStatusCode);
        await EventuallyPinnedAsync(peer, cid);

        using var http = new HttpClient();
        AssertComplete(await http.GetStringAsync(new Uri($"http://127.0.0.1:{peer.RestPort + 4}/metrics")));
        var levels = await PublishedPrograms.RunAsync(PublishedPrograms.Service, ["--config", peer.Folder, "log-level", "info,crdt:debug"]);
        Assert.True(levels.ExitCode == 0, levels.Output);
        using (var answer = await peer.Http.PostAsync(new Uri($"pins/{InlineCids.Create(88, 1)}", UriKind.Relative), null))
            Assert.True(answer.IsSuccessStatusCode);

        // The stop sends the remaining spans and log lines.
        Assert.Equal(0, await peer.StopDaemonAsync());
        AssertOneTrace(receiver.Spans);
        Assert.Matches(@"\tDEBUG\tcrdt\t\w+/\w+\.cs:\d+\tbroadcasting \[", peer.Log);
        Assert.DoesNotContain("\tDEBUG\tpintracker\t", peer.Log, StringComparison.Ordinal);
    }

    private static Task EventuallyPinnedAsync(PeerProcess peer, string cid) => Eventually.HoldsAsync(TimeSpan.FromMinutes(2), async () =>
    {
        var status = await peer.Http.GetStringAsync(new Uri($"pins/{cid}", UriKind.Relative));
        return status.Contains("\"pinned\"", StringComparison.Ordinal) ? null : status;
    });

    private static void AssertOneTrace(IReadOnlyCollection<ReceivedSpan> spans)
    {
        var all = string.Join('\n', spans);
        var request = spans.First(span => span.Name == "restapi/POST /pins");
        Assert.Equal("", request.ParentId);
        Assert.Equal("cluster-daemon-peer1", request.ServiceName);
        var trace = spans.Where(span => span.TraceId == request.TraceId).ToArray();
        (string Service, string Name, string Parent)[] expected =
        [
            ("consensus", "cluster/Pin", "restapi/POST /pins"),
            ("tracker", "tracker/Track", "cluster/Pin"),
            ("tracker", "tracker/Pin", "tracker/Track"),
            ("connector", "connector/Pin", "tracker/Pin"),
            ("connector", "POST /api/v0/pin/add", "connector/Pin"),
            ("connector", "connector/TriggerInformers", "connector/Pin"),
            ("monitor", "monitor/SendInformers", "connector/TriggerInformers"),
        ];
        foreach (var (service, name, parent) in expected)
        {
            var span = trace.FirstOrDefault(span => span.Service == service && span.Name == name);
            Assert.True(span is not null, $"{service} sent no span {name} of the trace. All spans:\n{all}");
            Assert.Equal(parent, trace.Single(other => other.Id == span.ParentId).Name);
        }
    }

    /// <summary>Compares names, types and labels of all families with the recorded page of v1.1.6.</summary>
    private static void AssertComplete(string page)
    {
        var (types, labels) = Read(page);
        var (recordedTypes, recordedLabels) = Read(File.ReadAllText(GoldenFiles.GetPath("files", "metrics.txt")));
        Assert.Empty(recordedTypes.Except(types));
        foreach (var (name, recorded) in recordedLabels)
        {
            if (labels.TryGetValue(name, out var own))
                Assert.True(own.All(recorded.Contains), $"{name} has the labels {string.Join(" or ", own)}, recorded are {string.Join(" or ", recorded)}");
        }
    }

    private static (Dictionary<string, string> Types, Dictionary<string, HashSet<string>> Labels) Read(string page)
    {
        var types = new Dictionary<string, string>(StringComparer.Ordinal);
        var labels = new Dictionary<string, HashSet<string>>(StringComparer.Ordinal);
        foreach (var line in page.Split('\n'))
        {
            if (line.StartsWith("# TYPE ", StringComparison.Ordinal) && line.Split(' ') is [_, _, var name, var type])
                types.Add(name, type);
            else if (Sample().Match(line) is { Success: true } sample)
                (labels.TryGetValue(sample.Groups[1].Value, out var known) ? known : labels[sample.Groups[1].Value] = []).Add(
                    string.Join(',', Label().Matches(sample.Groups[2].Value).Select(label => label.Groups[1].Value)));
        }

        return (types, labels);
    }

    [GeneratedRegex("""^([a-z_0-9]+)(?:\{(.*)\})? """)]
    private static partial Regex Sample();

    [GeneratedRegex("""([a-z_]+)="(?:[^"\\]|\\.)*",?""")]
    private static partial Regex Label();
}
