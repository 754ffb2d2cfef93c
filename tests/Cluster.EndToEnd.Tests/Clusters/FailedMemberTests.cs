using System.Diagnostics;
using System.Net;
using System.Text.Json.Nodes;

namespace Cluster.EndToEnd.Tests.Clusters;

/// <summary>Tests of what users of the other peers notice when one fails: nothing.</summary>
[Collection(ThreePeersCollection.Name)]
[Trait("Category", "Slow")]
public sealed class FailedMemberTests(ThreePeerFixture three)
{
    private static readonly TimeSpan patience = TimeSpan.FromMinutes(3);

    private LocalCluster Cluster => three.Cluster;

    [Fact]
    public async Task A_dead_member_fails_no_call_through_the_others()
    {
        await Cluster.WaitUntilCompleteAsync();
        await three.Third.Peer.KillDaemonAsync();
        try
        {
            // At first the dead one still counts as a member; then its metrics expire, and its pins move.
            var killed = Stopwatch.StartNew();
            for (var (round, dead) = (0, false); round < 8 || !dead; round++)
            {
                foreach (var member in (ClusterMember[])[three.First, three.Second])
                {
                    var root = await AddAsync(member, seed: (100 * member.Number) + round, limit: TimeSpan.FromSeconds(30));
                    foreach (var path in (string[])["peers", "pins", $"pins/{root}", "allocations", "id", "health/graph", "monitor/metrics/ping"])
                        await SucceedAsync(member, HttpMethod.Get, path);
                    foreach (var path in (string[])[$"pins/{root}/recover", "pins/recover", "ipfs/gc"])
                        await SucceedAsync(member, HttpMethod.Post, path);
                    await SucceedAsync(member, HttpMethod.Delete, $"pins/{root}");
                }

                dead = (await three.First.Peer.LinesAsync("peers")).Length == 2;
                Assert.True(dead || killed.Elapsed < patience, "the dead peer is still listed");
            }
        }
        finally
        {
            await three.Third.Peer.StartDaemonAsync();
            await Cluster.WaitUntilCompleteAsync();
        }
    }

    [Fact]
    [Trait("Category", "Long")]
    public async Task A_frozen_IPFS_daemon_holds_up_adds_through_other_peers_for_seconds_and_then_no_more()
    {
        await Cluster.WaitUntilCompleteAsync();
        ProcessTable.Signal(three.Third.Ipfs.ProcessId, ProcessTable.SigStop);
        try
        {
            await AddAsync(three.First, seed: 1, limit: TimeSpan.FromSeconds(30));
            await Eventually.HoldsAsync(
                patience,
                async () => (await three.First.Peer.JsonAsync("monitor/metrics/freespace"))!.AsArray().Count == 2 ? null : "the frozen daemon still counts as answering",
                Cluster.Logs);
            await AddAsync(three.First, seed: 2, limit: TimeSpan.FromSeconds(8));
        }
        finally
        {
            ProcessTable.Signal(three.Third.Ipfs.ProcessId, ProcessTable.SigCont);
            await Cluster.WaitUntilCompleteAsync();
        }
    }

    private static async Task<string> AddAsync(ClusterMember member, int seed, TimeSpan limit)
    {
        var bytes = new byte[300_000];
        new Random(seed).NextBytes(bytes);
        using var form = new MultipartFormDataContent { { new ByteArrayContent(bytes), "file", "file.bin" } };
        var begin = Stopwatch.GetTimestamp();
        using var answer = await member.Peer.Http.PostAsync(new Uri("add?cid-version=1", UriKind.Relative), form);
        var text = await answer.Content.ReadAsStringAsync();
        Assert.True(answer.StatusCode == HttpStatusCode.OK, text);
        Assert.True(Stopwatch.GetElapsedTime(begin) < limit, $"the add took {Stopwatch.GetElapsedTime(begin)}");
        return JsonNode.Parse(text.Split('\n', StringSplitOptions.RemoveEmptyEntries)[^1])!["cid"]!.GetValue<string>();
    }

    private static async Task SucceedAsync(ClusterMember member, HttpMethod method, string path)
    {
        using var request = new HttpRequestMessage(method, new Uri(path, UriKind.Relative));
        using var answer = await member.Peer.Http.SendAsync(request);
        Assert.True(answer.IsSuccessStatusCode, $"{method} {path} of {member}: {answer.StatusCode} {await answer.Content.ReadAsStringAsync()}");
    }
}
