using System.Collections.Concurrent;
using System.Text.Json.Nodes;
using Cluster.EndToEnd.Tests.Clusters;
using Cluster.EndToEnd.Tests.Content;
using Cluster.Testing.LocalIpfs;
using Ipld;

namespace Cluster.EndToEnd.Tests.Upgrades;

/// <summary>
/// Three peers of the last release with their own Kubos are upgraded one by one. Meanwhile clients upload, unpin and change a folder, and
/// every running peer collects its garbage in a loop.
/// </summary>
[Trait("Category", "Long")]
public sealed class OwnKuboUpgradeTests(ReleasedProgramsFixture released) : IClassFixture<ReleasedProgramsFixture>, IAsyncLifetime
{
    private const int Copies = 2;

    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(3);
    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(1);

    private readonly PortReservation _ports = PortReservation.Take();
    private readonly DirectoryInfo _sources = Directory.CreateTempSubdirectory("upgrade-");
    private readonly List<PeerProcess> _peers = [];
    private readonly ConcurrentDictionary<string, byte[]> _album = [];
    private readonly ConcurrentDictionary<string, string> _fileOfVersion = [];
    private readonly ConcurrentQueue<string> _puts = [];
    private readonly ConcurrentDictionary<PeerProcess, int> _collections = [];

    /// <summary>The peer through which the folder is changed, with the command line of its own release.</summary>
    private volatile PeerProcess _editor = null!;

    public ValueTask InitializeAsync() => ValueTask.CompletedTask;

    public async ValueTask DisposeAsync()
    {
        await Task.WhenAll(_peers.Select(static peer => peer.DisposeAsync().AsTask()));
        _sources.Delete(recursive: true);
        _ports.Dispose();
    }

    [KuboTheory]
    [InlineData("crdt")]
    [InlineData("raft")]
    public async Task An_upgrade_beside_collections_loses_nothing_that_was_acknowledged_and_ends_no_version(string mode)
    {
        await StartAsync(mode);
        var uploaders = _peers.ToDictionary(peer => peer, peer => new UploadingClient(peer));
        using var stop = new CancellationTokenSource();
        var clients = Task.WhenAll([
            .. uploaders.Values.Select(uploader => uploader.RunAsync(stop.Token)),
            .. _peers.Select(peer => RepeatAsync(() => CollectAsync(peer), stop.Token)),
            RepeatAsync(PutFileAsync, stop.Token)]);
        try
        {
            foreach (var peer in _peers)
                await ReplaceAsync(peer, PublishedPrograms.Service);
        }
        finally
        {
            await stop.CancelAsync();
            await clients;
        }

        await UntilAsync("the copies are not complete", async () => (await RunAsync(_peers[0], "health", "copies")).ExitCode == 0);
        foreach (var peer in _peers)
            Assert.Equal(0, (await RunAsync(peer, "ipfs", "gc", "--local")).ExitCode);
        var folder = (await _peers[0].JsonAsync("api/v1/folders"))!["folders"]![0]!;
        var head = (string)Assert.Single(folder["heads"]!.AsArray())!["cid"]!;
        var files = _album.Select(file => (Path: $"{head}/{file.Key}", Bytes: file.Value))
            .Concat(_fileOfVersion.Select(version => ($"{version.Key}/{version.Value}", _album[version.Value])))
            .Concat(uploaders.Values.SelectMany(static uploader => uploader.Kept).Select(static file => (file.Key, file.Value)));
        List<string> lacking = [];
        foreach (var (path, bytes) in files)
        {
            if ((await Task.WhenAll(_peers.Select(peer => HasFileAsync(peer, path, bytes)))).Count(static has => has) < Copies)
                lacking.Add(path);
        }

        Assert.True(lacking.Count == 0, $"too few copies:\n{string.Join('\n', lacking.Concat(_puts))}");

        foreach (var peer in _peers)
        {
            var pinset = (await peer.LinesAsync("allocations")).Select(static pin => (string)pin["cid"]!);
            Assert.Empty(uploaders.Values.SelectMany(static uploader => uploader.Unpinned).Intersect(pinset));
            var versions = (await peer.JsonAsync("api/v1/folders:versions?folder=album&pageSize=1000"))!["versions"]!.AsArray();
            Assert.Empty(_fileOfVersion.Keys.Except(versions.Select(static version => (string)version!["cid"]!)));
            Assert.DoesNotContain(versions, static version => (bool?)version!["pinned"] != true || (bool?)version["ended"] == true);
        }

        async Task ReplaceAsync(PeerProcess peer, string program)
        {
            _editor = _peers[(_peers.IndexOf(peer) + 1) % _peers.Count];
            await WaitForProgressAsync();
            Assert.Equal(0, await peer.StopDaemonAsync());
            await WaitForProgressAsync();
            peer.Program = program;
            await StartAsync(peer);
            _editor = peer;
            await WaitForProgressAsync();
        }

        Task WaitForProgressAsync() => Task.WhenAll(_peers.Where(static peer => peer.Runs).Select(peer =>
        {
            var unpins = uploaders[peer].Unpinned.Count;
            var files = _album.Count;
            var collections = _collections.GetValueOrDefault(peer);
            return UntilAsync($"the clients of {peer.Id} make no progress", () => Task.FromResult(
                uploaders[peer].Unpinned.Count > unpins && _album.Count > files + 1 && _collections.GetValueOrDefault(peer) > collections));
        }));
    }

