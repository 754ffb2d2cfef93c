using System.Collections.Concurrent;
using System.Security.Cryptography;
using System.Text.Json.Nodes;
using Cluster.EndToEnd.Tests.Clusters;
using Cluster.Testing.LocalIpfs;
using Ipld;

namespace Cluster.EndToEnd.Tests.Recovery;

/// <summary>A peer and its Kubo lose power, and with it the page cache, which a kill leaves intact.</summary>
[Trait("Category", "Long")]
public sealed class PowerCutTests : IAsyncLifetime
{
    private const int Cuts = 2;

    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(3);
    private static readonly HttpClient Http = new();

    private readonly ConcurrentDictionary<string, byte[]> _kept = new();
    private readonly ConcurrentBag<string> _removed = [];
    private LoopDisk _disk = null!;
    private IpfsDaemon _ipfs = null!;
    private PeerProcess _peer = null!;

    public async ValueTask InitializeAsync() => _disk = await LoopDisk.CreateAsync();

    public async ValueTask DisposeAsync()
    {
        foreach (var part in new IAsyncDisposable?[] { _peer, _ipfs, _disk }.OfType<IAsyncDisposable>())
            await part.DisposeAsync();
    }

    [MountFact]
    public async Task Acknowledged_uploads_and_unpins_outlast_power_cuts()
    {
        await StartAsync(syncsBlocks: true);
        for (var cut = 0; cut < Cuts; cut++)
        {
            await CutPowerDuringAsync(() => KeepAsync(300), () => KeepAsync(600_000), AddAndRemoveAsync);
            await CheckAsync();
        }
    }

    [MountFact]
    public async Task A_power_cut_during_healing_costs_no_good_block()
    {
        await StartAsync(syncsBlocks: true);
        var cid = await KeepAsync(1_000_000);
        var leaves = (await CallKuboAsync($"refs?arg={cid}")).Split('\n', StringSplitOptions.RemoveEmptyEntries)
            .Select(static line => (string)JsonNode.Parse(line)!["Ref"]!).ToList();
        var file = Directory.EnumerateFiles(Path.Combine(_ipfs.Repository, "blocks"), "*.data", SearchOption.AllDirectories)
            .Single(path => CidPrefix.V1.Sum(Multicodec.Raw, File.ReadAllBytes(path)).ToString() == leaves[0]);
        using var journal = new FileSystemWatcher(Directory.CreateDirectory(Path.Combine(_peer.Folder, "healing")).FullName, "*.json");
        var suspending = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        journal.Renamed += (_, _) => suspending.TrySetResult();
        journal.EnableRaisingEvents = true;
        await File.WriteAllTextAsync(file, "rot");
        await _disk.SyncAsync();

        // The upload brings the good bytes.
        var healing = AddAsync(_kept[cid]);
        await suspending.Task.WaitAsync(Patience);
        await CutPowerAsync(healing, within: TimeSpan.FromMilliseconds(100));

        await CollectAsync();
        foreach (var block in leaves.Skip(1).Append(cid))
            await CallKuboAsync($"block/stat?arg={block}&offline=true");
        await AddAsync(_kept[cid]);
        await CheckAsync();
    }

    [MountFact]
    public Task A_power_cut_during_a_collection_costs_no_content() => CutCollectionsAsync(syncsBlocks: true);

    [MountFact]
    public Task The_same_holds_for_a_Kubo_that_does_not_sync_its_blocks() => CutCollectionsAsync(syncsBlocks: false);

    private async Task CutCollectionsAsync(bool syncsBlocks)
    {
        await StartAsync(syncsBlocks);
        await KeepAsync(600_000);

        // No node has the leaf of this root, so every collection has to protect the root.
        var node = DagPbNode.Encode([new DagPbLink(CidPrefix.V1.Sum(Multicodec.Raw, "absent"u8), "leaf", 6)], new byte[] { 8, 1 });
        using var form = new MultipartFormDataContent { { new ByteArrayContent(node), "file", "file" } };
        var root = JsonNode.Parse(await CallKuboAsync("block/put?cid-codec=dag-pb", form))!["Key"];
        await CallAsync(HttpMethod.Post, new(_peer.Rest, $"pins/{root}"));
        await _disk.SyncAsync();
        for (var cut = 0; cut < Cuts; cut++)
        {
            await CutPowerDuringAsync(CollectAsync);
            await CheckAsync();
            await CallKuboAsync($"block/stat?arg={root}&offline=true");
        }
    }

