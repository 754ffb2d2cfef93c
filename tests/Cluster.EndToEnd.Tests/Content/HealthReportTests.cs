using System.Text.RegularExpressions;
using Cluster.EndToEnd.Tests.Clusters;

namespace Cluster.EndToEnd.Tests.Content;

/// <summary>The reports of real peers when machines die, are retired or cannot store.</summary>
[Trait("Category", "Long")]
public sealed class HealthReportTests
{
    private const int MetricsPortOffset = 4;

    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(3);

    [KuboTheory]
    [InlineData("crdt")]
    [InlineData("raft")]
    public async Task The_steps_for_retiring_a_machine_end_healthy(string mode)
    {
        await using var cluster = await ClusterBuilder.Peers(3).WithMode(mode).StartAsync();
        var first = cluster.Members[0];
        await PinEverywhereAsync(cluster);
        await UntilAsync(first, "peers drain peer3 --wait", "nothing left to move");
        await UntilAsync(first, "health summary", "^Healthy(?s:.*)3 of 3 online");

        if (mode == "crdt")
            await cluster.Members[2].Peer.StopDaemonAsync();
        await RunAsync(first, mode == "crdt" ? "peers drain peer3 --cancel" : "peers rm peer3");

        foreach (var member in cluster.Members.Take(2))
            await UntilAsync(member, "health summary", "^Healthy(?s:.*)2 of 2 online");
    }

    [KuboFact]
    public async Task The_last_copy_is_reported_until_the_dead_machines_are_dismissed()
    {
        await using var cluster = await ClusterBuilder.Peers(3).With(PeerSettings.EnableStats).StartAsync();
        var first = cluster.Members[0];
        await PinEverywhereAsync(cluster);
        foreach (var member in cluster.Members.Skip(1))
            await member.Peer.StopDaemonAsync();

        await UntilAsync(first, "health summary", "peers drain(?s:.*)Only one copy is left of 1 pin(?s:.*)1 healthy .1 down to one copy");
        await Eventually.HoldsAsync(Timeout, async () =>
        {
            var metrics = await first.Peer.Http.GetStringAsync($"http://127.0.0.1:{first.Peer.RestPort + MetricsPortOffset}/metrics");
            var isCritical = Regex.IsMatch(metrics, "ipfscluster_problems(?=.*critical)(?=.*peer_away).*} 2");
            return isCritical && metrics.Contains("ipfscluster_pins_last_copy 1") ? null : metrics;
        });

        await RunAsync(first, "peers drain peer2 peer3");
        await UntilAsync(first, "health summary", "^(?!(?s:.*)(Critical|one copy))(?s:.*)1 of 1 online");
    }

    [KuboFact]
    public async Task A_Raft_majority_is_protected_and_its_loss_is_named()
    {
        await using var cluster = await ClusterBuilder.Peers(3).WithMode("raft").StartAsync();
        var first = cluster.Members[0];
        await cluster.Members[2].Peer.StopDaemonAsync();
        await UntilAsync(first, "peers ok-to-stop peer2", "would refuse all changes");
        await UntilAsync(first, "peers maintenance peer2 --for 1h", "would refuse all changes");
        Assert.DoesNotContain("refused", await RunAsync(first, "health summary"));

        await cluster.Members[1].Peer.StopDaemonAsync();

        await UntilAsync(first, "health summary", "^Critical: changes are refused(?s:.*)needs 2 of the 3 members and this peer reaches 1");
    }

    [KuboFact]
    public async Task A_peer_whose_writes_fail_says_why_and_the_next_upload_goes_elsewhere()
    {
        await using var cluster = await ClusterBuilder.Peers(2).StartAsync();
        var (first, broken) = (cluster.Members[0], cluster.Members[1]);
        var file = Path.Combine(first.Peer.Folder, "upload");
        await File.WriteAllBytesAsync(file, IpfsContent.CreateFile(1000));
        var add = $"add -Q --rmin 1 --rmax 1 --allocations peer2 {file}";

        // Kubo writes every block into this directory first. Permissions would not stop a test that runs as root.
        var block = broken.Ipfs.GetBlockFile(await broken.Ipfs.AddFileAsync([1]));
        var temporary = Path.Combine(Path.GetDirectoryName(Path.GetDirectoryName(block))!, ".temp");
        Directory.Delete(temporary);
        Assert.Matches("all destinations: peer \"peer2\": .*no such file", (await RunAsync(first, add)).Replace("\\\"", "\""));

        await UntilAsync(first, "health summary", "^Warning(?s:.*)peer2 cannot store anything: .*no such file");
        await UntilAsync(first, add, @"(?m)^Qm\w+$");
        Directory.CreateDirectory(temporary);
        await UntilAsync(first, "health summary", "^Healthy");
    }

    [KuboFact]
    public async Task The_file_system_of_Kubo_is_in_the_list_of_what_holds_space()
    {
        await using var cluster = await ClusterBuilder.Peers(1).StartAsync();
        var only = cluster.Members[0];
        Assert.DoesNotContain("file system", await RunAsync(only, "health spare"));
        var cid = await only.Ipfs.AddFileAsync(IpfsContent.CreateFile(2_000_000), "pin=false");
        await only.Ipfs.CallAsync($"files/cp?arg=/ipfs/{cid}&arg=/photo");

        Assert.Matches(@"2(\.0)? MB .*file system.*ipfs files rm", await RunAsync(only, "health spare"));
    }

    private static async Task PinEverywhereAsync(LocalCluster cluster)
    {
        var first = cluster.Members[0];
        await first.Peer.PinAsync(await first.Ipfs.AddFileAsync(IpfsContent.CreateFile(1000)));
        await UntilAsync(first, "health summary", "^Healthy(?s:.*)1 healthy(?s:.*)3 of 3 online");
    }

    private static Task UntilAsync(ClusterMember member, string command, string pattern) => Eventually.HoldsAsync(
        Timeout, async () => await RunAsync(member, command) is var output && Regex.IsMatch(output, pattern) ? null : output);

    private static async Task<string> RunAsync(ClusterMember member, string command)
    {
        var result = await PublishedPrograms.RunAsync(
            PublishedPrograms.Ctl, ["--host", $"/ip4/127.0.0.1/tcp/{member.Peer.RestPort}", .. command.Split(' ')]);
        return result.Output;
    }
}
