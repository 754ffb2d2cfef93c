using System.IO.Pipelines;
using System.Security.Cryptography;
using System.Text.Json.Nodes;
using Cluster.EndToEnd.Tests.Clusters;

namespace Cluster.EndToEnd.Tests.Content;

/// <summary>Changes the cluster while a client is in the middle of an upload.</summary>
[Trait("Category", "Long")]
public sealed class OpenUploadTests
{
    [KuboFact]
    public async Task A_drain_waits_for_an_upload_that_only_passes_through_its_peer()
    {
        await using var cluster = await ClusterBuilder.Peers(2).StartAsync();
        var (drained, staying) = (cluster.Members[0].Peer.RestPort, cluster.Members[1].Peer.RestPort);
        var (drainedId, stayingId) = (await ReadIdAsync(drained), await ReadIdAsync(staying));

        await UploadAsync(drained, $"replication-min=1&replication-max=1&user-allocations={stayingId}", async () =>
            Assert.Contains("1 fetching", await RunAsync(drained, "peers", "drain", drainedId)));

        await RunAsync(staying, "peers", "drain", "--wait", drainedId);

        static async Task<string> ReadIdAsync(int port) => (string)JsonNode.Parse(await RunAsync(port, "--enc", "json", "id"))!["id"]!;
    }

    [KuboFact]
    public async Task An_upload_inherits_the_rule_of_a_base_that_is_unpinned_meanwhile()
    {
        await using var cluster = await ClusterBuilder.Peers(1).StartAsync();
        var port = cluster.Members[0].Peer.RestPort;
        const string Rule = "replication-min=1&replication-max=1&meta-placement-only=group%3Ddefault";
        var first = await UploadAsync(port, $"name=data&{Rule}", static () => Task.CompletedTask);

        var second = await UploadAsync(port, "name=data&base-name=data", () => RunAsync(port, "pin", "rm", first));

        var pin = JsonNode.Parse(await RunAsync(port, "--enc", "json", "pin", "ls", second))!;
        Assert.Equal(("group=default", 1), ((string?)pin["metadata"]?["placement-only"], (int?)pin["replication_factor_max"]));
    }

    /// <summary>Sends more than the buffers on the way can hold, runs an action, ends the file and returns its CID.</summary>
    private static async Task<string> UploadAsync(int port, string query, Func<Task> meanwhile)
    {
        var pipe = new Pipe();
        using var client = new HttpClient { Timeout = TimeSpan.FromMinutes(5) };
        using var form = new MultipartFormDataContent { { new StreamContent(pipe.Reader.AsStream()), "file", "data" } };
        var sending = client.PostAsync(new Uri($"http://127.0.0.1:{port}/add?stream-channels=false&{query}"), form);
        await Task.WhenAny(sending, pipe.Writer.WriteAsync(RandomNumberGenerator.GetBytes(24 << 20)).AsTask());
        await meanwhile();
        await pipe.Writer.CompleteAsync();
        using var response = await sending;
        var body = await response.Content.ReadAsStringAsync();
        Assert.True(response.IsSuccessStatusCode, body);
        return (string)JsonNode.Parse(body)![0]!["cid"]!;
    }

    private static async Task<string> RunAsync(int port, params string[] arguments)
    {
        var result = await PublishedPrograms.RunAsync(PublishedPrograms.Ctl, ["--host", $"/ip4/127.0.0.1/tcp/{port}", .. arguments]);
        Assert.True(result.ExitCode == 0, result.Output);
        return result.Output;
    }
}
