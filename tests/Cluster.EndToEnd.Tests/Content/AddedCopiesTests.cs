using System.IO.Pipelines;
using System.Net;
using System.Text.Json.Nodes;
using Cluster.EndToEnd.Tests.Clusters;
using Cluster.EndToEnd.Tests.Deltas;
using Cluster.Testing.LocalIpfs;
using Ipld;

namespace Cluster.EndToEnd.Tests.Content;

/// <summary>The copies of an add at the moment of its acknowledgement.</summary>
[Trait("Category", "Slow")]
public sealed class AddedCopiesTests(ThreePeerFixture peers) : IClassFixture<ThreePeerFixture>
{
    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(1);

    private readonly byte[] _file = IpfsContent.CreateFile();

    private IEnumerable<IpfsDaemon> Daemons => peers.Cluster.Members.Select(member => member.Ipfs);

    private string Elsewhere => Allocate(peers.Second, peers.Third);

    [KuboFact]
    public async Task An_add_survives_garbage_collections_during_its_upload()
    {
        var file = IpfsContent.CreateFile(40_000_000);
        var early = await peers.First.Ipfs.AddFileAsync(file[..262_144], "only-hash=true");
        var body = new Pipe();
        var adding = PostAsync($"add?stream-channels=false&{Elsewhere}", new StreamContent(body.Reader.AsStream()));
        await body.Writer.WriteAsync(file.AsMemory(0, 39_000_000));
        await UntilAsync("the first block is stored", () => peers.Second.Ipfs.HasFileAsync(early, file[..262_144]));
        var collecting = Task.WhenAll(Daemons.Select(daemon => daemon.CallAsync("repo/gc")));
        await body.Writer.WriteAsync(file.AsMemory(39_000_000));
        await body.Writer.CompleteAsync();
        var cid = Assert.Single(GetCids(await adding));
        await collecting;
        Assert.Equal(2, await Daemons.CountCopiesAsync(cid, file));
    }

