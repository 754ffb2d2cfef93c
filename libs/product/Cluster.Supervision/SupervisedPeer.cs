using Cluster.Hosting;
using Cluster.Hosting.Clients;
using Cluster.Hosting.Configuration;
using Cluster.Hosting.Discovery;
using Cluster.Hosting.Lifetime;
using Cluster.Hosting.Stores;
using Cluster.Model.Configuration;
using Microsoft.Extensions.Logging;

namespace Cluster.Supervision;

/// <summary>The configuration folder and the loaded configuration of a peer to start.</summary>
public sealed record PeerStartInfo(ConfigurationFolder Folder, ClusterConfiguration Configuration)
{
    /// <summary>The configuration as JSON if the services cannot read it from <c>service.json</c>; otherwise null.</summary>
    public string? ConfigurationText { get; init; }

    /// <summary>Log levels of the services, in the format of <c>--loglevel</c>.</summary>
    public string LogLevels { get; init; } = "";

    /// <summary>Whether the services log at debug level.</summary>
    public bool Debug { get; init; }

    /// <summary>Additional environment variables of the services. They override those of this process.</summary>
    public IReadOnlyDictionary<string, string> ServiceEnvironment { get; init; } = new Dictionary<string, string>();

    /// <summary>The IPFS daemon to run beside the services; null for none.</summary>
    public IpfsStartInfo? Ipfs { get; init; }

    /// <summary>The stores without which the peer must not go on; null if they are not watched.</summary>
    public StoreCheck? Stores { get; init; }

    /// <summary>Called when the peer is ready.</summary>
    public Action? OnReady { get; init; }

    /// <summary>Called after the log has said that the peer is ready.</summary>
    public Action? OnAnnounced { get; init; }
}

/// <summary>
/// A peer whose services run as child processes. Create it before loading the configuration: it handles signals from then on.
/// </summary>
public sealed class SupervisedPeer : IDisposable
{
    private readonly ShutdownSignals _signals;
    private Supervisor? _supervisor;
    private IpfsSupervisor? _ipfs;

    /// <summary>Starts to handle signals.</summary>
    public SupervisedPeer() => _signals = new ShutdownSignals(
        static text => Console.Error.WriteLine(text),
        () =>
        {
            _supervisor?.KillAll();
            _ipfs?.Kill();
            Environment.Exit(1);
        });

    /// <summary>Canceled by the first signal.</summary>
    public CancellationToken Stop => _signals.Stop;

    /// <summary>After <see cref="RunAsync"/>, the first reason why a service could not start; null if none is known.</summary>
    public string? StartFailure { get; private set; }

    /// <summary>After <see cref="RunAsync"/>, the error of a store whose loss has ended the peer; otherwise null.</summary>
    public StartupException? LostStore => _supervisor?.LostStore;

    /// <summary>Runs the services until a signal, or until one of them stops the peer. The caller holds the lock of the folder.</summary>
    /// <param name="start">The peer.</param>
    /// <param name="environment">The environment of this process.</param>
    /// <param name="loggers">Creates the loggers.</param>
    /// <returns>The exit code.</returns>
    public async Task<int> RunAsync(PeerStartInfo start, IReadOnlyDictionary<string, string> environment, ILoggerFactory loggers)
    {
        ArgumentNullException.ThrowIfNull(start);
        ArgumentNullException.ThrowIfNull(environment);
        ArgumentNullException.ThrowIfNull(loggers);
        if (start.Ipfs is null)
            return await RunServicesAsync(start, environment, loggers);
        return await RunWithIpfsAsync(start.Ipfs, () => RunServicesAsync(start, environment, loggers), loggers);
    }

    /// <summary>Runs Kubo around some work, for a peer that needs Kubo before it has its configuration.</summary>
    public Task<int> RunWithIpfsAsync(IpfsStartInfo ipfs, Func<Task<int>> run, ILoggerFactory loggers)
    {
        _ipfs = new IpfsSupervisor(ipfs, TimeProvider.System, loggers.CreateLogger("service"));
        return _ipfs.RunAsync(run, _signals.Stop);
    }

