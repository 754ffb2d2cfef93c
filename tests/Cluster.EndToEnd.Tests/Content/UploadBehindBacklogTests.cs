using Cluster.EndToEnd.Tests.Clusters;
using Cluster.EndToEnd.Tests.Deltas;
using Cluster.EndToEnd.Tests.Users;
using Ipld;

namespace Cluster.EndToEnd.Tests.Content;

/// <summary>Uploads whose holders must pin after the commit, while their queues hold more pins than an upload can wait for.</summary>
[Trait("Category", "Slow")]
public sealed class UploadBehindBacklogTests
{
    // Two of these pins start every five seconds, so the queue lasts about four minutes.
    private const int Backlog = 90;

    [KuboFact]
    public async Task An_upload_does_not_wait_for_the_queued_pins_of_a_substitute()
    {
        await using var cluster = await StartAsync(peers: 3);
        var (peer, lost, file) = (cluster.Peer, cluster.Members[2], IpfsContent.CreateFile());
        var last = await FillQueuesAsync(peer);
        await lost.Peer.KillDaemonAsync();

        var cid = await AddAsync(peer, cluster.AdminKey, file, $"--allocations {peer.Id},{lost.Id}");

        await AssertStoredBeforeAsync(cluster, last, cid, file);
    }

    [KuboTheory]
    [InlineData("admin")]
    [InlineData("pin")]
    public async Task A_delta_does_not_wait_for_the_queued_pins_of_its_holders(string role)
    {
        await using var cluster = await StartAsync(peers: 2);
        var (peer, file) = (cluster.Peer, IpfsContent.CreateFile());
        var key = await peer.AddUserAsync(cluster.AdminKey, $"--role {role} uploader");
        var earlier = await AddAsync(peer, key, file, "--wait");
        var last = await FillQueuesAsync(peer);

        file = [.. file, 1];
        var cid = await AddAsync(peer, key, file, $"--base {earlier}");

        await AssertStoredBeforeAsync(cluster, last, cid, file);
    }

    private static Task<LocalCluster> StartAsync(int peers) => ClusterBuilder.Peers(peers).WithKeys().WithoutRepinning()
        .With(json => json["pin_tracker"]!["stateless"]!["concurrent_pins"] = 2).StartAsync();

    /// <summary>Checks that the first two peers have the file, while an earlier pin is still in their queues.</summary>
    private static async Task AssertStoredBeforeAsync(LocalCluster cluster, string queued, string cid, byte[] file)
    {
        var statuses = await cluster.Peer.StatusAsync(queued);
        foreach (var holder in cluster.Members.Take(2))
        {
            Assert.Equal("pin_queued", statuses[holder.Id]);

            // A garbage collection would wait for the running pins, so the copies are read without one.
            Assert.True(await holder.Ipfs.HasPinAsync(cid) && await holder.Ipfs.HasFileAsync(cid, file), $"{holder} lacks its copy");
        }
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

    private static async Task<string> AddAsync(PeerProcess peer, string key, byte[] file, string options)
    {
        var path = Path.Combine(peer.Folder, "upload");
        await File.WriteAllBytesAsync(path, file);
        var output = await peer.RunAsAsync(key, $"add -Q --rmin 2 --rmax 2 --expire-in 1h {options} {path}");

        // A delta that fails is followed by a full upload, which needs no pin after its commit.
        Assert.DoesNotContain("note", output);
        return BalancedCluster.ReadCid(output);
    }
}
