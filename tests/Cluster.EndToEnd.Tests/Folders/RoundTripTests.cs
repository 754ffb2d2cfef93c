using System.Diagnostics;
using System.Net;
using System.Runtime.Versioning;
using System.Text.Json.Nodes;
using Cluster.EndToEnd.Tests.Content;
using Cluster.EndToEnd.Tests.Deltas;
using Ipld;

namespace Cluster.EndToEnd.Tests.Folders;

/// <summary>Pushes a directory and pulls it into another.</summary>
[UnsupportedOSPlatform("windows")]
public sealed class RoundTripTests(BalancedCluster peers) : IClassFixture<BalancedCluster>
{
    /// <summary>All requests go to one peer, so that each sees the version of the one before.</summary>
    private int Port => peers.Cluster.Members[0].Peer.RestPort;

    [NginxFact]
    public async Task A_copy_equals_a_random_tree_after_random_edits_and_killed_pulls()
    {
        var key = await peers.AddUserAsync("--max-bytes 200MB mirror");
        var random = new Random(151);
        var tree = new RandomTree(GetPath("tree"), random);
        var copy = Directory.CreateDirectory(GetPath("copy")).FullName;
        HashSet<(string Path, string Hash)> pushed = [];
        for (var night = 0; night < 8; night++)
        {
            tree.Edit(night == 0 ? 120 : 40);
            await RunAsync(key, "folder push -Q tree tree");
            pushed.UnionWith(RandomTree.HashFiles(GetPath("tree")));
            if (night % 2 == 0)
            {
                // The folder changes again before the next pull, which must still recognize the files of this one.
                await KillPullAsync(key, copy, changes: random.Next(1, 60));
                var placed = RandomTree.HashFiles(copy).Where(static file => !file.Path.Contains(".ipfs-cluster-pull-"));
                Assert.Subset(pushed, placed.ToHashSet());
                continue;
            }

            await RunAsync(key, "folder diff tree ./copy", exitCode: 1);
            Assert.Equal("", await RunAsync(key, "folder pull -Q --delete tree copy"));
            Assert.Equal(await RandomTree.DescribeAsync(GetPath("tree")), await RandomTree.DescribeAsync(copy));
            Assert.Equal("", await RunAsync(key, "folder diff tree ./tree"));
        }

        Assert.Equal("0 new, 0 changed, 0 removed; fetched 0 B.", await RunAsync(key, "folder pull --delete tree copy"));
    }

    [NginxFact]
    public async Task Lists_show_modes_dates_added_bytes_and_the_versions_of_a_path()
    {
        var key = peers.AdminKey;
        var note = GetPath("diary/2027/note");
        peers.Write("diary/2027/note", [1]);
        peers.Write("diary/large", IpfsContent.CreateFile(1_000_000));
        await RunAsync(key, "folder push -Q diary diary");
        File.AppendAllText(GetPath("diary/large"), "more");
        await RunAsync(key, "folder push -Q diary diary");
        File.SetUnixFileMode(note, UnixFileMode.UserRead);
        File.SetLastWriteTimeUtc(note, new(2020, 2, 3, 4, 5, 6, DateTimeKind.Utc));
        File.SetUnixFileMode(GetPath("diary/2027"), (UnixFileMode)0b111_101_000);
        File.SetUnixFileMode(GetPath("diary"), (UnixFileMode)0b111_001_000);
        await RunAsync(key, "folder push -Q diary diary");

        Assert.Equal("touched ./\ntouched 2027/\ntouched 2027/note", await RunAsync(key, "folder diff diary"));
        Assert.Matches(@"^\w+ 0400 2020-02-03T04:05:06Z 1 note$", await RunAsync(key, "ls -l diary/2027/note"));
        await RunAsync(key, "get -o saved diary/2027");
        Assert.Equal(UnixFileMode.UserRead, File.GetUnixFileMode(GetPath("saved/note")));
        Assert.Equal(File.GetLastWriteTimeUtc(note), File.GetLastWriteTimeUtc(GetPath("saved/note")));
        await RunAsync(key, "folder cp diary/large diary/2027/twin");
        await RunAsync(key, "folder rm diary/2027/note");
        Assert.Matches(@"\w+ 0750 \S+Z - 2027/", await RunAsync(key, "ls -l diary"));
        peers.Write("more", IpfsContent.CreateFile(5_000_000));
        await RunAsync(key, "folder put more diary/");

        var versions = JsonNode.Parse(await RunAsync(key, "--enc json folder versions diary"))!["versions"]!.AsArray();
        Assert.Equal([50, 0, 0, 0, 2, 10], versions.Select(static version => long.Parse((string)version!["addedBytes"]!, null) / 100_000));
        var history = await RunAsync(key, "folder versions diary/2027/note");
        Assert.Matches(@"^NO.*\n5 .* removed .*\n3 .* changed +1 B.*\n1 .* added +1 B.*$", history);
        await RunAsync(key, "folder forget diary@3");
        await peers.UntilAsync(async () => (await RunAsync(key, "folder versions diary/2027/note")).Contains("\n4 "));
        Assert.Contains("no pinned version", await RunAsync(key, "folder versions diary/never", exitCode: 2));

        Assert.StartsWith("1 new", await RunAsync(key, "folder pull diary@1/2027/note back"));
        peers.Write("back/note", [2, 3]);
        Assert.Contains("back/note: it was changed here", await RunAsync(key, "folder pull diary@1/2027/note back", exitCode: 3));
    }

