using System.Diagnostics;
using System.Text.Json.Nodes;
using Cluster.EndToEnd.Tests.Clusters;
using Cluster.EndToEnd.Tests.Content;

namespace Cluster.EndToEnd.Tests.Modest;

/// <summary>
/// Adds, reads, a repair and a drain run at the same time on the standard profile. Nothing is wrong with these machines except that they
/// are slow, so no request may fail, and only the fourth peer, which the test kills, may count as away.
/// </summary>
public sealed class ModestWalkTests(ITestOutputHelper output)
{
    private const int Readers = 6;

    private static readonly TimeSpan MinRound = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan DrainPollInterval = TimeSpan.FromSeconds(1);

    // Only a walk that hangs takes this long.
    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(10);

    [KuboFact, Trait("Category", "Main")]
    public Task Adds_reads_a_repair_and_a_drain_succeed_together_on_modest_machines() => WalkAsync("crdt", MachineLimits.StandardProfile);

    [KuboFact, Trait("Category", "Long")]
    public Task They_succeed_in_Raft_mode() => WalkAsync("raft", MachineLimits.StandardProfile);

    [KuboFact, Trait("Category", "Long")]
    public Task They_succeed_behind_two_megabits() => WalkAsync("crdt", MachineLimits.CreateProfile(2_000_000));

    private static async Task<List<StoredFile>> AddAsync(HttpClient http, string query, int count, int length)
    {
        byte[][] files = [.. Enumerable.Range(0, count).Select(_ => IpfsContent.CreateFile(length))];
        using var body = new MultipartFormDataContent();
        foreach (var (index, file) in files.Index())
            body.Add(new ByteArrayContent(file), "file", $"{index}");
        var target = $"add?stream-channels=false&wrap-with-directory=true&{query}";
        using var response = await http.PostAsync(new Uri(target, UriKind.Relative), body);
        var text = await response.Content.ReadAsStringAsync();
        Assert.True(response.IsSuccessStatusCode, $"{target}: {text}");
        var root = (string)JsonNode.Parse(text)!.AsArray()[^1]!["cid"]!;
        return [.. files.Select((file, index) => new StoredFile($"{root}/{index}", file))];
    }

    private static async Task ReadAsync(HttpClient http, ClusterMember member, StoredFile file)
    {
        using var response = await http.GetAsync(new Uri($"{member.Peer.Gateway}/ipfs/{file.Path}"));
        var bytes = await response.Content.ReadAsByteArrayAsync();
        if (!response.IsSuccessStatusCode)
            Assert.Fail($"reading through {member}: {response.StatusCode} {await response.Content.ReadAsStringAsync()}");
        Assert.True(bytes.AsSpan().SequenceEqual(file.Bytes), $"{member} has sent other bytes");
    }

    private static Task WaitForDrainAsync(ClusterMember through, ClusterMember drained) => Eventually.HoldsAsync(Timeout, async () =>
    {
        await Task.Delay(DrainPollInterval);
        var report = await through.Peer.CallAsync("JobService/GetDrain", new { peer = drained.Id });
        return (bool?)report["settled"] == true && report["blockedPins"]?.ToString() is null or "0" ? null : report.ToJsonString();
    });

    /// <summary>Returns a file that one of the members cannot read from its own disk, or null.</summary>
    private static async Task<string?> FindMissingAsync(IEnumerable<StoredFile> files, params ClusterMember[] members)
    {
        foreach (var (member, file) in members.SelectMany(member => files.Select(file => (member, file))))
        {
            if (!await member.Ipfs.HasFileAsync(file.Path, file.Bytes))
                return $"{member} lacks {file.Path}";
        }

        return null;
    }

    /// <summary>Rounds have a minimum length, because work that has become fast would otherwise use all of the processor.</summary>
    private static async Task RepeatAsync(Func<Task> work, Task until)
    {
        do
            await Task.WhenAll(work(), Task.WhenAny(until, Task.Delay(MinRound)));
        while (!until.IsCompleted);
    }

    private static async Task<JsonArray> ListAbsencesAsync(ClusterMember member) =>
        (await member.Peer.CallAsync("EventService/ListEvents", new { types = (string[])["peer.away"] }))["events"]?.AsArray() ?? [];

