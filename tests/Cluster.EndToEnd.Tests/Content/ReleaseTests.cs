using System.Text;
using System.Text.Json.Nodes;
using Cluster.EndToEnd.Tests.Clusters;
using Cluster.Testing.LocalIpfs;

namespace Cluster.EndToEnd.Tests.Content;

/// <summary>Content moves to a peer whose Kubo cannot fetch yet, while the other one collects garbage.</summary>
public sealed class ReleaseTests : IAsyncLifetime
{
    private const string Loopback = "/ip4/127.0.0.0/ipcidr/8";

    private readonly List<(string Way, string Cid, byte[] File)> _files = [];
    private LocalCluster _cluster = null!;

    // The first peer has the most free space.
    private ClusterMember Target => _cluster.Members[0];

    private ClusterMember Source => _cluster.Members[1];

    public async ValueTask InitializeAsync()
    {
        _cluster = await ClusterBuilder.Peers(2).WithoutRepinning().StartAsync();
        await Target.Ipfs.CallAsync($"swarm/filters/add?arg={Loopback}");
        await Target.Ipfs.CallAsync($"swarm/disconnect?arg=/p2p/{Source.Ipfs.Id}");
    }

    public async ValueTask DisposeAsync() => await _cluster.DisposeAsync();

    [KuboFact]
    public async Task A_copy_stays_until_the_allocated_peer_has_a_whole_one()
    {
        await Source.Peer.PinAsync(await AddByHandAsync("added by hand"), On(Target));
        var lowered = await AddByHandAsync("lowered from all peers");
        await Source.Peer.PinAsync(lowered);
        await Source.Peer.PinAsync(lowered, On(Target));
        var file = IpfsContent.CreateFile();
        using var body = new MultipartFormDataContent { { new ByteArrayContent(file), "file", "file" } };
        var added = await PostAsync(new Uri(Source.Peer.Rest, $"add?local=true&{On(Target)}"), body);
        _files.Add(("add --local", added["cid"]!.GetValue<string>(), file));

        var whole = IpfsContent.CreateFile();
        var direct = await Source.Ipfs.AddFileAsync(whole);
        await Target.Ipfs.AddFileAsync(whole, "pin=false");
        await Source.Peer.PinAsync(direct, $"mode=direct&{On(Target)}");

        List<(string Cid, byte[] File)> damaged = [await AddDamagedAsync(1000), await AddDamagedAsync(600_000)];
        await UntilAsync(() => Task.FromResult(damaged.All(copy => Target.Peer.Log.Contains($"{copy.Cid} in the IPFS daemon is damaged"))));

        await AssertKeptAsync();
        await AssertMovedAsync();
        Assert.True(await Source.Ipfs.HasFileAsync(direct, whole), "released for a direct pin");
        foreach (var (cid, bytes) in damaged)
        {
            // The retained copy heals the damaged one, and is released only then.
            await UntilAsync(async () => !await Source.Ipfs.HasPinAsync(cid));
            Assert.True(await Target.Ipfs.HasFileAsync(cid, bytes), "released for a damaged copy");
        }
    }

    [KuboFact]
    public async Task A_copy_whose_record_came_in_a_burst_is_a_last_copy_and_is_moved()
    {
        var cid = await AddByHandAsync("burst");
        var burst = Enumerable.Range(0, 600).Select(number => InlineCids.Create(33, number)).ToArray();
        await Parallel.ForEachAsync(burst, async (other, _) => await Source.Peer.PinAsync(other, On(Target)));
        await Source.Peer.PinAsync(cid, On(Target));

        var stop = new Uri(Source.Peer.Rest, $"api/v1/peers:checkStop?peers={Source.Id}");
        Assert.False((bool?)JsonNode.Parse(await Source.Peer.Http.GetStringAsync(stop))!["ok"]);
        await AssertKeptAsync();
        await AssertMovedAsync();
    }

