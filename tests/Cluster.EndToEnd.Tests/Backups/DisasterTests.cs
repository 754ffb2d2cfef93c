using System.Text;
using System.Text.Json.Nodes;
using Cluster.EndToEnd.Tests.Clusters;
using Cluster.EndToEnd.Tests.Content;
using Cluster.EndToEnd.Tests.Users;

namespace Cluster.EndToEnd.Tests.Backups;

/// <summary>Saves three real peers, destroys them with their IPFS daemons, and restores the backup into two new ones.</summary>
public sealed class DisasterTests : IDisposable
{
    private const string Mistyped = "bafkreigh2akiscaildcqabsyg3dfr6chu3fgpregiymsck7e7aqa4s52zy";
    private const string Denied = "bafkreihdwdcefgh4dqkjv67uzcmw7ojee6xedzdetojuzjevtenxquvyku";

    private readonly BackupFolder _folder = new();

    /// <summary>The bytes of each file, by its path in the cluster.</summary>
    private readonly Dictionary<string, byte[]> _files = [];

    /// <summary>The bytes of the blocks that are no files, by their CIDs.</summary>
    private readonly Dictionary<string, string> _blocks = [];

    private PeerProcess _peer = null!;
    private string _admin = "";
    private string _anna = "";
    private string _report = "";
    private string _sharded = "";
    private string _hers = "";

    public void Dispose() => _folder.Dispose();

    [KuboFact]
    [Trait("Category", "Slow"), Trait("Category", "Main")]
    public Task A_destroyed_cluster_returns_on_other_peers() => WalkAsync(isRaft: false);

    [KuboFact]
    [Trait("Category", "Long")]
    public Task A_destroyed_Raft_cluster_returns_on_other_peers() => WalkAsync(isRaft: true);

    internal static Task<LocalCluster> StartAsync(int peers, bool isRaft) =>
        ClusterBuilder.Peers(peers).WithMode(isRaft ? "raft" : "crdt").WithBootstrap(isRaft).WithoutRepinning().StartAsync();

    private async Task WalkAsync(bool isRaft)
    {
        string[] saved;
        await using (var old = await StartAsync(3, isRaft))
        {
            _peer = old.Members[0].Peer;
            _admin = await _peer.AddUserAsync("", "--role admin root");
            await FillAsync(old);
            await RunAsync("backup create backup");
            var packs = _folder.ListPacks();
            await RunAsync("backup create backup");
            Assert.Equal(packs, _folder.ListPacks());
            saved = await DescribeAsync();
            await UntilAsync(old, async () => (await ReadAsync("api/v1/overview", _admin)).Contains("\"completeTime\""));
        }

        await using var fresh = await StartAsync(2, isRaft);
        (_peer, _admin) = (fresh.Members[0].Peer, "");
        Assert.Contains("keys create", await RunAsync("backup restore backup", exitCode: 2));
        _admin = await _peer.AddUserAsync("", "--role admin root");
        await RunAsync("backup restore --keys backup");

        Assert.Equal(saved, await DescribeAsync());
        await CheckBytesAsync(fresh);
        await UndoMistakesAsync(fresh);
        Assert.Equal(saved, await DescribeAsync());
    }

    /// <summary>Makes every kind of pin and record.</summary>
    private async Task FillAsync(LocalCluster cluster)
    {
        var ipfs = cluster.Members[1].Ipfs;
        _anna = await _peer.AddUserAsync(_admin, "--role pin --max-pins 10 anna");
        _report = await AddAsync(_admin, 600_000, "--rmin 1 --rmax 1 --name report --metadata year=2026 --expire-in 100h");
        _sharded = await AddAsync(_admin, 1_500_000, "--shard --shard-size 600kB --rmin 1 --rmax 1");
        _hers = await AddAsync(_anna, 1000, "--rmin 1 --rmax 1 --name hers");
        await AddAsync(_admin, 10, "--name everywhere");
        await _folder.RunAsync(_peer.RestPort, _anna, $"pin add --rmin 2 --rmax 2 --name shared {_report}");

        var leaf = JsonNode.Parse(await ipfs.CallAsync("block/put?cid-codec=raw", "leaf"u8.ToArray()))!["Key"]!.GetValue<string>();
        var json = $"{{\"to\":{{\"/\":\"{leaf}\"}}}}";
        var node = JsonNode.Parse(await ipfs.CallAsync("block/put?cid-codec=dag-json", Encoding.UTF8.GetBytes(json)))!["Key"]!;
        (_blocks[leaf], _blocks[node.GetValue<string>()]) = ("leaf", json);
        var direct = await ipfs.AddFileAsync(IpfsContent.CreateFile());
        await RunAsync($"pin add --wait --rmin 2 --rmax 2 {node}");
        await RunAsync($"pin add --wait --rmin 1 --rmax 1 --mode direct {direct}");
        await RunAsync($"pin add --rmin 1 --rmax 1 {Mistyped}");

        var page = "<h1>Hello</h1>"u8.ToArray();
        _folder.Write("site/index.html", page);
        await RunAsync("sites add --host docs.example.org docs");
        await RunAsync("sites publish docs site");
        var version = JsonNode.Parse(await ReadAsync("api/v1/sites/docs/versions", _admin))!["versions"]![0]!["cid"];
        _files[$"{version}/index.html"] = page;
        await RunAsync($"deny add --reason ticket {Denied}");
    }