    [NginxFact]
    public async Task Only_the_blocks_that_a_pin_of_the_caller_links_can_be_read()
    {
        var key = await peers.AddUserAsync("reader");
        peers.Write("own/file", [1, 2, 3]);
        peers.Write("foreign/file", [4, 5, 6]);
        var own = await RunAsync(key, "add -r -Q own");
        var foreign = await RunAsync(peers.AdminKey, "add -r -Q foreign");

        Assert.Equal(HttpStatusCode.OK, await ReadNodesAsync(own, own));
        Assert.Equal(HttpStatusCode.BadRequest, await ReadNodesAsync(own, foreign));
        Assert.Equal(HttpStatusCode.NotFound, await ReadNodesAsync(foreign, foreign));

        async Task<HttpStatusCode> ReadNodesAsync(string pin, string block)
        {
            var node = new JsonObject { ["cid"] = Convert.ToBase64String(Cid.Parse(block).Bytes) };
            using var http = new HttpClient { DefaultRequestHeaders = { Authorization = new("Bearer", key) } };
            using var response = await http.PostAsJsonAsync(
                $"http://127.0.0.1:{Port}/api/v1/content:readNodes",
                new JsonObject { ["cid"] = pin, ["nodes"] = new JsonArray(node) },
                TestContext.Current.CancellationToken);
            return response.StatusCode;
        }
    }

    private string GetPath(string path) => Path.Join(peers.Folder, path);

    private Process Start(string key, string command, Action<string> onLine) => PublishedPrograms.Start(
        PublishedPrograms.Ctl,
        peers.GetArguments(key, command, Port),
        onLine,
        onLine,
        peers.Folder,
        new Dictionary<string, string> { ["XDG_CACHE_HOME"] = GetPath("cache") });

    private async Task<string> RunAsync(string key, string command, int exitCode = 0)
    {
        var lines = new System.Collections.Concurrent.ConcurrentQueue<string>();
        using var client = Start(key, command, lines.Enqueue);
        await client.WaitForExitAsync().WaitAsync(TimeSpan.FromMinutes(10));
        Assert.True(client.ExitCode == exitCode, $"{command}: {client.ExitCode} {string.Join('\n', lines)}");
        return string.Join('\n', lines);
    }

    /// <summary>Kills a pull when it has made, renamed or removed a number of entries.</summary>
    private async Task KillPullAsync(string key, string copy, int changes)
    {
        var due = new TaskCompletionSource();
        using var watcher = new FileSystemWatcher(copy) { IncludeSubdirectories = true, EnableRaisingEvents = true };
        watcher.Created += Count;
        watcher.Renamed += Count;
        watcher.Deleted += Count;
        using var client = Start(key, "folder pull --delete tree copy", static _ => { });
        await Task.WhenAny(due.Task, client.WaitForExitAsync()).WaitAsync(TimeSpan.FromMinutes(10));
        await BalancedCluster.KillAsync(client);

        void Count(object sender, FileSystemEventArgs change)
        {
            if (Interlocked.Decrement(ref changes) == 0)
                due.SetResult();
        }
    }
}