    [KuboTheory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Every_top_level_file_has_its_pin_and_its_copies(bool throughProxy)
    {
        byte[][] files = [_file, IpfsContent.CreateFile(10), IpfsContent.CreateFile(20), _file];
        var target = $"{(throughProxy ? $"{peers.First.Peer.Proxy}api/v0/" : "")}add?stream-channels=false&{Elsewhere}";
        var cids = GetCids(await PostAsync(target, [.. files.Select(file => new ByteArrayContent(file))]));
        Assert.Equal(files.Length, cids.Length);
        foreach (var (cid, file) in cids.Zip(files))
        {
            Assert.Equal(2, await Daemons.CountCopiesAsync(cid, file));
            Assert.Equal(2, (await peers.First.Peer.AllocationsAsync(cid)).Length);
        }
    }

    [KuboFact, Trait("Category", "Long")]
    public async Task The_default_factor_gives_two_copies_and_warns_when_only_one_peer_can_take_one()
    {
        await using var cluster = await ClusterBuilder.Peers(2).WithCopies(-1, -1).StartAsync();
        var first = cluster.Members[0];
        var second = cluster.Members[1];
        var (cid, isSingle) = await AddAsCurlAsync(_file);
        Assert.Equal((2, false), (await new[] { first.Ipfs, second.Ipfs }.CountCopiesAsync(cid, _file), isSingle));

        await second.Peer.StopDaemonAsync();

        Assert.True((await AddAsCurlAsync([1, 2, 3])).IsSingle);
        using var tus = new TusCalls(first.Peer.RestPort);
        Assert.Equal("true", (await tus.PatchAsync((await tus.CreateAsync(3))["Location"], 0, [4, 5, 6]))["X-Single-Copy"]);

        async Task<(string Cid, bool IsSingle)> AddAsCurlAsync(byte[] file)
        {
            using var body = new MultipartFormDataContent { { new ByteArrayContent(file), "file", "file" } };
            using var request = new HttpRequestMessage(HttpMethod.Post, new Uri(first.Peer.Rest, "add")) { Content = body };
            request.Headers.UserAgent.ParseAdd("curl/8");
            using var response = (await first.Peer.Http.SendAsync(request)).EnsureSuccessStatusCode();
            var added = JsonNode.Parse(await response.Content.ReadAsStringAsync())!;
            return ((string)added["cid"]!, response.Headers.Contains("X-Single-Copy"));
        }
    }

    [KuboFact]
    public async Task A_second_add_has_its_copy_on_its_own_allocations()
    {
        var cid = await AddAsync(Allocate(peers.Second), _file);

        // A peer that got the first record only during the second add could release the new copy for the old one.
        await peers.Cluster.SamePinsetAsync(Limit);
        await AddAsync(Allocate(peers.Third), _file);
        Assert.Equal(1, await new[] { peers.Third.Ipfs }.CountCopiesAsync(cid, _file));
    }

    [KuboFact]
    public async Task A_DAG_in_two_CAR_files_ends_with_its_copies_and_no_other_pins()
    {
        var cid = await peers.First.Ipfs.AddFileAsync(_file, "pin=false");
        using var export = await peers.First.Peer.Http.PostAsync(new Uri(peers.First.Ipfs.ApiUri, $"dag/export?arg={cid}"), null);
        using var car = await CarReader.OpenAsync(await export.Content.ReadAsStreamAsync(), acceptVersion2: false, default);
        MemoryStream[] parts = [new(), new()];
        foreach (var part in parts)
            await CarWriter.WriteHeaderAsync(part, car.Roots, default);
        for (var i = 0; await car.ReadBlockAsync(default) is var (block, data); i++)
            await CarWriter.WriteBlockAsync(parts[i % 2], block, data, default);
        Assert.Equal(0, await Daemons.CountCopiesAsync(cid, _file));

        await AddAsync($"format=car&{Elsewhere}", parts[0].ToArray());
        await AddAsync("format=car&replication=2", parts[1].ToArray());
        Assert.Equal(2, await Daemons.Skip(1).CountCopiesAsync(cid, _file));
        await UntilAsync("it is pinned", async () => (await peers.First.Peer.StatusAsync(cid)).Values.Count(s => s == "pinned") == 2);
        await peers.First.Peer.UnpinAsync(cid);
        await UntilAsync("it is freed", async () => await Daemons.CountCopiesAsync(cid, _file) == 0);
    }

    [KuboFact]
    public async Task An_add_whose_commit_fails_leaves_only_the_pin_that_was_there()
    {
        // The root of sharded content cannot become an ordinary pin.
        var cid = await peers.Third.Ipfs.AddFileAsync(_file, "pin-name=mine");
        await AddAsync($"shard=true&shard-size=10000000&{Allocate(peers.Third)}", _file);
        var (status, text) = await PostAsync("add?stream-channels=false&replication=3", new ByteArrayContent(_file));
        Assert.True(status == HttpStatusCode.BadRequest, text);
        Assert.False(await peers.First.Ipfs.HasPinAsync(cid) || await peers.Second.Ipfs.HasPinAsync(cid));
        Assert.Contains("mine", await peers.Third.Ipfs.CallAsync($"pin/ls?arg={cid}&type=recursive&names=true"));
        Assert.Equal(1, await Daemons.CountCopiesAsync(cid, _file));
    }

    [KuboFact]
    public async Task A_sharded_add_whose_root_is_rejected_leaves_no_shard()
    {
        var file = IpfsContent.CreateFile(1_500_000);
        var cid = await AddAsync(Allocate(peers.Second), file);
        var (_, text) = await PostAsync($"add?shard=true&shard-size=600000&name=rejected&{Elsewhere}", new ByteArrayContent(file));
        Assert.Contains("rejected-clusterDAG", text);
        Assert.DoesNotContain("rejected", await peers.First.Peer.Http.GetStringAsync("allocations?filter=all"));
        var lines = text.Split('\n', StringSplitOptions.RemoveEmptyEntries).Select(line => (string?)JsonNode.Parse(line)!["cid"]);
        foreach (var part in lines.OfType<string>().Where(part => part != cid))
            await UntilAsync("it is unpinned", async () => !(await Task.WhenAll(Daemons.Select(d => d.HasPinAsync(part)))).Contains(true));
        await UntilAsync("only the first add has a copy", async () => await Daemons.CountCopiesAsync(cid, file) == 1);
    }

    [KuboTheory]
    [InlineData("block/put?pin=true")]
    [InlineData("dag/put?pin=true&input-codec=raw&store-codec=raw")]
    public async Task A_block_that_is_put_through_the_proxy_has_its_copies(string command)
    {
        var cid = CidPrefix.V1.Sum(Multicodec.Raw, _file).ToString();
        Assert.Contains(cid, (await PostAsync($"{peers.First.Peer.Proxy}api/v0/{command}", new ByteArrayContent(_file))).Text);
        Assert.Equal(3, await Daemons.CountCopiesAsync(cid, _file));
    }

    [KuboFact]
    public async Task An_add_beside_a_dead_IPFS_daemon_gets_a_substitute_or_fails()
    {
        await peers.Third.Ipfs.KillAsync();
        try
        {
            var (_, text) = await PostAsync("add?stream-channels=false&replication=3", new ByteArrayContent(_file));
            var cid = await peers.First.Ipfs.AddFileAsync(_file, "only-hash=true");

            // The second text if the metrics have told of the death already.
            Assert.Matches($"stored 2 of 3 copies of {cid}|not enough peers", text);
            Assert.Equal(0, await Daemons.Take(2).CountCopiesAsync(cid, _file));
            await AddAsync(Elsewhere, _file);
            Assert.Equal(2, await Daemons.Take(2).CountCopiesAsync(cid, _file));
        }
        finally
        {
            await peers.Third.Ipfs.RestartAsync();
            await peers.Cluster.ConnectDaemonsAsync();

            // An add can succeed before the peer has noticed the return, and its next ping would still report the outage.
            await UntilAsync("the return is noticed", async () =>
                !(await peers.Third.Peer.Http.GetStringAsync("api/v1/copies:count")).Contains("IPFS_DOWN"));
            await UntilAsync("all peers take adds", async () =>
                (await PostAsync("add?stream-channels=false&replication=3", new StringContent("back"))).Status == HttpStatusCode.OK);
        }
    }

    private static string Allocate(params ClusterMember[] members) =>
        $"replication={members.Length}&user-allocations={string.Join(',', members.Select(member => member.Id))}";

    private static string[] GetCids((HttpStatusCode Status, string Text) response)
    {
        Assert.True(response.Status == HttpStatusCode.OK, response.Text);
        return [.. JsonNode.Parse(response.Text)!.AsArray().Select(added => (added!["cid"] ?? added["Hash"])!.GetValue<string>())];
    }

    private Task UntilAsync(string expected, Func<Task<bool>> condition) =>
        Eventually.HoldsAsync(Limit, async () => await condition() ? null : expected, peers.Cluster.Logs);

    private async Task<string> AddAsync(string query, byte[] file) =>
        GetCids(await PostAsync($"add?stream-channels=false&{query}", new ByteArrayContent(file)))[0];

    private async Task<(HttpStatusCode Status, string Text)> PostAsync(string target, params HttpContent[] files)
    {
        using var body = new MultipartFormDataContent();
        foreach (var (index, file) in files.Index())
            body.Add(file, "file", $"file{index}");
        using var response = await peers.First.Peer.Http.PostAsync(new Uri(peers.First.Peer.Rest, target), body);
        return (response.StatusCode, await response.Content.ReadAsStringAsync());
    }
}
