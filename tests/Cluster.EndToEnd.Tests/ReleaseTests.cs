using System.Text.Json.Nodes;
using Cluster.EndToEnd.Tests.Clusters;

namespace Cluster.EndToEnd.Tests;

public sealed class ReleaseTests
{
    [Fact]
    public async Task A_peer_names_its_release_and_commit_and_tells_clients_version_1_1_6()
    {
        await using var cluster = await ClusterBuilder.DefaultPeers().StartAsync();
        var peer = cluster.Peer;

        var id = JsonNode.Parse(await peer.Http.GetStringAsync(new Uri("id", UriKind.Relative)))!;
        var release = (await PublishedPrograms.RunAsync(PublishedPrograms.Service, ["version", "--release"])).Output.Trim();
        Assert.Equal(0, await peer.StopDaemonAsync());

        Assert.Equal("1.1.6", (string?)id["version"]);
        Assert.Matches("^[0-9a-f]{40}$", (string?)id["commit"]);
        Assert.EndsWith($" (commit {id["commit"]})", release);
        Assert.True(Version.Parse(release.Split(' ')[1]) > new Version(1, 1, 6), release);
        Assert.Contains("starting " + release, peer.Log);
        Assert.DoesNotMatch("pebble|go-libp2p", peer.Log);
    }
}
