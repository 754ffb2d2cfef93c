using System.Collections;
using System.Text.Json.Nodes;
using Cluster.Testing.LocalIpfs;

namespace Cluster.EndToEnd.Tests.Clusters;

/// <summary>Peers in Raft mode that share one IPFS daemon.</summary>
internal sealed class RaftPeers : IReadOnlyList<PeerProcess>, IAsyncDisposable
{
    private static readonly TimeSpan limit = TimeSpan.FromMinutes(3);

    private readonly List<PeerProcess> _peers = [];
    private readonly IpfsDaemon _ipfs;

    private RaftPeers(IpfsDaemon ipfs) => _ipfs = ipfs;

    public int Count => _peers.Count;

    public PeerProcess this[int index] => _peers[index];

    /// <summary>Initialises the folders of peers that know only the secret.</summary>
    public static async Task<RaftPeers> InitialiseAsync(int count, IpfsDaemonOptions? ipfs = null)
    {
        var peers = new RaftPeers(await IpfsDaemon.StartAsync(ipfs));
        for (var i = 0; i < count; i++)
            peers._peers.Add(await PeerProcess.InitialiseAsync(peers._ipfs.ApiMultiaddress, Configure));
        return peers;
    }

    /// <summary>Starts peers that are all in each other's <c>init_peerset</c>.</summary>
    public static async Task<RaftPeers> StartAsync(int count, Action<JsonObject>? configure = null, IpfsDaemonOptions? ipfs = null)
    {
        var peers = await InitialiseAsync(count, ipfs);
        foreach (var peer in peers)
        {
            await peer.ConfigureAsync(json =>
            {
                json["cluster"]!["peer_addresses"] = new JsonArray([.. peers.Where(other => other != peer).Select(other => (JsonNode)Address(other))]);
                json["consensus"]!["raft"]!["init_peerset"] = new JsonArray([.. peers.Select(static member => (JsonNode)member.Id)]);
                configure?.Invoke(json);
            });
        }

        await peers.StartAsync([.. peers]);
        return peers;
    }

    /// <summary>Starts stopped peers.</summary>
    public Task StartAsync(params IEnumerable<PeerProcess> peers) => Task.WhenAll(peers.Select(static peer => peer.StartDaemonAsync()));

    /// <summary>Starts peers that join the cluster of another one.</summary>
    public Task JoinAsync(PeerProcess member, params IEnumerable<PeerProcess> peers) =>
        Task.WhenAll(peers.Select(peer => peer.StartDaemonAsync("--bootstrap", Address(member))));

    /// <summary>Waits until a peer has stopped itself.</summary>
    public Task HasEndedAsync(PeerProcess peer) => Eventually.HoldsAsync(limit, () => Task.FromResult(peer.Runs ? $"{peer.Id} still runs" : null), Logs);

    /// <summary>Waits until the given peers list a number of pins; all of them if none is given.</summary>
    public async Task HavePinsAsync(int count, params PeerProcess[] peers)
    {
        foreach (var peer in peers.Length > 0 ? peers : [.. _peers])
        {
            await ShowsAsync(async () =>
            {
                var pins = (await peer.LinesAsync("allocations")).Length;
                return pins == count ? null : $"{peer.Id} has {pins} of {count} pins";
            });
        }
    }

    /// <summary>Waits until nothing is missing.</summary>
    public Task ShowsAsync(Func<Task<string?>> missing) => Eventually.HoldsAsync(limit, missing, Logs);

    public async Task<PeerProcess> LeaderAsync(PeerProcess asked)
    {
        var id = (await asked.JsonAsync("health/graph"))!["leader"]!.GetValue<string>();
        return _peers.Single(peer => peer.Id == id);
    }

    /// <summary>Runs a command on the data of a stopped peer.</summary>
    public static async Task RunAsync(PeerProcess peer, params string[] command)
    {
        var run = await PublishedPrograms.RunAsync(PublishedPrograms.Service, ["--config", peer.Folder, .. command]);
        Assert.True(run.ExitCode == 0, run.Output);
    }

    public string Logs() => string.Concat(_peers.Select(static peer => $"--- {peer.Id}\n{peer.Log}\n"));

    public IEnumerator<PeerProcess> GetEnumerator() => _peers.GetEnumerator();

    IEnumerator IEnumerable.GetEnumerator() => GetEnumerator();

    public async ValueTask DisposeAsync()
    {
        await Task.WhenAll(_peers.Select(static peer => peer.DisposeAsync().AsTask()));
        await _ipfs.DisposeAsync();
    }

    internal static string Address(PeerProcess peer) => $"/ip4/127.0.0.1/tcp/{peer.SwarmPort}/p2p/{peer.Id}";

    internal static void Configure(JsonObject json)
    {
        var cluster = json["cluster"]!;
        cluster["secret"] = new string('7', 64);
        cluster["disable_repinning"] = false;
        json["replicas"] = new JsonObject { ["release_delay"] = "0s" };
        cluster["monitor_ping_interval"] = "5s"; // a ping is valid for twice as long
        cluster["peer_watch_interval"] = "1s";
        cluster["state_sync_interval"] = "2s";
        json["monitor"]!["pubsubmon"]!["check_interval"] = "1s";
        json["observations"]!["metrics"]!["enable_stats"] = true;
        json["consensus"] = new JsonObject { ["raft"] = new JsonObject { ["wait_for_leader_timeout"] = "1m" } };
    }
}
