using Cluster.EndToEnd.Tests.Clusters;
using Cluster.Testing.LocalIpfs;

namespace Cluster.EndToEnd.Tests.Content;

public sealed class RaftFounderTests
{
    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(3);

    [KuboFact]
    public Task A_blank_founder_keeps_the_content_of_both_pinsets_when_it_joins_again() => RunAsync(repinning: false);

    [KuboFact, Trait("Category", "Long")]
    public Task A_blank_founder_that_was_replaced_hands_its_only_copy_over() => RunAsync(repinning: true);

    private static async Task RunAsync(bool repinning)
    {
        // With repinning, the length of the founder's absence decides where the copy belongs.
        await using var cluster = await RaftSteps.Describe(3).WithSharedIpfs(number => Math.Min(number, 2))
            .With(json => json["cluster"]!["disable_repinning"] = !repinning).CreateAsync();
        var (founder, second, third) = (cluster.Peers[0], cluster.Peers[1], cluster.Peers[2]);
        var (ipfs, otherIpfs) = (cluster.Ipfs, cluster.Members[1].Ipfs);
        await founder.StartDaemonAsync();
        var before = await PinAsync(founder, ipfs);
        await second.JoinAsync(founder);
        await third.JoinAsync(founder);
        await WaitAsync(second, "three members", async () => (await second.LinesAsync("peers")).Length == 3);

        await founder.StopDaemonAsync();
        Directory.Delete(Path.Combine(founder.Folder, "raft"), recursive: true);
        await founder.RunOfflineAsync("stores", "replace", founder.Folder);
        await founder.StartDaemonAsync();
        var apart = await PinAsync(founder, ipfs);
        await WaitAsync(founder, "the error", () => Task.FromResult(founder.Log.Contains("is in another Raft cluster")));
        Assert.Equal([apart.Cid], await ListAsync(founder));
        Assert.Equal([before.Cid], await ListAsync(second));

        await founder.StopDaemonAsync();
        if (repinning)
            await WaitAsync(second, "the failover", async () => (await second.AllocationsAsync(before.Cid)).Any(id => id != founder.Id));
        await founder.JoinAsync(second);
        Assert.Equal([before.Cid], await ListAsync(founder));

        // The tracker has handled the new pinset when it carries out a later pin and unpin.
        var later = await PinAsync(founder, ipfs);
        (await founder.Http.DeleteAsync(new Uri(founder.Rest, $"pins/{later.Cid}"))).EnsureSuccessStatusCode();
        await WaitAsync(founder, "the unpin", async () => !await ipfs.HasPinAsync(later.Cid));
        if (repinning)
            await WaitAsync(founder, "the release", async () => !await ipfs.HasPinAsync(before.Cid));
        Assert.Equal(1, await new[] { repinning ? otherIpfs : ipfs }.CountCopiesAsync(before.Cid, before.File));
        Assert.Equal(1, await new[] { ipfs }.CountCopiesAsync(apart.Cid, apart.File));
    }

    private static async Task<(string Cid, byte[] File)> PinAsync(PeerProcess peer, IpfsDaemon ipfs)
    {
        var file = IpfsContent.CreateFile();
        var cid = await ipfs.AddFileAsync(file, "pin=false");
        await WaitAsync(peer, "an allocation to the peer", async () =>
        {
            // Pins are rejected, or go elsewhere, until the allocator has the metrics of a peer that just started.
            var uri = new Uri(peer.Rest, $"pins/{cid}?replication-min=1&replication-max=1&user-allocations={peer.Id}");
            using var response = await peer.Http.PostAsync(uri, null);
            if (!response.IsSuccessStatusCode)
                return false;
            if ((await peer.AllocationsAsync(cid)).Contains(peer.Id))
                return true;
            (await peer.Http.DeleteAsync(uri)).EnsureSuccessStatusCode();
            return false;
        });
        await WaitAsync(peer, "the pin", () => ipfs.HasPinAsync(cid));
        return (cid, file);
    }

    private static async Task<IEnumerable<string>> ListAsync(PeerProcess peer) =>
        (await peer.LinesAsync("allocations")).Select(static pin => pin["cid"]!.GetValue<string>());

    private static Task WaitAsync(PeerProcess peer, string what, Func<Task<bool>> condition) =>
        Eventually.HoldsAsync(Timeout, async () => await condition() ? null : what, () => peer.Log);
}
