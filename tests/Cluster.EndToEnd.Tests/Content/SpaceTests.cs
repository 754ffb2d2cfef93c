using System.Text.Json.Nodes;
using Cluster.EndToEnd.Tests.Clusters;

namespace Cluster.EndToEnd.Tests.Content;

/// <summary>Two peers with automatic garbage collection and a day's grace, whose IPFS daemons may use 10 MB.</summary>
public sealed class SpaceTests
{
    private const int Megabyte = 1_000_000;

    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(2);

    [KuboFact]
    public Task Removed_content_makes_room_for_pins_on_all_peers() => RunAsync("replication=-1");

    [KuboFact, Trait("Category", "Long")]
    public Task Removed_content_makes_room_for_pins_with_a_factor() => RunAsync("replication=2");

    private static async Task RunAsync(string factor)
    {
        await using var cluster = await ClusterBuilder.Peers(2).With(static json =>
        {
            json["replicas"]!["gc_interval"] = "24h";
            json["replicas"]!["unpin_grace"] = "24h";
            json["informer"]!["disk"]!["metric_ttl"] = "10s";
        }).StartAsync();
        var peer = cluster.Members[0].Peer;
        var daemons = cluster.Members.Select(static member => member.Ipfs).ToArray();
        var (kept, oldest, newest) = (await AddAsync(2), await AddAsync(8), await AddAsync(1));
        await Task.WhenAll(daemons.Select(static daemon => daemon.CallAsync("config?arg=Datastore.StorageMax&arg=10MB")));

        // All content is wanted, so there is nothing to free.
        await UntilAsync("a peer does not say that it is full", async () =>
            (await peer.Http.GetStringAsync(new Uri("monitor/metrics/ping", UriKind.Relative))).Split("ipfs_full").Length == 3);
        var error = await TryAddAsync(IpfsContent.CreateFile(1000));
        Assert.All(["\"peer1\"", "\"peer2\"", " full", "ipfs gc"], part => Assert.Contains(part, error));

        await peer.UnpinAsync(oldest.Cid);
        await UntilAsync("the oldest removal is still stored", async () =>
            !(await Task.WhenAll(daemons.Select(daemon => daemon.HasFileAsync(oldest.Cid, oldest.File)))).Contains(true));
        await UntilAsync("the peers are still full", async () =>
            !(await peer.Http.GetStringAsync(new Uri("monitor/metrics/ping", UriKind.Relative))).Contains("ipfs_full"));
        await cluster.WaitUntilCompleteAsync();

        // With room again, a removal has its grace.
        await peer.UnpinAsync(newest.Cid);
        foreach (var (cid, file) in new[] { await AddAsync(2), kept, newest })
            Assert.Equal(2, await daemons.CountCopiesAsync(cid, file));

        Task UntilAsync(string failure, Func<Task<bool>> condition) =>
            Eventually.HoldsAsync(Timeout, async () => await condition() ? null : failure, cluster.Logs);

        async Task<(string Cid, byte[] File)> AddAsync(int megabytes)
        {
            var file = IpfsContent.CreateFile(megabytes * Megabyte);
            var cid = await TryAddAsync(file);
            Assert.StartsWith("Qm", cid);
            await UntilAsync($"{cid} is not pinned", async () =>
                (await peer.StatusAsync(cid)).Values.All(static status => status == "pinned"));
            return (cid, file);
        }

        // Returns the CID or the error.
        async Task<string> TryAddAsync(byte[] file)
        {
            using var body = new MultipartFormDataContent { { new ByteArrayContent(file), "file", "file" } };
            using var response = await peer.Http.PostAsync(new Uri($"add?stream-channels=false&{factor}", UriKind.Relative), body);
            var json = JsonNode.Parse(await response.Content.ReadAsStringAsync())!;
            return (string)(response.IsSuccessStatusCode ? json[0]!["cid"] : json["message"])!;
        }
    }
}
