using Cluster.CommandLine;
using Cluster.Hosting;
using Cluster.Hosting.Configuration;
using Cluster.Hosting.Stores;
using Cluster.Model;
using Cluster.Model.Configuration;
using Cluster.Service.Configuration;
using Cluster.Service.Setup;
using Cluster.Supervision;
using Microsoft.Extensions.Logging;

namespace Cluster.Service.Commands;

/// <summary><c>daemon</c>: checks the configuration folder, then runs the services until a signal.</summary>
internal static class DaemonCommand
{
    public static Command Create() => new("daemon", "run the peer until Ctrl-C or SIGTERM")
    {
        Description = """
            Runs a peer beside an IPFS daemon. With --init and --with-ipfs it needs
            nothing but Kubo's program "ipfs", from the PATH or else from the package:

              ipfs-cluster-service daemon --init --with-ipfs
            """,
        Arguments = " ",
        MaxArguments = 0,
        Options =
        [
            Option.Boolean("has no effect: data is migrated whenever it is needed", "upgrade", "u"),
            Option.Text("join the cluster of these peers: addresses with /p2p/ID, with commas", "bootstrap", "j"),
            Option.Boolean("leave the cluster at the stop, as with leave_on_shutdown", "leave", "x") with { Hidden = true },
            Option.Text("crdt or raft: the mode of a new configuration, or of one that has both", "consensus"),
            Option.Boolean("serve metrics for Prometheus", "stats"),
            Option.Boolean("send traces by OpenTelemetry", "tracing"),
            Option.Boolean("in CRDT mode, keep the peers of --bootstrap out of the trusted ones", "no-trust"),
            Option.Boolean("begin with an empty pinset although there is data of v1.1.6", "start-empty") with { Hidden = true },
            .. SetupOptions.Flags,
        ],
        Action = CommandContext.WithErrorHandling(RunAsync),
    };

    private static async Task<int> RunAsync(Invocation invocation, CommandContext run, CancellationToken cancellationToken)
    {
        using var peer = new SupervisedPeer();
        var logger = run.Loggers.CreateLogger("service");
        DaemonLog.Initializing(logger);
        var bootstrap = CheckBootstrap(invocation.Text("bootstrap"));
        var options = await SetupOptions.ParseAsync(invocation, cancellationToken);
        PeerOwner.Assume(run.Folder, invocation.Error.WriteLine, listens: true);
        using var held = ExecutionLock.Acquire(run.Folder.Root);

        var environment = ServiceEnvironment(invocation, run, bootstrap);
        var setup = new PeerSetup(run.Folder, options, invocation.Channels.Environment, invocation.Error.WriteLine);
        if (options.Init)
            setup.CreateConfiguration();
        LoadedConfiguration loaded;
        using var loading = CancellationTokenSource.CreateLinkedTokenSource(peer.Stop, cancellationToken);
        try
        {
            loaded = await ConfigurationFile.LoadAsync(
                run.Folder.Root,
                Merged(invocation.Channels.Environment, environment),
                checkTlsFiles: true,
                line => ConfigurationLogWriter.Write(run.Loggers, line, alreadySaid: false),
                loading.Token);
        }
        catch (OperationCanceledException) when (peer.Stop.IsCancellationRequested)
        {
            // Interrupted while the configuration was fetched.
            return 0;
        }

        var configuration = loaded.Configuration;
        const string unprotected = "Cluster secret is empty, cluster will start on unprotected network.";
        if (configuration.Cluster.Secret.IsEmpty && !configuration.Log.Any(static line => line.Message == unprotected))
            ConfigurationLogWriter.Write(run.Loggers, new ConfigurationLogLine("WARN", "cluster", unprotected), alreadySaid: false);
        ConfigurationLogWriter.Write(run.Loggers, new ConfigurationLogLine("DEBUG", "service", $"Configuration:\n{configuration.ToDisplayJson()}\n"), alreadySaid: false);
        var ignored = IgnoredInput.ListAtStart(invocation, configuration);
        environment[IgnoredInputNotes.Variable] = IgnoredInputNotes.Format(ignored);
        foreach (var text in ignored)
            ConfigurationLogWriter.Write(run.Loggers, new ConfigurationLogLine("WARN", "config", text), alreadySaid: false);
        var ownRepository = options.WithIpfs ? new KuboRepository(configuration).Root : null;
        var stores = new StoreCheck(configuration, ownRepository);
        if (stores.FindFault() is { } fault)
            DaemonLog.StoreMissing(logger, fault.Description);
        stores.Require();
        if (options.Init)
            setup.Complete(configuration);
        if (!options.WithIpfs && new KuboRepository(configuration) is { Exists: true } repository)
            DaemonLog.KuboNotStarted(logger, repository.Root);
        _ = IdentityLoader.Load(run.Folder.Root, invocation.Channels.Environment, invocation.Error.WriteLine);
        if (configuration.Consensus.Length == 0)
            throw new StartupException("creating state manager", "could not determine the consensus component");
        if (configuration.Consensus == "crdt")
        {
            if (configuration.Datastore.Length == 0)
                throw new StartupException("creating datastore", "unknown datastore");
            DaemonLog.Datastore(logger);
        }

        if (!configuration.RunsDiskInformer && !configuration.RunsPinQueueInformer && !configuration.RunsTagsInformer)
            throw new StartupException("starting cluster", "no informers are passed");

        var joining = setup.FindPendingJoin();
        if (joining is not null)
            environment.TryAdd(ServiceOptions.BootstrapVariable, joining);
        IpfsStartInfo? ipfs = null;
        try
        {
            if (options.WithIpfs)
                ipfs = await new KuboSetup(configuration, setup.Kubo, invocation.Channels.Environment, invocation.Error.WriteLine).PrepareAsync(environment, loading.Token);
        }
        catch (OperationCanceledException) when (peer.Stop.IsCancellationRequested)
        {
            return 0;
        }

        var record = new StoreRecordFile(run.Folder.Root);
        var wasReady = false;
        var exitCode = await peer.RunAsync(
            new PeerStartInfo(run.Folder, configuration)
            {
                ConfigurationText = loaded.Fetched,
                LogLevels = run.LogLevels,
                Debug = run.Debug,
                ServiceEnvironment = environment,
                Ipfs = ipfs,
                Stores = new StoreCheck(configuration, ownRepository),
                OnReady = joining is null ? null : setup.CompleteJoin,
                OnAnnounced = () =>
                {
                    wasReady = true;
                    if (invocation.Channels.IsTerminal)
                        invocation.Error.Write(StartReport.DescribeSuccess(configuration, environment, record.Read().IsClosed));
                },
            },
            invocation.Channels.Environment,
            run.Loggers);
        if (peer.LostStore is { } lost)
        {
            await invocation.Error.PrintAsync($"The peer has stopped: {lost.Reason}\n");

            // If the record has vanished too, a restart with --init would create a new peer. This code tells systemd not to restart.
            return File.Exists(record.Location) ? 1 : StartupException.DamageExitCode;
        }

        if (exitCode != 0 && !wasReady)
            await invocation.Error.PrintAsync(StartReport.DescribeFailure(configuration, peer.StartFailure));
        return exitCode;
    }