    [KuboFact]
    public async Task The_old_version_stays_until_the_new_one_is_whole()
    {
        // Kubo collects no garbage while it searches for the new versions.
        await Source.Peer.StopDaemonAsync();
        await Source.Peer.ConfigureAsync(json => json["ipfs_connector"]!["ipfshttp"]!["pin_timeout"] = "1s");
        await Source.Peer.StartDaemonAsync();
        await _cluster.WaitUntilCompleteAsync();

        var rest = await CreateVersionsAsync("pin update");
        await Source.Peer.PinAsync(rest.Old, On(Source));
        await Source.Peer.PinAsync(rest.New, $"pin-update={rest.Old}");
        await Source.Peer.UnpinAsync(rest.Old);
        var proxy = await CreateVersionsAsync("pin/update");
        await Source.Peer.PinAsync(proxy.Old, On(Source));
        var update = new Uri(Source.Peer.Proxy, $"api/v0/pin/update?arg={proxy.Old}&arg={proxy.New}&timeout=1s");
        using var unfinished = await Source.Peer.Http.PostAsync(update, null);
        Assert.Contains("stays in the pinset", await unfinished.Content.ReadAsStringAsync(), StringComparison.Ordinal);
        await Source.Peer.UnpinAsync(proxy.Old);
        var service = await CreateVersionsAsync("replace");
        var request = await PostAsync(new Uri(Source.Peer.PinningService, "pins"), JsonContent.Create(new { cid = service.Old }));
        await PostAsync(new Uri(Source.Peer.PinningService, $"pins/{request["requestid"]}"), JsonContent.Create(new { cid = service.New }));

        await AssertKeptAsync();
        foreach (var (_, shared, _) in _files)
            await LinkAsync(Target.Ipfs, pin: false, shared, shared);
        await LetFetchAsync();
        foreach (var (old, latest) in new[] { rest, proxy, service })
            await UntilAsync(async () => await Source.Ipfs.HasPinAsync(latest) && !await Source.Ipfs.HasPinAsync(old));
    }

    [KuboFact, Trait("Category", "Long")]
    public async Task A_peer_that_returns_after_its_failover_keeps_the_only_copy()
    {
        await Target.Peer.StopDaemonAsync();
        await Target.Peer.ConfigureAsync(json => json["cluster"]!["disable_repinning"] = false);
        await Target.Peer.StartDaemonAsync();
        await _cluster.WaitUntilCompleteAsync();
        var cid = await AddByHandAsync("failover");
        await Source.Peer.PinAsync(cid, On(Source));
        await _cluster.SamePinsetAsync(TimeSpan.FromMinutes(1));
        await Source.Peer.KillDaemonAsync();
        await UntilAsync(async () => (await Target.Peer.AllocationsAsync(cid)).Contains(Target.Id));
        await Source.Peer.StartDaemonAsync();
        await _cluster.WaitUntilCompleteAsync();
        await _cluster.SamePinsetAsync(TimeSpan.FromMinutes(1));
        await AssertKeptAsync();

        // One of two peers is no majority, so its allocation was only temporary.
        await UntilAsync(async () => (await Target.Peer.AllocationsAsync(cid)).SequenceEqual([Source.Id]));
    }

    [KuboFact, Trait("Category", "Long")]
    public async Task An_import_with_other_allocations_keeps_the_only_copy()
    {
        await Source.Peer.PinAsync(await AddByHandAsync("import"), On(Source));
        await Task.WhenAll(Source.Peer.StopDaemonAsync(), Target.Peer.StopDaemonAsync());
        var export = Path.Combine(Source.Peer.Folder, "export.json");
        await Source.Peer.RunOfflineAsync("state", "export", "-f", export);
        await Target.Peer.RunOfflineAsync("state", "cleanup", "-f");
        await Source.Peer.RunOfflineAsync("state", "import", "-f", "--allocations", Target.Id, export);
        await Task.WhenAll(Source.Peer.StartDaemonAsync(), Target.Peer.StartDaemonAsync());
        await _cluster.WaitUntilCompleteAsync();
        await AssertKeptAsync();
        await AssertMovedAsync();
    }

