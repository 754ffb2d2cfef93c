using System.Security.Cryptography;
using Cluster.CommandLine;
using Cluster.Hosting;
using Cluster.Hosting.Configuration;
using Cluster.Model;
using Cluster.Model.Configuration;
using Cluster.Service.Configuration;
using Libp2p;
using Microsoft.Extensions.Logging;

namespace Cluster.Service.Commands;

/// <summary><c>init</c>: writes configuration, identity and peerstore.</summary>
internal static class InitCommand
{
    public static Command Create() => new("init", "set up a new peer")
    {
        Description = HelpTexts.Get(typeof(InitCommand).Assembly, "init"),
        Arguments = "[http-source-url]",
        Options =
        [
            Option.Text("mode of the cluster: crdt or raft", "consensus") with { Default = "crdt" },
            Option.Text("section to write: pebble, badger, badger3 or leveldb; all use the same database", "datastore") with { Default = "pebble" },
            Option.Boolean("read the secret from standard input instead of making one", "custom-secret", "s"),
            Option.Text("addresses of the other peers, each with /p2p/ID, with commas", "peers"),
            Option.Boolean("replace an existing configuration without asking", "force", "f"),
            Option.Boolean("use free ports, for several peers on one machine", "randomports"),
        ],
        Action = CommandContext.WithErrorHandling(RunAsync),
    };

    private static async Task<int> RunAsync(Invocation invocation, CommandContext run, CancellationToken cancellationToken)
    {
        var consensus = invocation.Text("consensus");
        var datastore = invocation.Text("datastore");
        if (consensus is not ("crdt" or "raft"))
            throw new StartupException("choosing consensus", "flag value must be set to 'raft' or 'crdt'");
        if (datastore is not ("pebble" or "badger" or "badger3" or "leveldb"))
            throw new StartupException("choosing datastore", "flag value must be set to 'leveldb', 'badger', 'badger3' or 'pebble'");

        PeerOwner.Assume(run.Folder, invocation.Error.WriteLine);
        var folder = run.Folder;
        var exists = ConfigurationFolder.MayExist(folder.Configuration);
        using var held = exists || ConfigurationFolder.MayExist(folder.Identity) ? ExecutionLock.Acquire(folder.Root) : null;
        if (exists && !invocation.Boolean("force")
            && !await Confirmation.ConfirmAsync(invocation, "The configuration file will be overwritten.", cancellationToken))
            return 0;

        var source = invocation.Argument(0);
        var peers = ParsePeers(invocation.Text("peers"));
        var surroundings = new ConfigurationContext
        {
            Folder = folder.Root,
            Environment = invocation.Channels.Environment,
            HostName = Environment.MachineName,
        };
        var configuration = Configure(consensus, datastore, invocation.Boolean("randomports"), surroundings);
        if (invocation.Boolean("custom-secret") && source.Length == 0)
            configuration = configuration with { Cluster = configuration.Cluster with { Secret = await ReadSecretAsync(invocation, run, cancellationToken) } };
        if (peers.Count > 0)
            configuration = DefaultConfiguration.WithPeers(configuration, [.. peers.Select(static p => p.PeerId).OfType<PeerId>().Distinct()]);

        await WriteAsync(invocation, run, source, configuration, peers, cancellationToken);
        return 0;
    }

    private static ClusterConfiguration Configure(string consensus, string datastore, bool randomPorts, ConfigurationContext surroundings)
    {
        var configuration = DefaultConfiguration.Defaults(consensus, datastore, RandomNumberGenerator.GetBytes(32), surroundings);
        if (randomPorts)
            configuration = RandomPorts.Assign(configuration);
        return ApplyEnvironment(configuration, surroundings);
    }

    internal static ClusterConfiguration ApplyEnvironment(ClusterConfiguration configuration, ConfigurationContext surroundings)
    {
        try
        {
            return ConfigurationLoader.ApplyEnvironment(configuration, surroundings);
        }
        catch (ConfigurationException error)
        {
            throw new StartupException("applying environment variables to configuration", error.Message, error);
        }
    }

    private static List<Multiaddr> ParsePeers(string list)
    {
        var peers = new List<Multiaddr>();
        if (list.Length == 0)
            return peers;
        foreach (var item in list.Split(','))
        {
            var text = item.Trim();
            if (!GoAddressParser.TryParseMultiaddr(text, out var address, out var error))
                throw new StartupException("parsing peer multiaddress", $"{text}: {error}") { Cause = StartupCause.InvalidPeerAddress };
            peers.Add(address);
        }

        return peers;
    }