    private async Task CheckBytesAsync(LocalCluster cluster)
    {
        var daemons = cluster.Members.Select(static member => member.Ipfs).ToArray();

        // Only the mistyped CID has no copy.
        await UntilAsync(cluster, async () => JsonNode.Parse(await ReadAsync("api/v1/copies:count", _admin))!["pins"] is { } pins
            && $"{pins["pending"]} {pins["degraded"]} {pins["unavailable"]}" is "1 0 0" or "0 0 1");
        await RunAsync($"pin rm {Mistyped}");
        Assert.Equal(2, await daemons.CountCopiesAsync(_report, _files[_report]));
        Assert.Equal(1, await daemons.CountCopiesAsync(_hers, _files[_hers]));
        foreach (var (path, bytes) in _files)
            Assert.Equal(bytes, await _folder.GetAsync(_peer.RestPort, _admin, path));
        foreach (var (cid, text) in _blocks)
            Assert.Equal(text, await daemons[1].CallAsync($"block/get?arg={cid}&offline=true"));
    }

    /// <summary>Removes pins together with their blocks, and restores them into the running cluster.</summary>
    private async Task UndoMistakesAsync(LocalCluster cluster)
    {
        var daemons = cluster.Members.Select(static member => member.Ipfs).ToArray();
        await RunAsync($"pin rm {_sharded}");
        await _folder.RunAsync(_peer.RestPort, _anna, $"pin rm {_hers}");
        await UntilAsync(cluster, async () => await daemons.CountCopiesAsync(_hers, _files[_hers]) == 0);
        Assert.Contains("--merge", await RunAsync("backup restore backup", exitCode: 1));

        Assert.Contains("Check the name", await RunAsync("backup restore --user anan backup", exitCode: 1));
        await RunAsync("backup restore --user anna backup");
        Assert.Equal(_files[_hers], await _folder.GetAsync(_peer.RestPort, _anna, _hers));
        Assert.DoesNotContain(_sharded, await ReadAsync("allocations?filter=all", _admin));
        await RunAsync($"backup restore backup {_sharded}");
        Assert.Equal(_files[_sharded], await _folder.GetAsync(_peer.RestPort, _admin, _sharded));
        Assert.EndsWith("1 already there.", await RunAsync($"backup restore backup {_hers}"));
        Assert.Contains(_hers, await RunAsync($"events --last 1 ipfs://{_hers}"));
        await RunAsync("backup restore --merge backup");
    }

    /// <summary>Returns all that must be the same after a restore: the pins of each party with their options, and the records.</summary>
    private async Task<string[]> DescribeAsync()
    {
        var lines = new List<string>();
        foreach (var (party, key) in new[] { ("all", _admin), ("anna", _anna) })
        {
            foreach (var line in (await ReadAsync("allocations?filter=all", key)).Split('\n', StringSplitOptions.RemoveEmptyEntries))
            {
                var pin = JsonNode.Parse(line)!.AsObject();
                Assert.True(pin.Remove("allocations") && pin.Remove("timestamp"));
                lines.Add($"{party} {pin.ToJsonString()}");
            }
        }

        var users = JsonNode.Parse(await ReadAsync("api/v1/users", _admin))!["users"]!.AsArray();
        var site = JsonNode.Parse(await ReadAsync("api/v1/sites/docs", _admin))!;
        var version = JsonNode.Parse(await ReadAsync("api/v1/sites/docs/versions", _admin))!["versions"]!.AsArray().Single()!;
        lines.AddRange(users.Select(static user => $"{user!["name"]} {user["role"]} {user["limits"]?.ToJsonString()}"));
        lines.Add($"{site["id"]} {site["hosts"]!.ToJsonString()} {version["number"]} {version["cid"]} {version["state"]}");
        lines.Add(await ReadAsync("api/v1/denials", _admin));
        return [.. lines.Order(StringComparer.Ordinal)];
    }

    private async Task<string> AddAsync(string key, int length, string options)
    {
        var bytes = IpfsContent.CreateFile(length);
        var cid = await _folder.RunAsync(_peer.RestPort, key, $"add -Q {options} {_folder.Write($"file{_files.Count}", bytes)}");
        _files[cid] = bytes;
        return cid;
    }

    private async Task<string> ReadAsync(string path, string key)
    {
        using var request = new HttpRequestMessage(HttpMethod.Get, path) { Headers = { Authorization = new("Bearer", key) } };
        using var response = await _peer.Http.SendAsync(request);
        var text = await response.Content.ReadAsStringAsync();
        Assert.True(response.IsSuccessStatusCode, $"{path}: {text}");
        return text;
    }

    private Task<string> RunAsync(string command, int exitCode = 0) => _folder.RunAsync(_peer.RestPort, _admin, command, exitCode);

    private static Task UntilAsync(LocalCluster cluster, Func<Task<bool>> holds) =>
        Eventually.HoldsAsync(TimeSpan.FromMinutes(2), async () => await holds() ? null : "the condition does not hold", cluster.Logs);
}
