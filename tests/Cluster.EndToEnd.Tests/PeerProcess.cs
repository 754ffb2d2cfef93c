using System.Diagnostics;
using System.Globalization;
using System.Text;
using System.Text.Json.Nodes;
using System.Threading.Channels;
using Cluster.EndToEnd.Tests.Clusters;
using Cluster.EndToEnd.Tests.Modest;
using Cluster.Testing.LocalIpfs;

namespace Cluster.EndToEnd.Tests;

/// <summary>
/// A peer as a user has it: <c>ipfs-cluster-service init</c> in a folder of its own, <c>daemon</c>, its five services. Its ports are its
/// own until it is disposed; what it logs is kept for the report of a failing test.
/// </summary>
public sealed class PeerProcess : IProxiedPeer, IAsyncDisposable
{
    internal const int GatewayPortOffset = 5;

    private static readonly TimeSpan ReadyDeadline = TimeSpan.FromMinutes(4);

    private readonly StringBuilder log = new();
    private readonly Channel<string> lines = Channel.CreateUnbounded<string>();
    private readonly PortReservation ports;
    private string[] launcher = [];
    private Process? daemon;

    private PeerProcess(string folder, PortReservation ports)
    {
        Folder = folder;
        this.ports = ports;
        Http = NewClient();
    }

    /// <summary>The configuration folder.</summary>
    public string Folder { get; }

    public int RestPort => ports.First;

    /// <summary>Loopback port for other peers.</summary>
    public int SwarmPort => ports.First + 1;

    /// <inheritdoc/>
    int? IProxiedPeer.NetworkProcess => Runs && Services().TryGetValue("cluster-consens", out var pid) ? pid : null;

    /// <summary>Its peer id.</summary>
    public string Id { get; private set; } = "";

    /// <summary>Whether the supervisor runs.</summary>
    public bool Runs => daemon is { HasExited: false };

    public Uri Rest => new($"http://127.0.0.1:{RestPort}/");

    /// <summary>Address of the Pinning Service API.</summary>
    public Uri PinningService => new($"http://127.0.0.1:{ports.First + 3}/");

    /// <summary>Address of its IPFS proxy.</summary>
    public Uri Proxy => new($"http://127.0.0.1:{ports.First + 2}/");

    public HttpClient Http { get; private set; }

    /// <summary>The URL of its content gateway, if it has one.</summary>
    public string Gateway => $"http://127.0.0.1:{RestPort + GatewayPortOffset}";

    /// <summary>The multiaddress at which other peers reach it directly.</summary>
    public string Address => $"/ip4/127.0.0.1/tcp/{SwarmPort}/p2p/{Id}";

    /// <summary>Variables of the environment for the next start.</summary>
    public Dictionary<string, string> Variables { get; } = new(StringComparer.Ordinal);

    /// <summary>The executable for the next start.</summary>
    public string Program { get; set; } = PublishedPrograms.Service;

    /// <summary>The process id of the supervisor.</summary>
    public int Pid => daemon?.Id ?? throw new InvalidOperationException("The peer does not run.");

    public string Log
    {
        get
        {
            lock (log) return log.ToString();
        }
    }

    /// <summary>Initialises a folder for a peer that does not run yet. Tests call <see cref="ClusterBuilder"/>.</summary>
    internal static async Task<PeerProcess> InitialiseAsync(
        string ipfsApi, string? program, ModestMachine? machine, Action<JsonObject> configure)
    {
        var folder = machine?.CreateFolder("peer-") ?? Directory.CreateTempSubdirectory("cluster-peer-").FullName;
        var peer = new PeerProcess(folder, PortReservation.Take()) { Program = program ?? PublishedPrograms.Service };
        peer.launcher = machine?.Launcher ?? [];
        var init = await PublishedPrograms.RunAsync(peer.Program, ["--config", folder, "init", "--force"]);
        Assert.True(init.ExitCode == 0, $"init failed: {init.Output}");
        await peer.ConfigureAsync(json =>
        {
            peer.UseOwnPorts(json, ipfsApi);
            configure(json);
        });
        await peer.ReadIdentityAsync();
        return peer;
    }

    /// <summary>Uses the configuration folder of another, stopped peer, with ports and an IPFS daemon of its own.</summary>
    public static async Task<PeerProcess> OpenAsync(string folder, string ipfsApi)
    {
        var peer = new PeerProcess(folder, PortReservation.Take());
        await peer.ConfigureAsync(json => peer.UseOwnPorts(json, ipfsApi));
        await peer.ReadIdentityAsync();
        return peer;
    }

    /// <summary>Changes the configuration, for the next start.</summary>
    public async Task ConfigureAsync(Action<JsonObject> configure)
    {
        var path = Path.Combine(Folder, "service.json");
        var json = JsonNode.Parse(await File.ReadAllTextAsync(path))!.AsObject();
        configure(json);
        await File.WriteAllTextAsync(path, json.ToJsonString(new() { WriteIndented = true }));
    }

