using System.Collections.Concurrent;
using System.Diagnostics;
using Cluster.Contracts.Api.V1;
using Cluster.EndToEnd.Tests.Clusters;
using Google.Protobuf;
using Grpc.Core;
using Grpc.Net.Client;

namespace Cluster.EndToEnd.Tests.Folders;

/// <summary>Sixteen gRPC clients change one folder through three peers.</summary>
[Trait("Category", "Long")]
public sealed class FolderCrowdTests(ITestOutputHelper output)
{
    private readonly ConcurrentQueue<string> _acknowledged = new();

    [KuboTheory]
    [InlineData("crdt")]
    [InlineData("raft")]
    public async Task The_newest_version_has_every_acknowledged_file(string mode)
    {
        await using var cluster = await StartAsync(mode);

        await RunClientsAsync(cluster, "all", TimeSpan.FromMinutes(1));

        output.WriteLine($"{_acknowledged.Count} changes in a minute");
        await ExpectAllFilesAsync(cluster);
    }

    [KuboFact]
    public async Task One_merge_after_a_partition_gives_every_acknowledged_file()
    {
        await using var cluster = await StartAsync("crdt");
        await RunClientsAsync(cluster, "before", TimeSpan.FromSeconds(5));
        await ExpectAllFilesAsync(cluster);
        foreach (var peer in cluster.Peers)
            await cluster.ShowsAsync(async () => await peer.LinesAsync("pins?local=true&filter=queued,pinning") is [] ? null : "pins");

        cluster.Separate(LinkState.Cut, cluster.Members[2]);
        foreach (var (peer, seen) in cluster.Peers.Zip([2, 2, 1]))
        {
            await cluster.ShowsAsync(
                async () => (await peer.JsonAsync("monitor/metrics/ping"))!.AsArray().Count == seen ? null : "the partition");
        }

        await RunClientsAsync(cluster, "apart", TimeSpan.FromSeconds(20));
        cluster.Heal();
        await cluster.SamePinsetAsync(TimeSpan.FromMinutes(3));
        await cluster.WaitUntilCompleteAsync();
        await cluster.ShowsAsync(async () => (await CtlAsync(cluster.Peer, "folder ls")).Output.Contains("has 2 heads") ? null : "heads");

        Assert.Contains("folder merge", (await CtlAsync(cluster.Peer, "ls crowd")).Output);
        await cluster.ShowsAsync(
            async () => (await CtlAsync(cluster.Peer, "health summary")).Output is var text && text.Contains("folder merge") ? null : text);
        var (code, refusal) = await CtlAsync(cluster.Peer, "folder mkdir crowd/late");
        Assert.True(code == 1 && refusal.Contains("folder merge"), refusal);
        (code, var merged) = await CtlAsync(cluster.Peer, "folder merge crowd");
        Assert.True(code == 0 && !merged.Contains("note"), merged);
        await ExpectAllFilesAsync(cluster);
    }

    private static Task<(int ExitCode, string Output)> CtlAsync(PeerProcess peer, string command) =>
        PublishedPrograms.RunAsync(PublishedPrograms.Ctl, ["--host", $"{peer.Rest}", .. command.Split(' ')]);

    private static GrpcChannel Connect(PeerProcess peer) => GrpcChannel.ForAddress($"http://127.0.0.1:{peer.RestPort}");

    private async Task<LocalCluster> StartAsync(string mode)
    {
        var cluster = await ClusterBuilder.Peers(3).WithMode(mode).WithCopies(1, 3).StartAsync();
        using var channel = Connect(cluster.Peer);
        using var add = new ContentService.ContentServiceClient(channel).Add();
        var options = new AddOptions { Pin = new() { Name = "crowd" }, Wait = new() { Copies = 3 }, Wrap = true };
        await add.RequestStream.WriteAsync(new() { Options = options, Path = "first", Data = ByteString.CopyFromUtf8("first") });
        await add.RequestStream.CompleteAsync();
        await add;
        _acknowledged.Enqueue("first");
        await cluster.SamePinsetAsync(TimeSpan.FromMinutes(1));
        return cluster;
    }

    private Task RunClientsAsync(LocalCluster cluster, string phase, TimeSpan time) => Task.WhenAll(Enumerable.Range(0, 16).Select(
        async client =>
        {
            using var channel = Connect(cluster.Peers[client % 3]);
            var folders = new FolderService.FolderServiceClient(channel);
            var clock = Stopwatch.StartNew();
            for (var i = 0; clock.Elapsed < time; i++)
            {
                var path = $"{phase}/{client % 4}/{client}-{i}";
                var put = new PutStep { Path = path, Data = ByteString.CopyFromUtf8(path) };
                await folders.ChangeFolderAsync(new() { Folder = "crowd", Steps = { new FolderStep { Put = put } } });
                _acknowledged.Enqueue(path);
            }
        }));

    private async Task ExpectAllFilesAsync(LocalCluster cluster)
    {
        await cluster.SamePinsetAsync(TimeSpan.FromMinutes(3));
        foreach (var peer in cluster.Peers)
        {
            using var channel = Connect(peer);
            var folders = new FolderService.FolderServiceClient(channel);
            var content = new ContentService.ContentServiceClient(channel);
            Assert.Single(Assert.Single((await folders.ListFoldersAsync(new())).Folders).Heads);
            var files = await content.ListDirectory(new() { Cid = "crowd", Recursive = true }).ResponseStream.ReadAllAsync()
                .Where(entry => entry.Type == EntryType.File)
                .Select(entry => ($"{entry.Directory}/{entry.Name}".TrimStart('/'), (int)entry.SizeBytes)).ToListAsync();
            Assert.Equal(_acknowledged.Select(path => (path, path.Length)).Order(), files.Order());
            var last = content.ReadContent(new() { Cid = "crowd", Path = _acknowledged.Last() }).ResponseStream.ReadAllAsync();
            Assert.Equal(_acknowledged.Last(), (await last.SingleAsync()).Data.ToStringUtf8());
        }
    }
}
