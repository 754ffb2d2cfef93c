using System.Text.Json.Nodes;
using Cluster.EndToEnd.Tests.Clusters;
using Cluster.EndToEnd.Tests.Users;

namespace Cluster.EndToEnd.Tests.Upgrades;

/// <summary>The first start on a folder without claims is killed again and again, each time after more of its writes.</summary>
[Trait("Category", "Long")]
public sealed class KilledMigrationTests(ITestOutputHelper output)
{
    private const string ReleaseBeforeClaims = "72ee567";
    private const int Contents = 5000;
    private const int Released = 100;
    private const long FirstKillBytes = 64 << 10;

    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(3);

    [KuboFact]
    public async Task Every_claim_survives_kills_during_the_migration()
    {
        var released = await ReleasedProgramsFixture.BuildServiceAsync(ReleaseBeforeClaims);
        await using var cluster = await ClusterBuilder.DefaultPeers().WithRelease(released).CreateAsync();
        var peer = cluster.Peer;
        await peer.StartDaemonAsync();
        var root = await peer.AddUserAsync("", "--role admin --rate 1000000 root");
        var alice = await peer.AddUserAsync(root, "--rate 1000000 alice");
        string[] cids = [.. Enumerable.Range(0, Contents).Select(number => InlineCids.Create(41, number))];
        await WriteAsync(peer, alice, HttpMethod.Post, cids);
        await WriteAsync(peer, root, HttpMethod.Post, cids.Select(cid => $"{cid}?replication-min=1&replication-max=1"));
        Assert.Equal(0, await peer.StopDaemonAsync());

        var bytes = FirstKillBytes;
        for (; await TryKillWhileStartingAsync(peer, bytes); bytes += bytes / 2)
            output.WriteLine($"killed after {bytes} bytes");
        Assert.True(bytes > FirstKillBytes, "the peer was ready before it had written anything to migrate");
        peer.Program = PublishedPrograms.Service;
        await peer.StartDaemonAsync();

        // Alice has asked for a copy on every peer. The administrator's lower factor shows where she gives that up.
        Assert.Equal(cids.ToDictionary(cid => cid, _ => -1), await ListAsync(peer, alice));
        Assert.Equal(cids.ToDictionary(cid => cid, _ => -1), await ListAsync(peer, root));
        await WriteAsync(peer, alice, HttpMethod.Delete, cids[..Released]);
        await Eventually.HoldsAsync(Limit, async () =>
        {
            var pins = await ListAsync(peer, root);
            var wrong = cids.Index().Count(each => pins.GetValueOrDefault(each.Item) != (each.Index < Released ? 1 : -1));
            return wrong == 0 ? null : $"{wrong} pins are missing or have a wrong factor";
        });
        Assert.Contains($"{Contents - Released}", await peer.RunAsAsync(root, "--enc json users ls"), StringComparison.Ordinal);
    }

    /// <summary>Starts the peer, and kills it when its database has logged so many bytes. Returns false if it was ready first.</summary>
    private static async Task<bool> TryKillWhileStartingAsync(PeerProcess peer, long bytes)
    {
        var database = new DirectoryInfo(Path.Combine(peer.Folder, "consensus"));
        var older = database.GetFiles("*.log").Select(log => log.Name).ToHashSet();
        var written = new Dictionary<string, long>();
        var ready = new TaskCompletionSource();
        using var daemon = PublishedPrograms.Start(PublishedPrograms.Service, ["--config", peer.Folder, "daemon"], Take, Take);
        try
        {
            using var deadline = new CancellationTokenSource(Limit);
            while (written.Values.Sum() < bytes && !ready.Task.IsCompleted)
            {
                Assert.False(daemon.HasExited, "the peer has not started on the folder that a kill has left");
                foreach (var log in database.GetFiles("*.log").Where(log => !older.Contains(log.Name) && log.Exists))
                    written[log.Name] = log.Length;
                await Task.Delay(1, deadline.Token);
            }

            return !ready.Task.IsCompleted;
        }
        finally
        {
            int[] processes = [.. ProcessTable.ChildrenOf(daemon.Id).Select(child => child.Pid), daemon.Id];
            daemon.Kill(entireProcessTree: true);
            await daemon.WaitForExitAsync();
            await ProcessTable.WaitForEndAsync(processes, Limit);
        }

        void Take(string line)
        {
            if (line.Contains("IPFS Cluster is READY", StringComparison.Ordinal))
                ready.TrySetResult();
        }
    }

    private static Task WriteAsync(PeerProcess peer, string key, HttpMethod method, IEnumerable<string> pins) =>
        Parallel.ForEachAsync(pins, new ParallelOptions { MaxDegreeOfParallelism = 32 }, async (pin, _) =>
            await SendAsync(peer, key, method, $"pins/{pin}"));

    /// <summary>Returns the minimum factor of each pin that a caller is shown.</summary>
    private static async Task<Dictionary<string, int>> ListAsync(PeerProcess peer, string key) =>
        (await SendAsync(peer, key, HttpMethod.Get, "allocations")).Split('\n', StringSplitOptions.RemoveEmptyEntries)
            .Select(line => JsonNode.Parse(line)!).ToDictionary(pin => (string)pin["cid"]!, pin => (int)pin["replication_factor_min"]!);

    private static async Task<string> SendAsync(PeerProcess peer, string key, HttpMethod method, string path)
    {
        using var request = new HttpRequestMessage(method, new Uri(peer.Rest, path)) { Headers = { Authorization = new("Bearer", key) } };
        using var response = await peer.Http.SendAsync(request);
        var text = await response.Content.ReadAsStringAsync();
        Assert.True(response.IsSuccessStatusCode, $"{method} {path}: {text}");
        return text;
    }
}