    private static string On(ClusterMember member) => $"replication=1&user-allocations={member.Id}";

    private static async Task<string> LinkAsync(IpfsDaemon daemon, bool pin, params string[] cids)
    {
        var node = $"[{string.Join(',', cids.Select(cid => $$"""{"/":"{{cid}}"}"""))}]";
        var response = await daemon.CallAsync($"dag/put?pin={pin}", Encoding.UTF8.GetBytes(node));
        return JsonNode.Parse(response)!["Cid"]!["/"]!.GetValue<string>();
    }

    /// <summary>Creates an old version on the source, and a new one that shares a file with it and whose root no peer has.</summary>
    private async Task<(string Old, string New)> CreateVersionsAsync(string way)
    {
        var shared = await AddByHandAsync(way, "pin=false");
        var latest = await LinkAsync(Target.Ipfs, pin: false, shared, shared);
        await Target.Ipfs.CallAsync($"block/rm?arg={latest}");
        return (await LinkAsync(Source.Ipfs, pin: true, shared), latest);
    }

    private async Task<string> AddByHandAsync(string way, string query = "")
    {
        var file = IpfsContent.CreateFile();
        var cid = await Source.Ipfs.AddFileAsync(file, query);
        _files.Add((way, cid, file));
        return cid;
    }

    /// <summary>Allocates a file to the target, whose Kubo has the pin with a changed first block.</summary>
    private async Task<(string Cid, byte[] File)> AddDamagedAsync(int length)
    {
        var file = IpfsContent.CreateFile(length);
        var cid = await Source.Ipfs.AddFileAsync(file, "raw-leaves=true");
        await Target.Ipfs.AddFileAsync(file, "raw-leaves=true");
        var block = await Target.Ipfs.AddFileAsync(file[..Math.Min(length, 262_144)], "raw-leaves=true&only-hash=true");
        await File.WriteAllTextAsync(Target.Ipfs.GetBlockFile(block), "changed");
        await Source.Peer.PinAsync(cid, On(Target));
        return (cid, file);
    }

    private async Task AssertKeptAsync()
    {
        // A file that both have is released: so the source has handled all changes before it, and requested their confirmations.
        var marker = IpfsContent.CreateFile(100);
        var released = await Source.Ipfs.AddFileAsync(marker);
        await Target.Ipfs.AddFileAsync(marker);
        await Source.Peer.PinAsync(released, On(Target));
        await UntilAsync(async () => !await Source.Ipfs.HasPinAsync(released));
        await Source.Ipfs.CallAsync("repo/gc");
        foreach (var (way, cid, file) in _files)
            Assert.True(await Source.Ipfs.HasFileAsync(cid, file), $"lost: {way}");
    }

    private async Task AssertMovedAsync()
    {
        await LetFetchAsync();
        foreach (var (way, cid, file) in _files)
        {
            await UntilAsync(async () => !await Source.Ipfs.HasPinAsync(cid));
            Assert.True(await Target.Ipfs.HasFileAsync(cid, file), $"not moved: {way}");
            Assert.Equal(0, await new[] { Source.Ipfs }.CountCopiesAsync(cid, file));
        }
    }

    private async Task LetFetchAsync()
    {
        await Target.Ipfs.CallAsync($"swarm/filters/rm?arg={Loopback}");
        await _cluster.ConnectDaemonsAsync();
    }

    private async Task<JsonNode> PostAsync(Uri uri, HttpContent? body)
    {
        using var response = await Source.Peer.Http.PostAsync(uri, body);
        var text = await response.Content.ReadAsStringAsync();
        Assert.True(response.IsSuccessStatusCode, text);
        return JsonNode.Parse(text)!;
    }

    private Task UntilAsync(Func<Task<bool>> condition) =>
        Eventually.HoldsAsync(TimeSpan.FromMinutes(2), async () => await condition() ? null : "the condition", _cluster.Logs);
}