    private static async Task<string> CallAsync(HttpMethod method, Uri uri, HttpContent? body = null)
    {
        using var request = new HttpRequestMessage(method, uri) { Content = body };
        using var response = await Http.SendAsync(request);
        var text = await response.Content.ReadAsStringAsync();
        return response.IsSuccessStatusCode ? text : throw new HttpRequestException($"{uri}: {text}");
    }

    private Task<string> CallKuboAsync(string command, HttpContent? body = null) =>
        CallAsync(HttpMethod.Post, new(_ipfs.ApiUri, command), body);

    private async Task StartAsync(bool syncsBlocks)
    {
        _ipfs = await IpfsDaemon.StartAsync(new IpfsDaemonOptions
        {
            Implementation = IpfsImplementation.Kubo,
            Repository = Path.Combine(_disk.Folder, "ipfs"),
            ConfigureKubo = json => json["Datastore"]!["Spec"]!["mounts"]![0]!["sync"] = syncsBlocks,
        });
        _peer = await ClusterBuilder.DefaultPeers().CreatePeerAsync(_ipfs.ApiMultiaddress);
        await _disk.AdoptAsync(_peer.Folder);
        await _peer.StartDaemonAsync();
        await _disk.SyncAsync();
    }

    /// <summary>Repeats some steps side by side, and cuts the power once each has succeeded a few times.</summary>
    private async Task CutPowerDuringAsync(params Func<Task>[] steps)
    {
        await Task.WhenAll(steps.Select(step => RepeatAsync(step, 3)));
        await CutPowerAsync(Task.WhenAll(steps.Select(step => RepeatAsync(step, int.MaxValue))), within: TimeSpan.FromSeconds(1));

        static async Task RepeatAsync(Func<Task> step, int times)
        {
            for (var i = 0; i < times; i++)
                await step();
        }
    }

    /// <summary>Cuts the power at a random moment, which the work need not survive, and starts everything again.</summary>
    private async Task CutPowerAsync(Task work, TimeSpan within)
    {
        int[] processes = [_ipfs.ProcessId, .. _peer.Services().Values];
        await Task.Delay(within * Random.Shared.NextDouble());
        Assert.Null(work.Exception);
        Array.ForEach([_peer.Pid, .. processes], static pid => ProcessTable.Signal(pid, ProcessTable.SigStop));
        _disk.CutPower();
        Array.ForEach(processes, static pid => ProcessTable.Signal(pid, ProcessTable.SigKill));
        await _peer.KillDaemonAsync();
        await _ipfs.KillAsync();
        await work.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await _disk.RestorePowerAsync();
        await _ipfs.RestartAsync();

        // The start of the test's Kubo has rewritten its configuration.
        await _disk.SyncAsync();
        await _peer.StartDaemonAsync();
    }

    private async Task<string> AddAsync(byte[] content)
    {
        using var form = new MultipartFormDataContent { { new ByteArrayContent(content), "file", "file" } };
        var added = await CallAsync(HttpMethod.Post, new(_peer.Rest, "add?cid-version=1&stream-channels=false"), form);
        return (string)JsonNode.Parse(added)![0]!["cid"]!;
    }

    private async Task<string> KeepAsync(int bytes)
    {
        var content = RandomNumberGenerator.GetBytes(bytes);
        var cid = await AddAsync(content);
        _kept[cid] = content;
        return cid;
    }

    private async Task AddAndRemoveAsync()
    {
        var cid = await AddAsync(RandomNumberGenerator.GetBytes(4096));
        await CallAsync(HttpMethod.Delete, new(_peer.Rest, $"pins/{cid}"));
        _removed.Add(cid);
    }

    private async Task CollectAsync() =>
        Assert.DoesNotMatch("\"error\":\"[^\"]", await CallAsync(HttpMethod.Post, new(_peer.Rest, "ipfs/gc?local=true")));

    private async Task CheckAsync()
    {
        await Eventually.HoldsAsync(
            Patience,
            async () => _removed.FirstOrDefault((await CallKuboAsync("pin/ls?type=recursive")).Contains) is { } cid ? $"{cid} stays" : null,
            () => _peer.Log);
        await CollectAsync();
        var listed = await CallAsync(HttpMethod.Get, new(_peer.Rest, "allocations"));
        Assert.All(_removed, cid => Assert.DoesNotContain(cid, listed));
        foreach (var (cid, content) in _kept)
        {
            Assert.Contains(cid, listed);
            using var response = await Http.PostAsync(new Uri(_ipfs.ApiUri, $"cat?arg={cid}&offline=true"), null);
            Assert.Equal(content, await response.Content.ReadAsByteArrayAsync());
        }
    }
}
