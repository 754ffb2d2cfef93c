using System.Text.Json.Nodes;
using Cluster.EndToEnd.Tests.Clusters;
using Cluster.EndToEnd.Tests.Content;
using Cluster.Testing.LocalIpfs;

namespace Cluster.EndToEnd.Tests.Recovery;

/// <summary>Two peers write while they are apart, and delete the history of it before they meet again.</summary>
[Trait("Category", "EndToEnd")]
public sealed class DeletedHistoryTests
{
    private readonly List<IpfsDaemon> _daemons = [];
    private readonly List<PeerProcess> _peers = [];
    private readonly Dictionary<string, byte[]> _files = [];

    [KuboFact]
    public async Task The_IPFS_daemons_hold_what_was_pinned_and_drop_what_was_unpinned()
    {
        await using var cluster = await ClusterBuilder.DefaultPeers(2).With(Configure).CreateAsync();
        _peers.AddRange(cluster.Peers);
        _daemons.AddRange(cluster.Members.Select(member => member.Ipfs));
        _peers.ForEach(static peer => peer.Variables["IPFS_CLUSTER_LOG_LEVEL"] = "info,crdt:debug");
        var (home, away) = (_peers[0], _peers[1]);
        await home.StartDaemonAsync();
        await JoinAsync();
        foreach (var metric in (string[])["freespace", "tag:group"])
            await UntilAsync(metric, async () => (await home.JsonAsync($"monitor/metrics/{metric}"))!.AsArray().Count == 2);
        string[] removed = [await AddAsync(0, copies: 2), await AddAsync(0, copies: 2)];
        await AddAsync(0, copies: 2);
        await UntilAllArePinnedAsync();

        await SetSecretAsync('8');
        await away.StartDaemonAsync();
        for (var i = 0; i < 2; i++)
        {
            _files.Remove(removed[i]);
            await _peers[i].UnpinAsync(removed[i]);
            await AddAsync(i, copies: -1);
            await AddAsync(i, copies: -1);
        }

        await UntilAsync("history is deleted", () => Task.FromResult(_peers.All(HasDeleted)));
        await SetSecretAsync('9');
        await JoinAsync();

        await UntilAllArePinnedAsync();
        foreach (var (cid, daemon) in removed.SelectMany(_ => _daemons, static (cid, daemon) => (cid, daemon)))
            await UntilAsync($"{cid} is unpinned", async () => !await daemon.HasPinAsync(cid));
        await Task.WhenAll(_daemons.Select(daemon => daemon.CallAsync("repo/gc")));
        foreach (var (cid, file) in _files)
            Assert.Equal(2, await _daemons.CountCopiesAsync(cid, file));
        foreach (var peer in _peers)
            Assert.Equal(_files.Keys.Order(), (await peer.LinesAsync("allocations")).Select(pin => (string)pin["cid"]!).Order());
        await UntilAsync("both have merged a state", () => Task.FromResult(_peers.All(peer => peer.Log.Contains("merged a state"))));

        Task JoinAsync() => away.JoinAsync(home);

        async Task SetSecretAsync(char digit)
        {
            await away.KillDaemonAsync();
            await away.ConfigureAsync(json => json["cluster"]!["secret"] = new string(digit, 64));
        }
    }

    /// <summary>Each peer's six writes are a chain, of which only the head stays.</summary>
    private static bool HasDeleted(PeerProcess peer) => peer.Log.Contains("of history below height 6");

    private static void Configure(JsonObject json)
    {
        json["cluster"]!["secret"] = new string('9', 64);
        json["cluster"]!["pubsub"]!["heartbeat_interval"] = "1s";
        json["consensus"]!["crdt"]!["rebroadcast_interval"] = "2s";
        json["consensus"]!["crdt"]!["max_history_bytes"] = 1;
    }

    private async Task<string> AddAsync(int peer, int copies)
    {
        var file = IpfsContent.CreateFile(1000);
        var cid = await _daemons[peer].AddFileAsync(file);
        _files.Add(cid, file);
        await _peers[peer].PinAsync(cid, $"replication-min={copies}&replication-max={copies}");
        return cid;
    }

    private async Task UntilAllArePinnedAsync()
    {
        foreach (var (cid, daemon) in _files.Keys.SelectMany(_ => _daemons, static (cid, daemon) => (cid, daemon)))
            await UntilAsync($"{cid} is pinned", () => daemon.HasPinAsync(cid));
    }

    private Task UntilAsync(string what, Func<Task<bool>> holds) => Eventually.HoldsAsync(
        TimeSpan.FromMinutes(2), async () => await holds() ? null : what, () => string.Join("\n---\n", _peers.Select(peer => peer.Log)));
}
