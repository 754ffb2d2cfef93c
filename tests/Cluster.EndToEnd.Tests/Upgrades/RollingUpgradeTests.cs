using System.Text.Json.Nodes;
using Cluster.EndToEnd.Tests.Clusters;
using Cluster.EndToEnd.Tests.Content;
using Cluster.Testing.LocalIpfs;

namespace Cluster.EndToEnd.Tests.Upgrades;

/// <summary>Three peers of the last release are replaced one by one, while clients pin, upload and unpin through all of them.</summary>
[Trait("Category", "Long")]
public sealed partial class RollingUpgradeTests(ReleasedProgramsFixture released)
    : IClassFixture<ReleasedProgramsFixture>
{
    private const int Copies = 2;

    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(3);

    private readonly List<IpfsDaemon> _daemons = [];
    private readonly List<PeerProcess> _peers = [];
    private readonly Dictionary<string, byte[]> _files = [];
    private readonly List<string> _unpinned = [];

    [KuboTheory]
    [InlineData("crdt")]
    [InlineData("raft")]
    public async Task A_rolling_upgrade_under_load_keeps_pins_unpins_and_content(string mode)
    {
        await using var cluster = await StartAsync(mode);
        await UseEveryPeerAsync();

        var acknowledged = new HashSet<string>();
        foreach (var peer in _peers)
        {
            acknowledged.UnionWith(await UpgradeUnderLoadAsync(peer));
            await UseEveryPeerAsync();
            var pinset = await WaitForSamePinsetAsync();
            Assert.Empty(acknowledged.Concat(_files.Keys).Except(pinset));
            Assert.Empty(_unpinned.Intersect(pinset));
        }

        await Task.WhenAll(_daemons.Select(daemon => daemon.CallAsync("repo/gc")));
        foreach (var (cid, file) in _files)
        {
            var found = await Task.WhenAll(_daemons.Select(daemon => daemon.HasFileAsync(cid, file)));
            Assert.InRange(found.Count(has => has), Copies, _daemons.Count);
        }

        foreach (var cid in _unpinned)
            await WaitUntilAsync($"{cid} is still pinned in Kubo", async () => await CountPinsAsync(cid) == 0);
    }

    /// <returns>The pins that were acknowledged meanwhile.</returns>
    private async Task<IEnumerable<string>> UpgradeUnderLoadAsync(PeerProcess upgraded)
    {
        var family = _peers.IndexOf(upgraded) * _peers.Count;
        var posters = _peers.ToDictionary(peer => peer, peer => new PinPoster(peer, family++, connections: 1, limit: int.MaxValue));
        var uploaders = _peers.ToDictionary(peer => peer, peer => new UploadingClient(peer));
        using var stop = new CancellationTokenSource();
        var posting = Task.WhenAll(posters.Values.Select(poster => poster.RunAsync(stop.Token)));
        var uploading = Task.WhenAll(uploaders.Values.Select(uploader => uploader.RunAsync(stop.Token)));
        try
        {
            await WaitForProgressAsync();
            Assert.Equal(0, await upgraded.StopDaemonAsync());
            await WaitForProgressAsync();
            upgraded.Program = PublishedPrograms.Service;
            await upgraded.StartDaemonAsync();
            await WaitForProgressAsync();
        }
        finally
        {
            await stop.CancelAsync();
            await Task.WhenAll(posting, uploading);
        }

        foreach (var (cid, file) in uploaders.Values.SelectMany(uploader => uploader.Kept))
            _files.Add(cid, file);
        _unpinned.AddRange(uploaders.Values.SelectMany(uploader => uploader.Unpinned));

        return posters.Values.SelectMany(poster => poster.Acknowledged);

        Task WaitForProgressAsync() => Task.WhenAll(_peers.Where(peer => peer.Runs).Select(peer =>
        {
            var wanted = posters[peer].Acknowledged.Count + 20;
            var unpinned = uploaders[peer].Unpinned.Count;
            return Task.WhenAll(
                WaitUntilAsync($"{peer.Id} accepts no pins", () => Task.FromResult(posters[peer].Acknowledged.Count >= wanted)),
                WaitUntilAsync($"{peer.Id} accepts no uploads", () => Task.FromResult(uploaders[peer].Unpinned.Count > unpinned)));
        }));
    }

    /// <summary>Unpins an earlier file and adds two through each peer, so that both versions send and receive both changes.</summary>
    private async Task UseEveryPeerAsync()
    {
        await WaitForSamePinsetAsync();
        foreach (var (peer, cid) in _peers.Zip(_files.Keys).ToArray())
        {
            await peer.UnpinAsync(cid);
            _files.Remove(cid);
            _unpinned.Add(cid);
        }

        foreach (var peer in _peers.Concat(_peers))
        {
            await WaitUntilAsync(
                $"{peer.Id} lacks metrics",
                async () => (await peer.JsonAsync("monitor/metrics/freespace"))!.AsArray().Count == _peers.Count);
            var file = IpfsContent.CreateFile();
            using var body = new MultipartFormDataContent { { new ByteArrayContent(file), "file", "file" } };
            using var response = await peer.Http.PostAsync(new Uri("add?stream-channels=false", UriKind.Relative), body);
            var text = await response.Content.ReadAsStringAsync();
            Assert.True(response.IsSuccessStatusCode, $"{text}\n{peer.Log}");
            var cid = JsonNode.Parse(text)![0]!["cid"]!.GetValue<string>();
            _files.Add(cid, file);
            await WaitUntilAsync($"{cid} lacks copies", async () => await CountPinsAsync(cid) >= Copies);
        }
    }

    private async Task<int> CountPinsAsync(string cid) =>
        (await Task.WhenAll(_daemons.Select(daemon => daemon.HasPinAsync(cid)))).Count(has => has);

    private async Task<string[]> WaitForSamePinsetAsync()
    {
        JsonNode[][] pinsets = [];
        await WaitUntilAsync("the pinsets differ", async () =>
        {
            pinsets = await Task.WhenAll(_peers.Select(peer => peer.LinesAsync("allocations")));
            return pinsets.DistinctBy(pins => string.Concat(pins.Select(pin => pin.ToJsonString()))).Count() == 1;
        });
        return [.. pinsets[0].Select(pin => pin["cid"]!.GetValue<string>())];
    }

    private Task WaitUntilAsync(string error, Func<Task<bool>> condition) => Eventually.HoldsAsync(
        Limit,
        async () => await condition() ? null : error,
        () => string.Concat(_peers.Select(peer => $"--- {peer.Id}\n{string.Join('\n', peer.Log.Split('\n').TakeLast(40))}")));

    private async Task<LocalCluster> StartAsync(string mode)
    {
        var cluster = await ClusterBuilder.DefaultPeers(3).WithRelease(released.Service).WithCopies(Copies, Copies).WithMode(mode)
            .With(Configure).StartAsync();
        _peers.AddRange(cluster.Peers);
        _daemons.AddRange(cluster.Members.Select(member => member.Ipfs));
        return cluster;

        static void Configure(JsonObject json)
        {
            // An upgrade must get by with Raft's default timeouts.
            if (json["consensus"]!["raft"] is JsonObject raft)
                raft.Clear();
            else
                json["consensus"]!["crdt"]!["rebroadcast_interval"] = "5s";
        }
    }
}
