using System.Globalization;
using System.Security.Cryptography;
using System.Text.Json.Nodes;
using Cluster.EndToEnd.Tests.Clusters;
using Cluster.Testing.LocalIpfs;
using static Cluster.EndToEnd.Tests.Recovery.CollectingClient;

namespace Cluster.EndToEnd.Tests.Recovery;

/// <summary>A peer with its own Kubo collects in a loop, while clients write, processes are killed and the power fails.</summary>
[Trait("Category", "Long")]
public sealed partial class OwnCollectionTests(ITestOutputHelper output) : IAsyncLifetime
{
    private const string Power = "power";
    private const string Supervisor = "supervisor";

    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(3);
    private static readonly TimeSpan QuietRound = TimeSpan.FromSeconds(15);

    private readonly PortReservation _ports = PortReservation.Take();
    private LoopDisk _disk = null!;
    private IpfsDaemon _source = null!;
    private PeerProcess _peer = null!;
    private CollectingClient[] _clients = [];
    private int _deleted;

    /// <summary>The supervisor's children at the last fault.</summary>
    private int[] _children = [];

    private Uri Kubo => new($"http://127.0.0.1:{_ports.First}/api/v0/");

    private string Trash => Path.Combine(_peer.Folder, "ipfs", "blocks", ".trash");

    public async ValueTask InitializeAsync() => _disk = await LoopDisk.CreateAsync();

    public async ValueTask DisposeAsync()
    {
        foreach (var part in new IAsyncDisposable?[] { _peer, _source, _disk }.OfType<IAsyncDisposable>())
            await part.DisposeAsync();
        _ports.Dispose();
    }

    [MountFact]
    public async Task Nothing_acknowledged_is_lost_and_no_upload_fails_beside_a_loop_of_collections()
    {
        await CreateAsync();
        var given = Environment.GetEnvironmentVariable("FAULT_COUNT");
        var rounds = int.TryParse(given, CultureInfo.InvariantCulture, out var count) ? count : 14;
        string[] victims = ["cluster-connect", "ipfs", Power, "cluster-tracker", "cluster-consens", "cluster-gateway", Power];
        await RunRoundAsync(victim: null);
        for (var round = 0; round < rounds; round++)
            await RunRoundAsync(victims[round % victims.Length]);
        await RunRoundAsync(victim: null);

        var ways = _clients.SelectMany(static client => client.Acknowledged)
            .GroupBy(static way => way.Key, static way => way.Value).ToList();
        output.WriteLine($"{_deleted} blocks deleted; {string.Join(", ", ways.Select(static way => $"{way.Key}: {way.Sum()}"))}");
        output.WriteLine($"{_peer.Log.Split("Kubo collects the garbage").Length - 1} collections were left to Kubo");
        Assert.Equal(8, ways.Count);
        Assert.InRange(_deleted, 200, int.MaxValue);
    }

    private async Task CreateAsync()
    {
        _source = await IpfsDaemon.StartAsync(new IpfsDaemonOptions { Implementation = IpfsImplementation.Kubo });
        _peer = await ClusterBuilder.DefaultPeers().CreatePeerAsync($"/ip4/127.0.0.1/tcp/{_ports.First}");
        _peer.Variables["CLUSTER_KUBO_BINARY"] = KuboCommand.Executable;
        _peer.Variables["CLUSTER_KUBO_GATEWAYMULTIADDRESS"] = $"/ip4/127.0.0.1/tcp/{_ports.First + 1}";
        _peer.Variables["CLUSTER_REPLICAS_UNPINGRACE"] = "0s";
        await _disk.AdoptAsync(_peer.Folder);
        await StartAsync();
        await _disk.SyncAsync();
        byte[][] chunks = [.. Enumerable.Range(0, 400).Select(static _ => RandomNumberGenerator.GetBytes(ChunkBytes))];
        _clients = [.. Enumerable.Range(0, 5).Select(i => new CollectingClient(_peer, Kubo, _source.ApiUri, chunks, isDirect: i < 2))];
        await Task.WhenAll(_clients.Select(static client => client.PrepareAsync()));
    }

    private Task StartAsync() => _peer.StartDaemonAsync("--init", "--with-ipfs", "--ipfs-network", "local");