    /// <summary>Starts the peer and waits until it is READY.</summary>
    public async Task StartDaemonAsync(params string[] options)
    {
        while (lines.Reader.TryRead(out _)) { } // output of the last run
        string[] command = [.. launcher, Program, "--config", Folder, "daemon", .. options];
        daemon = PublishedPrograms.Start(command[0], command[1..], Take, Take, variables: Variables);
        using var deadline = new CancellationTokenSource(ReadyDeadline);
        try
        {
            await foreach (var line in lines.Reader.ReadAllAsync(deadline.Token))
            {
                if (!line.Contains("IPFS Cluster is READY", StringComparison.Ordinal)) continue;
                return;
            }
        }
        catch (OperationCanceledException)
        {
            Assert.Fail($"The peer was not READY within {ReadyDeadline}. It said:\n{Log}");
        }
    }

    /// <summary>Starts the peer, which joins the cluster of another one.</summary>
    public Task JoinAsync(PeerProcess member) => StartDaemonAsync("--bootstrap", member.Address);

    /// <summary>Runs a command of this version on the data of the stopped peer.</summary>
    public async Task RunOfflineAsync(params string[] command)
    {
        var run = await PublishedPrograms.RunAsync(PublishedPrograms.Service, ["--config", Folder, .. command]);
        Assert.True(run.ExitCode == 0, run.Output);
    }

    /// <summary>The five services: process name to process id.</summary>
    public IReadOnlyDictionary<string, int> Services() => ProcessTable.ChildrenOf(Pid)
        .Where(child => child.Name.StartsWith("cluster-", StringComparison.Ordinal))
        .GroupBy(child => child.Name).ToDictionary(group => group.Key, group => group.Last().Pid);

    /// <summary>Stops the peer with SIGINT, as a user does; returns the exit code.</summary>
    public async Task<int> StopDaemonAsync()
    {
        var process = daemon ?? throw new InvalidOperationException("The peer does not run.");
        ProcessTable.Signal(process.Id, ProcessTable.SigInt);
        using var deadline = new CancellationTokenSource(TimeSpan.FromMinutes(3));
        await process.WaitForExitAsync(deadline.Token);
        daemon = null;
        return process.ExitCode;
    }

    /// <summary>Kills the supervisor itself; its services must end with it.</summary>
    public async Task KillDaemonAsync()
    {
        var process = daemon ?? throw new InvalidOperationException("The peer does not run.");
        var services = Services().Values.ToArray();
        ProcessTable.Signal(process.Id, ProcessTable.SigKill);
        await process.WaitForExitAsync();
        daemon = null;
        await ProcessTable.WaitForEndAsync(services, TimeSpan.FromMinutes(2));
    }

    /// <summary>A client with connections of its own, for use while the gateway is being killed.</summary>
    public HttpClient NewClient() => new(new SocketsHttpHandler { PooledConnectionLifetime = TimeSpan.FromMinutes(5) })
    {
        BaseAddress = Rest,
        Timeout = TimeSpan.FromMinutes(2),
    };

    public async ValueTask DisposeAsync()
    {
        Http.Dispose();
        if (daemon is { HasExited: false })
        {
            try
            {
                await StopDaemonAsync();
            }
            catch (OperationCanceledException)
            {
                await KillDaemonAsync();
            }
        }
        ports.Dispose();
        Directory.Delete(Folder, recursive: true);
    }

    private void UseOwnPorts(JsonObject json, string ipfsApi)
    {
        json["cluster"]!["listen_multiaddress"] = new JsonArray($"/ip4/127.0.0.1/tcp/{SwarmPort}");
        json["cluster"]!["mdns_interval"] = "0s";
        json["api"]!["restapi"]!["http_listen_multiaddress"] = $"/ip4/127.0.0.1/tcp/{RestPort}";
        json["api"]!["ipfsproxy"]!["listen_multiaddress"] = $"/ip4/127.0.0.1/tcp/{ports.First + 2}";
        json["api"]!["ipfsproxy"]!["node_multiaddress"] = ipfsApi;
        json["api"]!["pinsvcapi"]!["http_listen_multiaddress"] = $"/ip4/127.0.0.1/tcp/{ports.First + 3}";
        json["ipfs_connector"]!["ipfshttp"]!["node_multiaddress"] = ipfsApi;
        json["observations"]!["metrics"]!["prometheus_endpoint"] = $"/ip4/127.0.0.1/tcp/{ports.First + 4}";
    }

    private async Task ReadIdentityAsync()
    {
        var identity = JsonNode.Parse(await File.ReadAllTextAsync(Path.Combine(Folder, "identity.json")))!;
        Id = identity["id"]!.GetValue<string>();
    }

    private void Take(string line)
    {
        lock (log) log.AppendLine(CultureInfo.InvariantCulture, $"{line}");
        lines.Writer.TryWrite(line);
    }
}
