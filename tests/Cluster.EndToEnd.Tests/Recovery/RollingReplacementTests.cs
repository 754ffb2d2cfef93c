using System.Text.Json.Nodes;
using Cluster.EndToEnd.Tests.Clusters;
using Cluster.EndToEnd.Tests.Content;

namespace Cluster.EndToEnd.Tests.Recovery;

[Trait("Category", "EndToEnd")]
public sealed class RollingReplacementTests
{
    private static readonly string Samples = Path.Combine(RepositoryPaths.Root, "tests", "data", "golden", "files", "folders");

    [KuboFact]
    public async Task An_unpin_reaches_the_Kubo_of_a_v1_1_6_peer_that_is_being_replaced()
    {
        await using var cluster = await ClusterBuilder.DefaultPeers(2).WithSharedIpfs().CreateAsync();
        var (first, second, ipfs) = (cluster.Peers[0], cluster.Peers[1], cluster.Ipfs);
        await Task.WhenAll(cluster.Peers.Select(UnpackOldDataAsync));
        var cids = File.ReadLines(Path.Combine(Samples, "pebble.jsonl")).Select(line => (string)JsonNode.Parse(line)!["cid"]!).ToArray();
        var byHand = await ipfs.AddFileAsync(IpfsContent.CreateFile(1000));
        foreach (var cid in cids)
            await ipfs.CallAsync($"pin/add?arg={cid}");

        // The peers share a Kubo, so only the second one may unpin.
        await first.ConfigureAsync(json => json["ipfs_connector"]!["ipfshttp"]!["unpin_disable"] = true);
        await first.StartDaemonAsync();
        await first.UnpinAsync(cids[0]);
        Assert.True(await ipfs.HasPinAsync(cids[0]));

        await second.JoinAsync(first);
        Assert.Contains("took over 5 pins", second.Log);
        await Eventually.HoldsAsync(
            TimeSpan.FromMinutes(2), async () => await ipfs.HasPinAsync(cids[0]) ? "it is still pinned" : null, () => second.Log);
        foreach (var cid in cids.Skip(1).Append(byHand))
            Assert.True(await ipfs.HasPinAsync(cid));
    }

    private static async Task UnpackOldDataAsync(PeerProcess peer)
    {
        var tar = await PublishedPrograms.RunAsync(
            "tar", ["-xJf", Path.Combine(Samples, "pebble.tar.xz"), "-C", peer.Folder, "--exclude=*.json", "--exclude=peerstore"]);
        Assert.True(tar.ExitCode == 0, tar.Output);
    }
}
