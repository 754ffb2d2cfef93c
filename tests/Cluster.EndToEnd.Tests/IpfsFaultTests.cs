using System.Diagnostics;
using System.Net;
using System.Text.Json.Nodes;
using Cluster.EndToEnd.Tests.Clusters;
using Cluster.Testing.FakeIpfs;

namespace Cluster.EndToEnd.Tests;

/// <summary>A peer beside an IPFS daemon that hangs, restarts, and is replaced by an empty one.</summary>
[Trait("Category", "EndToEnd")]
public sealed class IpfsFaultTests
{
    private const int Pins = 3000;
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(120);

    [Fact]
    public async Task Pins_that_wait_while_the_IPFS_daemon_restarts_or_is_replaced_are_all_pinned_soon_after()
    {
        await using var ipfs = new ScriptedIpfsDaemon();

        // A repository on a slow disk: the peer is READY without its size.
        ipfs.Silent["repo/stat"] = 0;
        await using var peer = await ClusterBuilder.DefaultPeers().StartPeerAsync($"/ip4/127.0.0.1/tcp/{ipfs.Daemon.Port}");
        ipfs.PinTakes = TimeSpan.FromMilliseconds(20);
        var poster = new PinPoster(peer, family: 90, connections: 16, limit: Pins - 100);
        await poster.RunAsync(CancellationToken.None);
        // These still wait at the stop, however slowly they are posted.
        ipfs.PinTakes = Patience;
        var last = new PinPoster(peer, family: 89, connections: 16, limit: 100);
        await last.RunAsync(CancellationToken.None);
        Assert.Equal(Pins, poster.Acknowledged.Count + last.Acknowledged.Count);
        ipfs.ShutDown();
        await ipfs.StopAsync();

        await Eventually.HoldsAsync(async () => await CountAsync(peer, "cluster_error") > 0);
        var began = Stopwatch.StartNew();
        var listed = await ListAsync(peer, "");
        Assert.Equal(Pins, listed.Count);
        Assert.InRange(began.Elapsed, TimeSpan.Zero, Patience / 4);
        Assert.Contains(listed, status => Entry(status)["error"]!.GetValue<string>().Contains("(the IPFS daemon is away since 20", StringComparison.Ordinal));

        ipfs.PinTakes = TimeSpan.Zero;
        ipfs.Start();
        await UntilPinnedAsync(peer, ipfs);

        await ipfs.StopAsync();
        ipfs.Replace();
        ipfs.Start();
        await UntilPinnedAsync(peer, ipfs);
    }

    /// <summary>Waits until the IPFS daemon has all pins and the peer says so.</summary>
    private static async Task UntilPinnedAsync(PeerProcess peer, ScriptedIpfsDaemon ipfs)
    {
        await Eventually.HoldsAsync(() => Task.FromResult(ipfs.Pins.Count == Pins));
        await Eventually.HoldsAsync(async () => await CountAsync(peer, "pinned") == Pins);
        Assert.Equal(0, await CountAsync(peer, "error"));
        Assert.Equal(0, await CountAsync(peer, "unexpectedly_unpinned"));
    }

    private static async Task<int> CountAsync(PeerProcess peer, string filter) => (await ListAsync(peer, $"?filter={filter}")).Count;

    private static async Task<List<JsonNode>> ListAsync(PeerProcess peer, string query)
    {
        using var answer = await peer.Http.GetAsync(new Uri("pins" + query, UriKind.Relative));
        Assert.True(answer.StatusCode is HttpStatusCode.OK or HttpStatusCode.NoContent, $"{answer.StatusCode}\n{peer.Log}");
        var text = await answer.Content.ReadAsStringAsync();
        return [.. text.Split('\n', StringSplitOptions.RemoveEmptyEntries).Select(line => JsonNode.Parse(line)!)];
    }

    private static JsonNode Entry(JsonNode status) => status["peer_map"]!.AsObject().Single().Value!;
}