    private static async Task<ReadOnlyMemory<byte>> ReadSecretAsync(Invocation invocation, CommandContext run, CancellationToken cancellationToken)
    {
        await invocation.Output.PrintAsync("Enter cluster secret (32-byte hex string): ");
        await invocation.Output.FlushAsync(cancellationToken);
        var text = (await invocation.Channels.Input.ReadLineAsync(cancellationToken) ?? "").Trim();
        try
        {
            var secret = ClusterSection.ParseSecret(text);
            if (secret.IsEmpty)
                InitLog.Unprotected(run.Loggers.CreateLogger("cluster"));
            return secret;
        }
        catch (ConfigurationException error)
        {
            throw new StartupException("parsing user-provided secret", error.GetBaseException().Message, error);
        }
    }

    private static async Task WriteAsync(
        Invocation invocation, CommandContext run, string source, ClusterConfiguration configuration, List<Multiaddr> peers, CancellationToken cancellationToken)
    {
        cancellationToken.ThrowIfCancellationRequested();
        var folder = run.Folder;
        var logger = run.Loggers.CreateLogger("config");
        Try("saving the configuration", folder.Root, () => ConfigurationFolder.Create(folder.Root));

        foreach (var path in (string[])[folder.Configuration, configuration.Cluster.PeerstorePath])
        {
            Try("keeping a copy", path, () =>
            {
                if (FileBackup.Create(path) is { } copy)
                    InitLog.Kept(logger, copy);
            });
        }

        InitLog.SavingConfiguration(logger);
        var text = source.Length > 0 ? DefaultConfiguration.SourceOnly(source) : configuration.ToJson();
        Try("saving default configuration", folder.Configuration, () => ConfigurationFolder.WriteSecret(folder.Configuration, text));
        await invocation.Error.PrintAsync($"configuration written to {folder.Configuration}.\n");

        if (!File.Exists(folder.Identity))
        {
            var identity = NewIdentity(invocation.Channels.Environment);
            InitLog.SavingIdentity(logger);
            Try("saving " + folder.Identity, folder.Identity, () => ConfigurationFolder.WriteSecret(folder.Identity, identity.ToJson()));
            await invocation.Error.PrintAsync($"new identity written to {folder.Identity}\n");
        }

        if (peers.Any(static peer => peer.PeerId is null))
            throw new StartupException("getting AddrInfos from peer multiaddresses", "invalid p2p multiaddr") { Cause = StartupCause.InvalidPeerAddress };
        var peerstore = configuration.Cluster.PeerstorePath;
        var lines = string.Concat(peers.Select(static peer => peer + "\n"));
        Try("writing the peerstore", peerstore, () => ConfigurationFolder.WritePublic(peerstore, lines));
        await invocation.Error.PrintAsync(
            peers.Count > 0 ? $"peerstore written to {peerstore} with {peers.Count} entries.\n" : $"new empty peerstore written to {peerstore}.\n");
    }

    internal static Identity NewIdentity(IReadOnlyDictionary<string, string> environment)
    {
        try
        {
            return IdentityFile.ApplyEnvironment(Identity.Generate(), environment);
        }
        catch (ConfigurationException error)
        {
            throw new StartupException("applying environment variables to the identity", (error.InnerException ?? error).Message, error);
        }
    }

    internal static void Try(string doing, string path, Action write)
    {
        try
        {
            write();
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            throw new StartupException(doing, ConfigurationFile.Reason(path, error), error);
        }
    }
}

internal static partial class InitLog
{
    [LoggerMessage(EventId = 8101, Level = LogLevel.Information, Message = "Saving configuration")]
    public static partial void SavingConfiguration(ILogger config);

    [LoggerMessage(EventId = 8109, Level = LogLevel.Information, Message = "the previous file is kept as {Path}")]
    public static partial void Kept(ILogger config, string path);

    [LoggerMessage(EventId = 8102, Level = LogLevel.Information, Message = "Saving identity")]
    public static partial void SavingIdentity(ILogger config);

    [LoggerMessage(EventId = 8103, Level = LogLevel.Warning, Message = "Cluster secret is empty, cluster will start on unprotected network.")]
    public static partial void Unprotected(ILogger cluster);
}