    private async Task<int> RunServicesAsync(PeerStartInfo start, IReadOnlyDictionary<string, string> environment, ILoggerFactory loggers)
    {
        using var sockets = SocketFolderLease.Acquire(start.Folder.Root);
        var endpoints = new ServiceEndpoints(start.Folder.Root, environment.GetValueOrDefault);

        // A peer that was killed may have left one.
        _ = StartFailureFile.Take(endpoints);
        var variables = ServiceVariables(start, environment);
        if (start.ConfigurationText is not null)
        {
            var path = Path.Combine(endpoints.SocketFolder, "fetched.json");
            ConfigurationFolder.WriteSecret(path, start.ConfigurationText);
            variables[ConfigurationFile.FetchedVariable] = path;
        }

        var token = ServiceToken.Load(start.Folder, environment.GetValueOrDefault);
        if (token is null && ServiceName.All.Any(service => endpoints.Get(service) is ServiceEndpoint.Tcp))
            token = ServiceToken.WriteRandom(start.Folder);
        using var consul = ConsulAgent.FromEnvironment(environment.GetValueOrDefault, start.Configuration.Cluster.PeerName);
        using var channels = new ServiceChannels(endpoints, token, ServiceTls.FromEnvironment(environment.GetValueOrDefault), consul: consul);
        await using var ports = new KuboPortRelay(TimeProvider.System, loggers.CreateLogger("service"));
        if (start.Ipfs is { } ipfs)
        {
            foreach (var port in ipfs.Ports)
                ports.Listen(port);
            ports.Follow(channels.For(ServiceName.Consensus));
        }

        var systemd = new SystemdNotifier(environment.GetValueOrDefault, loggers.CreateLogger("service"));
        _supervisor = new Supervisor(variables, new ReadinessCheck(channels), new LivenessCheck(channels, TimeProvider.System), systemd, loggers, TimeProvider.System)
        {
            LeavesOnShutdown = start.Configuration.Cluster.LeaveOnShutdown,
            Stores = start.Stores,
            OnReady = start.OnReady,
            OnAnnounced = start.OnAnnounced,
        };
        using var trimmer = new IdleMemoryTrimmer();
        await trimmer.StartAsync(_signals.Stop);
        var code = await _supervisor.RunAsync(_signals.Stop);
        await trimmer.StopAsync(CancellationToken.None);
        StartFailure = StartFailureFile.Take(endpoints) ?? _supervisor.StartFailure;
        return code;
    }

    /// <inheritdoc/>
    public void Dispose() => _signals.Dispose();

    private static Dictionary<string, string> ServiceVariables(PeerStartInfo start, IReadOnlyDictionary<string, string> environment)
    {
        var variables = new Dictionary<string, string>(start.ServiceEnvironment, StringComparer.Ordinal)
        {
            [ServiceOptions.SupervisedVariable] = "1",
            [ServiceOptions.FolderVariable] = start.Folder.Root,
            [ServiceOptions.LogLevelVariable] = start.LogLevels,
            [ServiceOptions.DebugVariable] = start.Debug ? "1" : "0",
        };
        // Five runtimes on one machine: no debugger's sockets and threads, and heaps that are collected before they grow (4 MiB).
        // The C library would make up to eight arenas a core. Each keeps what RocksDB has freed in it, and reserves 64 MiB of addresses.
        (string, string)[] defaults = [("DOTNET_EnableDiagnostics", "0"), ("DOTNET_GCgen0size", "400000"), ("MALLOC_ARENA_MAX", "2")];
        foreach (var (name, value) in defaults)
        {
            if (!environment.ContainsKey(name))
                variables[name] = value;
        }

        return variables;
    }
}
