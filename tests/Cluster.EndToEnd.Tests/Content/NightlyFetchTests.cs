using System.Globalization;
using System.Text.Json.Nodes;
using Cluster.EndToEnd.Tests.Clusters;
using Cluster.Testing.LocalIpfs;

namespace Cluster.EndToEnd.Tests.Content;

/// <summary>A peer with its own Kubo is shut down twice before the last block of a large pin can be had.</summary>
[Trait("Category", "Long")]
public sealed class NightlyFetchTests
{
    private const int Blocks = 6000;
    private const int BlockBytes = 64;

    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(3);

    [KuboFact]
    public async Task A_peer_continues_a_large_fetch_without_reading_its_stored_blocks_again()
    {
        using var ports = PortReservation.Take();
        await using var source = await IpfsDaemon.StartAsync(new IpfsDaemonOptions { Implementation = IpfsImplementation.Kubo });
        var file = IpfsContent.CreateFile(Blocks * BlockBytes);
        var cid = await source.AddFileAsync(file, $"pin=false&cid-version=1&chunker=size-{BlockBytes}");
        var last = await source.AddFileAsync(file[^BlockBytes..], "only-hash=true&cid-version=1");
        await source.CallAsync($"block/rm?arg={last}");
        await using var peer = await ClusterBuilder.DefaultPeers().CreatePeerAsync($"/ip4/127.0.0.1/tcp/{ports.First}");
        peer.Variables["CLUSTER_KUBO_BINARY"] = KuboCommand.Executable;
        peer.Variables["CLUSTER_KUBO_GATEWAYMULTIADDRESS"] = $"/ip4/127.0.0.1/tcp/{ports.First + 1}";
        var kubo = new Uri($"http://127.0.0.1:{ports.First}/api/v0/");

        await StartAsync();
        var initialPins = await ListPinsAsync();
        await peer.PinAsync(cid, "");
        await UntilAsync(() => Task.FromResult(File.Exists(Path.Combine(peer.Folder, "long-fetches"))));
        for (var night = 0; night < 2; night++)
        {
            await peer.StopDaemonAsync();
            await StartAsync();
            await UntilAsync(async () => JsonNode.Parse(await CallAsync("bitswap/wantlist"))!["Keys"]?.AsArray() is [{ } wanted]
                && (string?)wanted["/"] == last && await CountBlocksAsync() > Blocks);
        }

        Assert.InRange(await CountReadsAsync(), 1, Blocks / 10);
        Assert.NotEqual("pinned", (await peer.StatusAsync(cid)).Values.Single());
        await source.AddFileAsync(file[^BlockBytes..], "cid-version=1");
        await UntilAsync(async () => (await peer.StatusAsync(cid)).Values.Single() == "pinned");

        Assert.Equal(cid, Assert.Single((await ListPinsAsync()).Except(initialPins)));
        using var read = await peer.Http.PostAsync(new Uri(kubo, $"cat?arg={cid}&offline=true"), null);
        Assert.Equal(file, await read.Content.ReadAsByteArrayAsync());

        Task UntilAsync(Func<Task<bool>> holds) => Eventually.HoldsAsync(Patience, async () => await holds() ? null : "no", () => peer.Log);

        async Task StartAsync()
        {
            await peer.StartDaemonAsync("--init", "--with-ipfs", "--ipfs-network", "local");
            var connect = $"swarm/connect?arg={source.SwarmAddresses[0]}";
            await UntilAsync(async () => await Record.ExceptionAsync(() => CallAsync(connect)) is null);
        }

        async Task<string> CallAsync(string command)
        {
            using var response = await peer.Http.PostAsync(new Uri(kubo, command), null);
            return await response.EnsureSuccessStatusCode().Content.ReadAsStringAsync();
        }

        async Task<string[]> ListPinsAsync() =>
            [.. (JsonNode.Parse(await CallAsync("pin/ls?type=recursive"))!["Keys"]?.AsObject() ?? []).Select(static pin => pin.Key)];

        async Task<int> CountBlocksAsync() => (await CallAsync("refs/local")).Count(static letter => letter == '\n');

        async Task<int> CountReadsAsync()
        {
            var lines = (await peer.Http.GetStringAsync(new Uri(kubo, "/debug/metrics/prometheus"))).Split('\n');
            var line = lines.Single(static line => line.StartsWith("ipfs_fsrepo_datastore_get_total ", StringComparison.Ordinal));
            return int.Parse(line.Split(' ')[1], CultureInfo.InvariantCulture);
        }
    }
}
