using Cluster.EndToEnd.Tests.Clusters;
using Cluster.EndToEnd.Tests.Deltas;
using Ipld;

namespace Cluster.EndToEnd.Tests.Content;

/// <summary>Uploads whose holders must pin after the commit, while their queues hold more pins than an upload can wait for.</summary>
[Trait("Category", "Slow")]
public sealed class UploadBehindBacklogTests
{
    // Two of these pins start every five seconds, so the queue lasts about four minutes.
    private const int Backlog = 90;

    [KuboTheory]
    [InlineData("substitute")]
    [InlineData("delta")]
    public async Task An_upload_does_not_wait_for_the_queued_pins_of_its_holders(string kind)
    {
        await using var cluster = await ClusterBuilder.Peers(3).WithoutRepinning()
            .With(json => json["pin_tracker"]!["stateless"]!["concurrent_pins"] = 2).StartAsync();
        var (peer, third) = (cluster.Members[0].Peer, cluster.Members[2]);
        var file = IpfsContent.CreateFile();
        var earlier = await AddAsync(peer, file, "--wait", "--allocations", $"{peer.Id},{cluster.Members[1].Id}");
        var last = await FillQueuesAsync(peer);

        file = [.. file, 1];
        if (kind == "substitute")
            await third.Peer.KillDaemonAsync();
        var cid = await AddAsync(peer, file, kind == "delta" ? ["--base", earlier] : ["--allocations", $"{peer.Id},{third.Id}"]);

        Assert.Equal(2, (await peer.StatusAsync(last)).Count(status => status.Key != third.Id && status.Value == "pin_queued"));

        // A garbage collection would wait for the running pins, so the copies are read without one.
        foreach (var holder in cluster.Members.Take(2))
            Assert.True(await holder.Ipfs.HasPinAsync(cid) && await holder.Ipfs.HasFileAsync(cid, file), $"{holder} lacks its copy");
    }

    /// <summary>Pins content that no peer has, and returns the last CID when all peers have queued it.</summary>
    private static async Task<string> FillQueuesAsync(PeerProcess peer)
    {
        string[] cids = [.. Enumerable.Range(0, Backlog).Select(_ => $"{CidPrefix.V1.Sum(Multicodec.Raw, IpfsContent.CreateFile(32))}")];
        foreach (var cid in cids)
            await peer.PinAsync(cid, "replication=-1");
        await Eventually.HoldsAsync(
            async () => (await peer.StatusAsync(cids[^1])).Values.All(status => status is "pin_queued" or "pinning"), "all have the pins");
        return cids[^1];
    }

    private static async Task<string> AddAsync(PeerProcess peer, byte[] file, params string[] options)
    {
        var path = Path.Combine(peer.Folder, "upload");
        await File.WriteAllBytesAsync(path, file);
        string[] arguments = ["--host", $"/ip4/127.0.0.1/tcp/{peer.RestPort}", "add", "-Q", "--rmin", "2", "--rmax", "2", .. options, path];
        var (exitCode, output) = await PublishedPrograms.RunAsync(PublishedPrograms.Ctl, arguments);
        Assert.True(exitCode == 0, output);

        // A delta that fails is followed by a full upload, which needs no pin after its commit.
        Assert.DoesNotContain("note", output);
        return BalancedCluster.ReadCid(output);
    }
}
