using System.Net;
using System.Text.RegularExpressions;
using Cluster.EndToEnd.Tests.Clusters;

namespace Cluster.EndToEnd.Tests.Content;

/// <summary>The counts of <c>ipfs-cluster-ctl</c> while a holder loses a pin, then its IPFS daemon, then dies.</summary>
[Trait("Category", "Long")]
public sealed class CountedCopiesTests
{
    [KuboFact]
    public async Task Missing_copies_are_counted_and_listed()
    {
        await using var cluster = await ClusterBuilder.Peers(2).WithoutRepinning().StartAsync();
        var (first, second) = (cluster.Members[0], cluster.Members[1]);
        var both = await PinAsync(first, second);
        await ExpectAsync("peers ok-to-stop peer2", 0, "ok to stop");
        var alone = await PinAsync(second);
        await ExpectAsync("health copies", 0, "healthy +2\n");
        await ExpectAsync($"health copies {both}", 0, "HEALTHY . 2 of 2");
        await ExpectAsync("peers ok-to-stop --list peer2", 1, alone);
        await ExpectAsync($"peers ok-to-stop {second.Ipfs.Id}", 2, "is not a peer of this cluster");
        await ExpectAsync("health copies bafkqaaa", 2, "Code: 404");
        foreach (var target in new[] { "api/v1/peers:checkStop?peers=x", "api/v1/copies?stoppingPeers=", "api/v1/pins/x/copies" })
            Assert.Equal(HttpStatusCode.BadRequest, (await first.Peer.Http.GetAsync(new Uri(first.Peer.Rest, target))).StatusCode);

        // No other IPFS daemon has the content, so the pin cannot come back.
        await second.Ipfs.CallAsync($"pin/rm?arg={alone}");
        await second.Ipfs.CallAsync("repo/gc");
        await ExpectAsync("health copies --list", 1, $"{alone} . UNAVAILABLE");
        await second.Ipfs.KillAsync();
        await ExpectAsync("health copies", 1, "(?s)degraded +1\n.*peer2 +: 2 absent . IPFS_DOWN");
        await second.Peer.KillDaemonAsync();
        await ExpectAsync("health copies", 1, "peer2 +: . absent . UNREACHABLE");
        await ExpectAsync("status --filter error", 0, "peer2 +: CLUSTER_ERROR");
        await ExpectAsync("peers ok-to-stop --list peer1", 1, both);

        async Task<string> PinAsync(params ClusterMember[] holders)
        {
            var cid = await holders[0].Ipfs.AddFileAsync(IpfsContent.CreateFile(100), "pin=false");
            var query = $"replication={holders.Length}&user-allocations={string.Join(',', holders.Select(holder => holder.Id))}";
            (await first.Peer.Http.PostAsync(new Uri(first.Peer.Rest, $"pins/{cid}?{query}"), null)).EnsureSuccessStatusCode();
            return cid;
        }

        Task ExpectAsync(string command, int exit, string pattern) => Eventually.HoldsAsync(TimeSpan.FromMinutes(1), async () =>
        {
            var (code, output) = await PublishedPrograms.RunAsync(
                PublishedPrograms.Ctl, ["--host", $"/ip4/127.0.0.1/tcp/{first.Peer.RestPort}", .. command.Split(' ')]);
            return code == exit && Regex.IsMatch(output, pattern) ? null : $"{command} exits with {code}: {output}";
        }, cluster.Logs);
    }
}