    private static string CheckBootstrap(string list)
    {
        foreach (var item in list.Length == 0 ? [] : list.Split(','))
        {
            // The repeated word is in v1.1.6's message.
            if (!GoAddressParser.TryParseMultiaddr(item.Trim(), out _, out var error))
                throw new StartupException($"error parsing bootstrap multiaddress ({item})", error) { Cause = StartupCause.InvalidPeerAddress };
        }

        return list;
    }

    /// <summary>Returns the environment of the services, in addition to this process' own.</summary>
    private static Dictionary<string, string> ServiceEnvironment(Invocation invocation, CommandContext run, string bootstrap)
    {
        var environment = new Dictionary<string, string>(StringComparer.Ordinal);
        if (bootstrap.Length > 0)
            environment[ServiceOptions.BootstrapVariable] = bootstrap;
        if (invocation.Boolean("no-trust"))
            environment[ServiceOptions.NoTrustVariable] = "1";
        if (invocation.Boolean("start-empty"))
            environment[ServiceOptions.StartEmptyVariable] = "1";
        if (invocation.Boolean("stats"))
            environment["CLUSTER_METRICS_ENABLESTATS"] = "true";
        if (invocation.Boolean("tracing"))
            environment["CLUSTER_TRACING_ENABLETRACING"] = "true";
        if (invocation.Boolean("leave"))
            environment["CLUSTER_LEAVEONSHUTDOWN"] = "true";
        if (invocation.Text("consensus") is { Length: > 0 } consensus)
        {
            environment[ConfigurationFile.ConsensusVariable] = consensus is "crdt" or "raft"
                ? consensus
                : throw new StartupException("choosing consensus", "flag value must be set to 'raft' or 'crdt'");
        }

        return environment;
    }

    private static Dictionary<string, string> Merged(IReadOnlyDictionary<string, string> own, Dictionary<string, string> further)
    {
        var merged = new Dictionary<string, string>(own, StringComparer.Ordinal);
        foreach (var (name, value) in further)
            merged[name] = value;
        return merged;
    }
}

internal static partial class DaemonLog
{
    [LoggerMessage(EventId = 8001, Level = LogLevel.Information, Message = "Initializing. For verbose output run with \"-l debug\". Please wait...")]
    public static partial void Initializing(ILogger service);

    [LoggerMessage(EventId = 8002, Level = LogLevel.Information, Message = "Datastore backend: rocksdb")]
    public static partial void Datastore(ILogger service);

    [LoggerMessage(EventId = 8090, Level = LogLevel.Warning, Message = "the Kubo in {Folder} is not started: add --with-ipfs, unless you run it yourself")]
    public static partial void KuboNotStarted(ILogger service, string folder);

    [LoggerMessage(EventId = 8091, Level = LogLevel.Error, Message = "the peer does not start, because {Reason}")]
    public static partial void StoreMissing(ILogger service, string reason);
}
