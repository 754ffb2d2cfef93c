using System.Diagnostics;
using Cluster.Model;
using Cluster.Model.Configuration;
using Cluster.Pinset;
using Cluster.Storage;
using Cluster.Testing.FakeIpfs;
using Ipld;

namespace Cluster.Follow.Tests;

public sealed class CommandTests : IDisposable
{
    private const string Cid1 = "QmV4STRyo1dygxGhZcr877TQ1M9AZuXhfm6HrXjxW1TYNP";

    private readonly string _folder = Directory.CreateTempSubdirectory("follow-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Theory]
    [InlineData("..")]
    [InlineData(".")]
    [InlineData("../other")]
    [InlineData("/etc")]
    public async Task A_name_outside_of_the_folder_is_refused(string name)
    {
        var run = await FollowRun.RunAsync(_folder, [name, "init", "http://unused.invalid/x"]);
        Assert.Equal(1, run.ExitCode);
        Assert.Equal($"\"{name}\" cannot be the name of a cluster: its folder would not be in {_folder}\n", run.Error);
        Assert.Empty(Directory.EnumerateFileSystemEntries(_folder));
    }

    [Fact]
    public async Task Init_without_a_url_says_so_and_writes_nothing()
    {
        const string Advice = "note: ask the cluster's operators for it, then run \"ipfs-cluster-follow mine init URL\".\n";
        var withoutUrl = await FollowRun.RunAsync(_folder, ["mine", "init"]);
        Assert.Equal(new FollowRun(1, "", "configuration URL not provided\n" + Advice), withoutUrl);
        Assert.Empty(Directory.EnumerateFileSystemEntries(_folder));
    }

    [Fact]
    public async Task Info_shows_the_kept_configuration_when_the_url_is_gone()
    {
        await using var ipfs = new FakeIpfsDaemon(static _ => Step.Answer(200, """{"ID":"12D3KooWRN8KRjpyg9rsW2w7StbBRGper65psTZm68cjud9KAkaW","Addresses":[]}"""));
        var published = Published($"/ip4/127.0.0.1/tcp/{ipfs.Port}");
        string url;
        await using (var server = new FakeIpfsDaemon(_ => Step.Answer(200, published)))
        {
            url = $"http://127.0.0.1:{server.Port}/service.json";
            Assert.Equal(0, (await FollowRun.RunAsync(_folder, ["mine", "init", url])).ExitCode);
            var online = await FollowRun.RunAsync(_folder, ["mine"]);
            Assert.Equal("", online.Error);
            Assert.Equal(
                $"Information about follower peer for Cluster \"mine\":\n\nConfig folder: {_folder}/mine\nConfig source URL: Available ({url})\n"
                + "Cluster Peer online: false\nIPFS peer online: true\n",
                online.Output);
        }

        // The address of the daemon is one of the kept configuration.
        var offline = await FollowRun.RunAsync(_folder, ["mine", "info"]);
        Assert.Equal(0, offline.ExitCode);
        Assert.Contains($"Config source URL: failed retrieving configuration source ({url})\nConfig in use: the one that it had at ", offline.Output, StringComparison.Ordinal);
        Assert.EndsWith("IPFS peer online: true\n", offline.Output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Run_refuses_the_configuration_of_a_raft_cluster()
    {
        await using var ipfs = new FakeIpfsDaemon(static _ => Step.Answer(200, """{"ID":"12D3KooWRN8KRjpyg9rsW2w7StbBRGper65psTZm68cjud9KAkaW","Addresses":[]}"""));
        var node = $"/ip4/127.0.0.1/tcp/{ipfs.Port}";
        var raft = Published(node, "raft");
        await using var server = new FakeIpfsDaemon(_ => Step.Answer(200, raft));
        var run = await FollowRun.RunAsync(
            _folder, ["mine", "run", "--init", $"http://127.0.0.1:{server.Port}/service.json"], new() { ["CLUSTER_IPFSHTTP_NODEMULTIADDRESS"] = node });
        Assert.Equal(1, run.ExitCode);
        Assert.Contains("only clusters with CRDT consensus can be followed", run.Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task List_shows_the_pinset_of_a_stopped_peer()
    {
        Assert.Equal(0, (await FollowRun.RunAsync(_folder, ["mine", "init", "http://unused.invalid/x"])).ExitCode);
        Assert.Equal(new FollowRun(0, "", ""), await FollowRun.RunAsync(_folder, ["mine", "list"]));
        using (var database = Database.Open(Path.Combine(_folder, "mine", PinStore.FolderName), new DatabaseOptions { Format = PinStore.Format }))
        {
            using var change = PinStore.Open(database).Begin();
            change.Put(new Pin { Cid = Cid.Parse(Cid1), Options = new PinOptions { Name = "a name" } });
            change.Commit(Durability.Synced);
        }

        Assert.Equal(new FollowRun(0, $"offline              {Cid1} a name\n", ""), await FollowRun.RunAsync(_folder, ["mine", "list"]));
    }

    [Fact]
    public async Task List_says_that_the_pinset_of_v1_1_6_is_taken_over_by_a_run()
    {
        var folder = Directory.CreateDirectory(Path.Combine(_folder, "mine")).FullName;
        using (var tar = Process.Start("tar", ["-xJf", GoldenFiles.GetPath("files", "folders", "badger3.tar.xz"), "-C", folder]))
            await tar.WaitForExitAsync();
        Assert.Equal(new FollowRun(0, "", $"The pinset in {folder}/badger3 is of v1.1.6. \"run\" takes it over.\n"), await FollowRun.RunAsync(_folder, ["mine", "list"]));
    }

    [Fact]
    public async Task List_shows_the_statuses_of_a_running_peer_with_their_errors()
    {
        Assert.Equal(0, (await FollowRun.RunAsync(_folder, ["mine", "init", "http://unused.invalid/x"])).ExitCode);
        const string peer = "12D3KooWRN8KRjpyg9rsW2w7StbBRGper65psTZm68cjud9KAkaW";
        var status = $$"""{"cid":"{{Cid1}}","name":"a name","peer_map": { "{{peer}}": {"peername":"x","status":"pin_error","error":"no route"} } }""";
        await using var api = new FakeIpfsDaemon(_ => Step.Answer(200, status + "\n"), unixSocket: Path.Combine(_folder, "mine", "api-socket"));
        Assert.Equal(new FollowRun(0, $"pin_error            {Cid1} a name (no route)\n", ""), await FollowRun.RunAsync(_folder, ["mine", "list"]));
        Assert.StartsWith("/pins?local=true", Assert.Single(api.Received).Target, StringComparison.Ordinal);
    }

    [Fact]
    public async Task List_reports_an_error_of_the_running_peer()
    {
        Assert.Equal(0, (await FollowRun.RunAsync(_folder, ["mine", "init", "http://unused.invalid/x"])).ExitCode);
        await using var api = new FakeIpfsDaemon(static _ => Step.Answer(401, """{"code":401,"message":"Unauthorized"}"""), unixSocket: Path.Combine(_folder, "mine", "api-socket"));
        Assert.Equal(
            new FollowRun(1, "", "Unauthorized\nThe Peer API seems to be running but returned with code 401\n"), await FollowRun.RunAsync(_folder, ["mine", "list"]));
    }

    private string Published(string node, string consensus = "crdt") => DefaultConfiguration.Create(
        consensus, "pebble", new byte[32], new() { Folder = _folder, Environment = new Dictionary<string, string> { ["CLUSTER_IPFSHTTP_NODEMULTIADDRESS"] = node } }).ToJson();
}