    /// <summary>Lets all work for a while, or until a victim is struck within a few steps of the move of a batch.</summary>
    private async Task RunRoundAsync(string? victim)
    {
        await RecoverAsync();
        using var ended = new CancellationTokenSource();
        Task[] work =
            [RepeatAsync(CollectAsync, pause: 0), .. _clients.Select((client, i) => RepeatAsync(client.StepAsync, i < 2 ? 1500 : 300))];
        await Task.Delay(victim is null ? QuietRound : TimeSpan.FromSeconds(3));
        if (victim is not null)
        {
            await WaitForMoveAsync();
            await Task.Delay(Random.Shared.Next(2) * Random.Shared.Next(60));
        }

        await ended.CancelAsync();
        if (victim is not null)
            await StrikeAsync(victim);
        await Task.WhenAll(work);
        if (victim is null)
            await Task.WhenAll(_clients.Select(static client => client.CheckAsync()));

        async Task RepeatAsync(Func<Task> step, int pause)
        {
            try
            {
                while (!ended.IsCancellationRequested)
                {
                    await step();
                    await Task.Delay(Random.Shared.Next(pause));
                }
            }
            catch (HttpRequestException error) when (victim is not null && ended.IsCancellationRequested)
            {
                output.WriteLine($"{victim}: {error.Message}");
            }
        }
    }

    private async Task WaitForMoveAsync()
    {
        var moved = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        using var watcher = new FileSystemWatcher(Trash);

        // The probe of each batch passes through the trash too, so some faults strike before the move.
        var files = Random.Shared.Next(1, 12);
        watcher.Created += (_, _) => _ = Interlocked.Decrement(ref files) <= 0 && moved.TrySetResult();
        watcher.EnableRaisingEvents = true;
        await moved.Task.WaitAsync(Patience);
    }

    private async Task StrikeAsync(string victim)
    {
        var children = ProcessTable.ChildrenOf(_peer.Pid).ToList();
        _children = [.. children.Select(static child => child.Pid)];
        if (victim == Power)
        {
            await CutPowerAsync();
            return;
        }

        var pid = victim == Supervisor ? _peer.Pid : children.Last(child => child.Name == victim).Pid;
        ProcessTable.Signal(pid, ProcessTable.SigKill);
        await Eventually.HoldsAsync(
            Patience, () => Task.FromResult((victim == Supervisor ? _peer.Runs : ProcessTable.Runs(pid)) ? $"{victim} runs" : null));

        // A new Kubo does not know the source, and a pin through the proxy waits for its copy.
        if (victim == "ipfs")
            await Eventually.HoldsAsync(Patience, async () => (await Record.ExceptionAsync(ConnectSourceAsync))?.Message, () => _peer.Log);
    }

    private Task ConnectSourceAsync() => CallAsync(HttpMethod.Post, new(Kubo, $"swarm/connect?arg={_source.SwarmAddresses[0]}"));

    private async Task CutPowerAsync()
    {
        Array.ForEach([_peer.Pid, .. _children], static pid => ProcessTable.Signal(pid, ProcessTable.SigStop));
        _disk.CutPower();
        Array.ForEach(_children, static pid => ProcessTable.Signal(pid, ProcessTable.SigKill));
        await _peer.KillDaemonAsync();
        await _disk.RestorePowerAsync();
        output.WriteLine($"{Directory.GetFiles(Trash).Length} files are in the trash after a power cut");
    }

    /// <summary>Waits until the peer works again, and reads all that it has acknowledged.</summary>
    private async Task RecoverAsync()
    {
        if (!_peer.Runs)
        {
            await ProcessTable.WaitForEndAsync(_children, Patience);
            await StartAsync();
        }

        await Eventually.HoldsAsync(Patience, async () => (await Record.ExceptionAsync(UsePeerAsync))?.Message, () => _peer.Log);
        foreach (var client in _clients)
            await client.CheckAsync();
    }

    private async Task UsePeerAsync()
    {
        await ConnectSourceAsync();
        Assert.Equal(5, _peer.Services().Count);
        await CollectAsync();
        await CallAsync(HttpMethod.Post, new(_peer.Rest, "add"), "the peer takes uploads again"u8.ToArray());
        Assert.Empty(Directory.GetFiles(Trash));
    }

    private async Task CollectAsync()
    {
        var answer = await CallAsync(HttpMethod.Post, new(_peer.Rest, "ipfs/gc?local=true"));
        var result = JsonNode.Parse(answer)!["peer_map"]!.AsObject().Single().Value!;
        if (result["error"]?.ToString() is { Length: > 0 } error)
            throw new HttpRequestException(error);
        var keys = result["keys"]?.AsArray() ?? [];
        Assert.All(keys, static key => Assert.Empty(key!["error"]?.ToString() ?? ""));
        Interlocked.Add(ref _deleted, keys.Count);
    }
}