    private static async Task RepeatAsync(Func<Task> step, CancellationToken cancellationToken)
    {
        using var timer = new PeriodicTimer(Pause);
        using var stopping = cancellationToken.Register(timer.Dispose);
        while (await timer.WaitForNextTickAsync(CancellationToken.None))
            await step();
    }

    private static Task<(int ExitCode, string Output)> RunAsync(PeerProcess peer, params string[] command) => PublishedPrograms.RunAsync(
        Path.Combine(Path.GetDirectoryName(peer.Program)!, "ipfs-cluster-ctl"), ["--host", $"{peer.Rest}", .. command]);

    /// <summary>The output may also have a note, such as that about a single copy.</summary>
    private static string FindCid(string output) => output.Split('\n').Single(static line => Cid.TryParse(line, out _, out _));

    private static Task StartAsync(PeerProcess peer, params string[] options) =>
        peer.StartDaemonAsync(["--init", "--with-ipfs", "--ipfs-network", "local", .. options]);

    private async Task StartAsync(string mode)
    {
        var builder = ClusterBuilder.DefaultPeers().WithRelease(released.Service).WithCopies(Copies, Copies).WithMode(mode);
        builder = builder.With(static json =>
        {
            json["consensus"]!["crdt"]?["rebroadcast_interval"] = "5s";
            json["ipfs_connector"]!["ipfshttp"]!["connect_swarms_delay"] = "1s";
        });
        for (var index = 0; index < 3; index++)
        {
            var peer = await builder.CreatePeerAsync($"/ip4/127.0.0.1/tcp/{_ports.First + (2 * index)}", index + 1);
            _peers.Add(peer);
            peer.Variables["CLUSTER_KUBO_BINARY"] = KuboCommand.Executable;
            peer.Variables["CLUSTER_KUBO_GATEWAYMULTIADDRESS"] = $"/ip4/127.0.0.1/tcp/{_ports.First + (2 * index) + 1}";
            peer.Variables["CLUSTER_REPLICAS_UNPINGRACE"] = "0s";
            await StartAsync(peer, index == 0 ? [] : ["--bootstrap", _peers[0].Address]);
        }

        foreach (var peer in _peers)
            await UntilAsync("no metrics", async () => await peer.JsonAsync("monitor/metrics/freespace") is JsonArray { Count: 3 });
        _editor = _peers[0];
        await File.WriteAllBytesAsync(Path.Combine(_sources.FullName, "first"), _album["first"] = IpfsContent.CreateFile());
        var (exitCode, output) = await RunAsync(_editor, "add", "-r", "-Q", "--name", "album", _sources.FullName);
        Assert.True(exitCode == 0, output);
        _fileOfVersion[FindCid(output)] = "first";
    }

    /// <summary>Records only what is acknowledged, because a holder of the folder may be stopping.</summary>
    private async Task PutFileAsync()
    {
        var name = $"{Guid.NewGuid():N}";
        var bytes = IpfsContent.CreateFile();
        var path = Path.Combine(_sources.FullName, name);
        await File.WriteAllBytesAsync(path, bytes);
        var editor = _editor;
        var (exitCode, output) = await RunAsync(editor, "folder", "put", path, $"album/{name}");
        _puts.Enqueue($"{name} through {_peers.IndexOf(editor)}, older: {editor.Program == released.Service}, {exitCode}: {output.Trim()}");
        if (exitCode != 0)
            return;
        _album[name] = bytes;
        _fileOfVersion[FindCid(output)] = name;
    }

    private async Task CollectAsync(PeerProcess peer)
    {
        if (peer.Runs && (await RunAsync(peer, "ipfs", "gc", "--local")).ExitCode == 0)
            _collections.AddOrUpdate(peer, 1, static (_, count) => count + 1);
    }

    private async Task<bool> HasFileAsync(PeerProcess peer, string path, byte[] bytes)
    {
        // Kubo would ask the network for the directories of a path even with "offline", so the root is looked up first.
        var kubo = new Uri($"http://127.0.0.1:{_ports.First + (2 * _peers.IndexOf(peer))}/api/v0/");
        using var root = await peer.Http.PostAsync(new Uri(kubo, $"block/stat?offline=true&arg={path.Split('/')[0]}"), null);
        if (!root.IsSuccessStatusCode)
            return false;
        using var file = await peer.Http.PostAsync(new Uri(kubo, $"cat?offline=true&arg={path}"), null);
        return file.IsSuccessStatusCode && (await file.Content.ReadAsByteArrayAsync()).AsSpan().SequenceEqual(bytes);
    }

    private Task UntilAsync(string error, Func<Task<bool>> condition) => Eventually.HoldsAsync(
        Limit,
        async () => await condition() ? null : error,
        () => string.Concat(_peers.Select(peer => $"--- {peer.Id}\n{string.Join('\n', peer.Log.Split('\n').TakeLast(40))}")));
}
