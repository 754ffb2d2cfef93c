using System.Text.Json.Nodes;
using Cluster.EndToEnd.Tests.Clusters;
using Cluster.EndToEnd.Tests.Content;
using Cluster.Testing.LocalIpfs;

namespace Cluster.EndToEnd.Tests.Recovery;

/// <summary>A cluster whose last peer has a Kubo of its own, with the only copy of each file. Its data is there to be damaged.</summary>
internal sealed class RecoveryFixture(string mode) : IAsyncDisposable
{
    private readonly Dictionary<string, byte[]> _kept = [];
    private LocalCluster? _cluster;
    private int _probes;

    public PeerProcess First => _cluster!.Peer;

    public PeerProcess Peer => _cluster!.Members[^1].Peer;

    public IpfsDaemon Ipfs => _cluster!.Members[^1].Ipfs;

    /// <summary>The folder that is backed up and restored as a whole.</summary>
    public string Data => Path.Combine(Peer.Folder, mode == "raft" ? "raft" : "consensus");

    public string Database => mode == "raft" ? Path.Combine(Data, "state") : Data;

    public string Tracker => Path.Combine(Peer.Folder, "tracker");

    private string Allocation => $"replication-min=1&replication-max=1&user-allocations={Peer.Id}";

    /// <summary>Puts a copy of a folder in the place of another one.</summary>
    public static void Copy(string from, string to)
    {
        if (Directory.Exists(to))
            Directory.Delete(to, recursive: true);
        foreach (var file in Directory.GetFiles(from, "*", SearchOption.AllDirectories))
        {
            var copy = new FileInfo(Path.Combine(to, Path.GetRelativePath(from, file)));
            copy.Directory!.Create();
            File.Copy(file, copy.FullName);
        }
    }

    public static void FlipBit(string file)
    {
        var bytes = File.ReadAllBytes(file);
        bytes[bytes.Length / 8] ^= 1;
        File.WriteAllBytes(file, bytes);
    }

    public async Task StartAsync(int peers)
    {
        _cluster = await ClusterBuilder.DefaultPeers(peers).WithMode(mode).WithBootstrap()
            .WithSharedIpfs(number => number == peers ? 2 : 1).With(Configure).StartAsync();
        await PinByHandAsync(IpfsContent.CreateFile(1000));
    }

    public Task JoinAsync() => Peer.JoinAsync(First);

    public async Task<string> PinByHandAsync(byte[] file)
    {
        var cid = await Ipfs.AddFileAsync(file);
        _kept[cid] = file;
        return cid;
    }

    public async Task<string> PinAsync(byte[]? file = null)
    {
        var cid = await PinByHandAsync(file ?? IpfsContent.CreateFile(1000));
        foreach (var metric in (string[])["freespace", "tag:group"])
            await UntilAsync(metric, async () => (await Peer.JsonAsync($"monitor/metrics/{metric}"))!.ToJsonString().Contains(Peer.Id));
        Assert.Equal([Peer.Id], (await Peer.PinAsync(cid, Allocation)).Allocations());
        await UntilAsync($"{cid} is pinned", async () => (await First.StatusAsync(cid)).GetValueOrDefault(Peer.Id) == "pinned");
        return cid;
    }

    public Task UnpinAsync(string cid)
    {
        _kept.Remove(cid);
        return First.UnpinAsync(cid);
    }

    public Task UntilUnpinnedAsync(string cid) => UntilAsync($"{cid} is unpinned", async () => !await Ipfs.HasPinAsync(cid));

    /// <summary>Waits for a number of pins and for all unpins, then reads every file that no user has unpinned.</summary>
    public async Task AssertContentAsync(int pins)
    {
        await UntilAsync($"there are {pins} pins", async () => (await Peer.LinesAsync("allocations")).Length == pins);

        // A wrong unpin would be queued before this one.
        var probe = InlineCids.Create(26, _probes++);
        await Peer.PinAsync(probe);
        await UntilAsync("the probe is pinned", () => Ipfs.HasPinAsync(probe));
        await Peer.UnpinAsync(probe);
        await UntilUnpinnedAsync(probe);
        await Ipfs.CallAsync("repo/gc");
        foreach (var (cid, file) in _kept)
            Assert.True(await Ipfs.HasFileAsync(cid, file), $"{cid} is lost\n{Peer.Log}");
    }

    /// <summary>Starts the peer, which must end by itself and name the ways out.</summary>
    public async Task AssertRefusesAsync()
    {
        var (code, output) = await PublishedPrograms.RunAsync(PublishedPrograms.Service, ["--config", Peer.Folder, "daemon"]);
        Assert.True(code == 65, output);
        Assert.DoesNotContain("READY", output);
        Assert.All(["is damaged", "state cleanup", "--bootstrap", "backup", "--salvage"], words => Assert.Contains(words, output));
    }

    public Task UntilAsync(string what, Func<Task<bool>> holds) =>
        Eventually.HoldsAsync(TimeSpan.FromMinutes(2), async () => await holds() ? null : what, () => Peer.Log);

    public ValueTask DisposeAsync() => _cluster?.DisposeAsync() ?? ValueTask.CompletedTask;

    private static void Configure(JsonObject json)
    {
        json["cluster"]!["pubsub"]!["heartbeat_interval"] = "1s";
        if (json["consensus"]!["raft"] is { } raft)
            (raft["trailing_logs"], raft["snapshot_threshold"]) = (16, 16);
        else
            json["consensus"]!["crdt"]!["rebroadcast_interval"] = "2s";
    }
}
