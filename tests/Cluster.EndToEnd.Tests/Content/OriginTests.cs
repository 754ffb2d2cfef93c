using System.Text.Json.Nodes;
using Cluster.EndToEnd.Tests.Clusters;
using Cluster.Testing.LocalIpfs;

namespace Cluster.EndToEnd.Tests.Content;

/// <summary>Pins of content that only their origin has, when that IPFS daemon cannot be reached for a moment.</summary>
[Trait("Category", "EndToEnd")]
public sealed class OriginTests
{
    private const string Loopback = "/ip4/127.0.0.0/ipcidr/8";

    private static readonly IpfsDaemonOptions Kubo = new() { Implementation = IpfsImplementation.Kubo };

    // This is less than pin_timeout, after which the next attempt of the pin would connect anyway.
    private static readonly TimeSpan Soon = TimeSpan.FromMinutes(1);

    [KuboTheory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_pin_goes_on_when_its_origin_can_be_reached_again(bool wasConnected)
    {
        await using var origin = await IpfsDaemon.StartAsync(Kubo);
        await using var ipfs = await IpfsDaemon.StartAsync(Kubo);
        await using var peer = await ClusterBuilder.DefaultPeers().StartPeerAsync(ipfs.ApiMultiaddress);

        // The origin lacks one block at first, so a fetch that has begun waits there.
        var file = IpfsContent.CreateFile();
        var cid = await origin.AddFileAsync(file, "pin=false");
        var leaf = (string)JsonNode.Parse((await origin.CallAsync($"refs?arg={cid}")).Split('\n')[1])!["Ref"]!;
        await origin.CallAsync($"block/rm?arg={leaf}");
        if (!wasConnected)
            await origin.CallAsync($"swarm/filters/add?arg={Loopback}");

        await peer.PinAsync(cid, $"origins={origin.SwarmAddresses[0]}");

        // The other blocks must have arrived, because Kubo can forget those that are in transit when the connection breaks.
        var missing = wasConnected ? leaf : cid;
        await Eventually.HoldsAsync(
            Soon,
            async () => await GetWantsAsync(ipfs) is var wants && wants == missing ? null : $"Kubo wants \"{wants}\"",
            () => peer.Log);
        if (wasConnected)
        {
            await origin.CallAsync($"swarm/filters/add?arg={Loopback}");
            await origin.CallAsync($"swarm/disconnect?arg=/p2p/{ipfs.Id}");
        }

        await origin.AddFileAsync(file);
        await origin.CallAsync($"swarm/filters/rm?arg={Loopback}");

        await Eventually.HoldsAsync(
            Soon,
            async () => (await peer.StatusAsync(cid)).Values.Single() is not "pinned" and var status ? $"the pin is {status}" : null,
            () => peer.Log);
        Assert.True(await ipfs.HasFileAsync(cid, file));
    }

    private static async Task<string> GetWantsAsync(IpfsDaemon ipfs) =>
        string.Join(' ', JsonNode.Parse(await ipfs.CallAsync("bitswap/wantlist"))!["Keys"]?.AsArray().Select(key => key!["/"]) ?? []);
}
