using System.Text.Json.Nodes;
using Cluster.EndToEnd.Tests.Clusters;

namespace Cluster.EndToEnd.Tests.Histories;

/// <summary>Peers in Raft mode whose processes are killed and paused, and whose connections are cut.</summary>
internal sealed class HistoryCluster : IAsyncDisposable
{
    private static readonly TimeSpan _readyLimit = TimeSpan.FromMinutes(2);

    private readonly List<ConsensusProcess> _peers = [];
    private readonly FaultProxy _network = new();

    public IReadOnlyList<ConsensusProcess> Peers => _peers;

    public static async Task<HistoryCluster> StartAsync(int size)
    {
        var cluster = new HistoryCluster();
        try
        {
            cluster._peers.AddRange(await Task.WhenAll(Enumerable.Range(0, size).Select(_ => ConsensusProcess.InitialiseAsync())));
            var doors = cluster._peers.ToDictionary(peer => peer, peer => cluster._network.AddDoor(peer));
            foreach (var peer in cluster._peers)
                await peer.ConfigureAsync(json => Configure(json, peer, doors));
            foreach (var peer in cluster._peers)
                peer.Start();
            await cluster.WaitUntilReadyAsync();
            return cluster;
        }
        catch
        {
            await cluster.DisposeAsync();
            throw;
        }
    }

    public Task WaitUntilReadyAsync() => Task.WhenAll(_peers.Select(peer => peer.ReadyAsync(_readyLimit)));

    /// <summary>Cuts a peer off from the others, or lets everything pass again.</summary>
    public void Separate(LinkState passage, params ConsensusProcess[] group) => _network.Separate(passage, [.. group]);

    public string Logs() => string.Concat(_peers.Select(peer => $"--- {peer.Id}\n{(peer.Log is { Length: > 8000 } log ? log[^8000..] : peer.Log)}\n"));

    public async ValueTask DisposeAsync()
    {
        _network.Heal();
        foreach (var peer in _peers)
            await peer.DisposeAsync();
        await _network.DisposeAsync();
    }

    private static void Configure(JsonObject json, ConsensusProcess peer, Dictionary<ConsensusProcess, string> doors)
    {
        var cluster = json["cluster"]!;
        cluster["secret"] = new string('7', 64);
        cluster["mdns_interval"] = "0s";
        cluster["listen_multiaddress"] = new JsonArray($"/ip4/127.0.0.1/tcp/{peer.SwarmPort}");
        cluster["announce_multiaddress"] = new JsonArray(doors[peer]);
        cluster["peer_addresses"] = new JsonArray([.. doors.Where(door => door.Key != peer).Select(door => (JsonNode)$"{door.Value}/p2p/{door.Key.Id}")]);
        var raft = json["consensus"]!["raft"]!;
        raft["init_peerset"] = new JsonArray([.. doors.Keys.Select(member => (JsonNode)member.Id)]);
        raft["network_timeout"] = "2s";
        raft["wait_for_leader_timeout"] = "1m"; // of the start; a client gives up earlier
    }
}