    /// <summary>
    /// Waits until a member has a new ping of every peer, and returns the IDs of the absences that it has recorded until then. While all
    /// peers start on one busy machine, their first pings can expire.
    /// </summary>
    private static async Task<string[]> SettleAsync(ClusterMember member)
    {
        var first = await ReadExpiriesAsync();
        await Eventually.HoldsAsync(
            Timeout, async () => await ReadExpiriesAsync() is { Length: 4 } now && !now.Intersect(first).Any() ? null : "pings are old");
        return [.. (await ListAbsencesAsync(member)).Select(static away => (string)away!["id"]!)];

        async Task<long[]> ReadExpiriesAsync() =>
            [.. (await member.Peer.JsonAsync("monitor/metrics/ping"))!.AsArray().Select(static ping => (long)ping!["expire"]!)];
    }

    private static string Allocate(params ClusterMember[] members) =>
        $"replication={members.Length}&user-allocations={string.Join(',', members.Select(static member => member.Id))}";

    private async Task WalkAsync(string mode, MachineLimits[] profile)
    {
        var watch = Stopwatch.StartNew();

        // A ping is valid for 20 seconds, which a peer on a busy test machine keeps, and one behind a starved link does not.
        await using var cluster = await ClusterBuilder.Peers(4).WithMode(mode).WithMachines(profile).WithGateway().WithKuboGateway()
            .With(static json => json["cluster"]!["monitor_ping_interval"] = "10s")
            .StartAsync();
        var beforeWalk = (await Task.WhenAll(cluster.Members.Select(SettleAsync))).SelectMany(static ids => ids).ToHashSet();
        Log("started");
        var small = cluster.Members[0];
        var home = cluster.Members[1];
        var disk = cluster.Members[2];
        var doomed = cluster.Members[3];
        using HttpClient server = small.Peer.NewClient(), atHome = home.Peer.NewClient();
        server.Timeout = atHome.Timeout = Timeout;
        try
        {
            var drained = await AddAsync(atHome, Allocate(home), 2, 1_500_000);
            var repaired = await AddAsync(server, Allocate(small, doomed), 30, 50_000);
            var popular = await AddAsync(server, Allocate(small), 1, 1_500_000);
            await cluster.SamePinsetAsync(Timeout);
            await small.Peer.CallAsync("JobService/StartDrain", new { peer = home.Id });
            await Task.WhenAll(doomed.Peer.KillDaemonAsync(), doomed.Ipfs.KillAsync());
            Log("killed the fourth peer");

            // The readers of the first file fill the uplink of the peer at home until its drain has moved that file away.
            var moves = Task.WhenAll(
                TimeAsync("drained", WaitForDrainAsync(small, home)),
                TimeAsync("repaired", WaitForRepairAsync(repaired[0])));
            await Task.WhenAll(
            [
                moves,
                RepeatAsync(() => AddAndCheckAsync(1, 4_000_000), moves),
                RepeatAsync(() => AddAndCheckAsync(60, 3000), moves),
                .. Enumerable.Range(0, Readers).Select(_ => RepeatAsync(() => ReadAsync(server, small, drained[0]), moves)),
                .. Enumerable.Range(0, Readers).Select(_ => RepeatAsync(() => ReadAsync(server, home, popular[0]), moves)),
            ]);

            Assert.Null(await FindMissingAsync(repaired, small, disk));
            Assert.True(await FindMissingAsync(drained, small) is null || await FindMissingAsync(drained, disk) is null, "no copy is left");
            foreach (var member in (ClusterMember[])[small, home, disk])
            {
                var absences = (await ListAbsencesAsync(member)).Where(away => !beforeWalk.Contains((string)away!["id"]!));
                Assert.All(absences, away => Assert.Equal(doomed.Id, (string?)away!["peer"]));
            }

            Assert.Equal(0, cluster.MemoryKills);
        }
        catch
        {
            output.WriteLine(cluster.Logs());
            throw;
        }

        // The two machines that remain are the only place for two copies, and an acknowledged add must be on both already.
        async Task AddAndCheckAsync(int count, int length)
        {
            var files = await AddAsync(atHome, Allocate(small, disk), count, length);
            Log($"added {count} files of {length} bytes");
            Assert.Null(await FindMissingAsync([files[0], files[^1]], small, disk));
        }

        Task WaitForRepairAsync(StoredFile file) =>
            Eventually.HoldsAsync(Timeout, async () => await disk.Ipfs.HasPinAsync(file.Path.Split('/')[0]) ? null : "not repaired");

        async Task TimeAsync(string what, Task work)
        {
            await work;
            Log(what);
        }

        void Log(string what) => output.WriteLine($"{watch.Elapsed.TotalSeconds:0} s: {what}");
    }

    /// <summary>A file in a pinned directory. Its path begins with the CID of that directory.</summary>
    private sealed record StoredFile(string Path, byte[] Bytes);
}
