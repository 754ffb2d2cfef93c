using System.Text.Json.Nodes;
using Cluster.EndToEnd.Tests.Clusters;

namespace Cluster.EndToEnd.Tests.Serving;

/// <summary>A site on three peers in Raft mode, where its records go through the leader.</summary>
[Trait("Category", "Slow")]
public sealed class RaftSiteTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("site-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [KuboFact]
    public async Task A_site_is_published_rolled_back_and_pruned_across_the_loss_of_the_leader()
    {
        await using var cluster = await RaftSteps.Describe(3).WithGateway().WithKuboGateway().StartAsync();
        var peers = cluster.Peers;
        var leader = await cluster.LeaderAsync(peers[0]);
        PeerProcess[] others = [.. peers.Where(peer => peer != leader)];
        await RunAsync(others[0], "sites", "add", "--host", "docs.example.org", "--keep", "2", "docs");
        await PublishAsync(others[1], "first");
        await ShowsAsync("200 first", peers);
        var second = await PublishAsync(leader, "second");
        await ShowsAsync("200 second", peers);

        await leader.KillDaemonAsync();
        await RunAsync(others[0], "sites", "rollback", "docs");
        Assert.Equal("200 first", await ReadAsync(others[0]));
        await ShowsAsync("200 first", others);
        var third = await PublishAsync(others[1], "third");

        await leader.StartDaemonAsync();
        await ShowsAsync("200 third", peers);
        await cluster.ShowsAsync(async () => await RunAsync(leader, "pin", "ls") is var pins && pins.Contains(second) ? pins : null);
        await RunAsync(others[0], "deny", "add", third);
        await ShowsAsync("410 ", peers);
        await UnpinLiveContentAsync(others[0], third);

        async Task ShowsAsync(string expected, IEnumerable<PeerProcess> readers)
        {
            foreach (var peer in readers)
                await cluster.ShowsAsync(async () => await ReadAsync(peer) is var page && page.StartsWith(expected) ? null : page);
        }
    }

    [KuboFact]
    [Trait("Category", "Long")]
    public async Task A_survivor_that_restarts_serves_its_site_and_answers_reads_by_name()
    {
        const string Note = "may lack recent changes";
        await using var cluster = await RaftSteps.Describe(2).WithGateway().WithKuboGateway()
            .With(json => json["consensus"]!["raft"]!["wait_for_leader_timeout"] = "15s").StartAsync();
        var survivor = cluster.Peers[0];
        var lost = cluster.Peers[1];
        await RunAsync(survivor, "sites", "add", "--host", "docs.example.org", "docs");
        var site = await PublishAsync(survivor, "first");
        var file = Path.Combine(_folder, "note.txt");
        await File.WriteAllTextAsync(file, "removed");
        var removed = (await RunAsync(survivor, "add", "-Q", file)).Split('\n')[0];
        await RunAsync(survivor, "pin", "rm", "--no-status", removed);
        await RunAsync(survivor, "deny", "add", removed);
        await RunAsync(survivor, "add", "-r", "--name", "notes", _folder);
        await File.WriteAllTextAsync(file, "changed");
        await RunAsync(survivor, "folder", "put", file, "notes/note.txt");
        Assert.DoesNotContain(Note, await RunAsync(survivor, "folder", "ls"));

        await lost.KillDaemonAsync();
        await survivor.KillDaemonAsync();
        await survivor.StartDaemonAsync();

        Assert.Equal("200 first", await ReadAsync(survivor));
        (string Command, string Shown)[] reads =
        [
            ("cat notes/note.txt", "changed"), ("folder ls", "notes"), ("folder ls notes", "note.txt"), ("folder diff notes", "note.txt"),
            ("folder versions notes", "2"), ("pin ls --name notes", "notes"), ("sites ls", "docs"), ("sites versions docs", site),
            ("deny ls", removed), ("pin ls --removed", removed), ($"pin ls --removed {removed}", removed),
        ];
        foreach (var (command, shown) in reads)
        {
            var output = await RunAsync(survivor, command.Split(' '));
            Assert.True(output.Contains(shown) && output.Contains(Note), $"{command}: {output}");
        }

        using var strict = await survivor.Http.GetAsync(new Uri(survivor.Rest, $"allocations/{site}"));
        Assert.Contains("timed out waiting for leader", await strict.Content.ReadAsStringAsync());

        await lost.StartDaemonAsync();
        await RunAsync(survivor, "deny", "rm", removed);
        Assert.DoesNotContain(Note, await RunAsync(survivor, "sites", "ls"));
    }

    private static async Task<string> ReadAsync(PeerProcess peer)
    {
        using var request = new HttpRequestMessage(HttpMethod.Get, peer.Gateway) { Headers = { Host = "docs.example.org" } };
        using var response = await peer.Http.SendAsync(request);
        return $"{(int)response.StatusCode} {await response.Content.ReadAsStringAsync()}";
    }

    /// <summary>Every API refuses the unpin and names the site. The IPFS proxy and the command line then force theirs.</summary>
    private static async Task UnpinLiveContentAsync(PeerProcess peer, string cid)
    {
        (HttpMethod Method, Uri Url)[] unpins =
        [
            (HttpMethod.Delete, new(peer.Rest, $"pins/{cid}")),
            (HttpMethod.Delete, new(peer.Rest, $"api/v1/pins/{cid}")),
            (HttpMethod.Post, new(peer.Proxy, $"api/v0/pin/rm?arg={cid}")),
        ];
        foreach (var (method, url) in unpins)
        {
            using var request = new HttpRequestMessage(method, url);
            using var response = await peer.Http.SendAsync(request);
            Assert.False(response.IsSuccessStatusCode);
            Assert.Contains("live content of the site docs", await response.Content.ReadAsStringAsync());
        }

        using var forced = await peer.Http.PostAsync(new Uri($"{unpins[^1].Url}&force=true"), content: null);
        forced.EnsureSuccessStatusCode();
        var older = (string)(await ReadServedAsync())!["cid"]!;
        await RunAsync(peer, "pin", "rm", "--force", "--no-status", older);
        Assert.Null(await ReadServedAsync());

        async Task<JsonNode?> ReadServedAsync() =>
            JsonNode.Parse(await peer.Http.GetStringAsync(new Uri(peer.Rest, "api/v1/sites/docs")))!["served"];
    }

    private static async Task<string> RunAsync(PeerProcess peer, params string[] arguments)
    {
        var (code, output) = await PublishedPrograms.RunAsync(
            PublishedPrograms.Ctl, ["--host", $"/ip4/127.0.0.1/tcp/{peer.RestPort}", .. arguments]);
        Assert.True(code == 0, $"{string.Join(' ', arguments)}: {output}\n{peer.Log}");
        return output;
    }

    /// <summary>Publishes a front page, which the contacted peer must serve as soon as the command returns. Returns the CID.</summary>
    private async Task<string> PublishAsync(PeerProcess peer, string page)
    {
        await File.WriteAllTextAsync(Path.Combine(_folder, "index.html"), page);
        var output = await RunAsync(peer, "sites", "publish", "docs", _folder);
        Assert.Equal($"200 {page}", await ReadAsync(peer));
        return output.Split(" is live: ")[1].Split('\n')[0];
    }
}
