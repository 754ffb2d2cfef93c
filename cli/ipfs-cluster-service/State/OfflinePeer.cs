using Cluster.CommandLine;
using Cluster.Hosting;
using Cluster.Hosting.Configuration;
using Cluster.Hosting.Stores;
using Cluster.Model.Configuration;
using Cluster.Pinset;
using Cluster.Pinset.RaftStore;
using Cluster.Pinset.Takeover;
using Cluster.Service.Commands;
using Cluster.Storage;
using Microsoft.Extensions.Logging;
using CommandOption = Cluster.CommandLine.Option;

namespace Cluster.Service.State;

/// <summary>The configuration of a peer that does not run, and the place of its state.</summary>
internal sealed class OfflinePeer
{
    private OfflinePeer(ConfigurationFolder folder, ClusterConfiguration configuration)
    {
        Folder = folder;
        Configuration = configuration;
    }

    /// <summary>Which consensus component's state, when the configuration has both; scripts for old versions name it.</summary>
    public static CommandOption ConsensusOption => CommandOption.Text("the consensus component: 'crdt' or 'raft'", "consensus") with { Hidden = true };

    public ConfigurationFolder Folder { get; }

    public ClusterConfiguration Configuration { get; }

    public required Libp2p.PeerId Id { get; init; }

    public string DatabasePath => IsCrdt ? DatabaseFolder.Get(Folder.Root, Configuration, PinStore.FolderName) : RaftFolder.State;

    public bool IsCrdt => Configuration.Consensus == "crdt";

    /// <summary>The data of Raft mode.</summary>
    public RaftDataFolder RaftFolder => new(Configuration.Raft.DataPath);

    /// <summary>Loads configuration and identity, as the daemon does.</summary>
    /// <exception cref="StartupException">One of them is missing or invalid.</exception>
    public static async Task<OfflinePeer> LoadAsync(Invocation invocation, CommandContext run, string consensus, CancellationToken cancellationToken)
    {
        var environment = invocation.Channels.Environment;
        if (consensus.Length > 0)
        {
            if (consensus is not ("crdt" or "raft"))
                throw new StartupException("choosing consensus", "flag value must be set to 'raft' or 'crdt'");
            environment = new Dictionary<string, string>(environment, StringComparer.Ordinal) { [ConfigurationFile.ConsensusVariable] = consensus };
        }

        var (configuration, _) = await ConfigurationFile.LoadAsync(
            run.Folder.Root, environment, checkTlsFiles: true, line => ConfigurationLogWriter.Write(run.Loggers, line, alreadySaid: false), cancellationToken);
        var identity = IdentityLoader.Load(run.Folder.Root, environment, invocation.Error.WriteLine);
        if (configuration.Consensus.Length == 0)
            throw new StartupException("creating state manager", "could not determine the consensus component");
        if (configuration.Consensus == "crdt" && configuration.Datastore.Length == 0)
            throw new StartupException("creating state manager", "unknown datastore");
        return new OfflinePeer(run.Folder, configuration) { Id = identity.Id };
    }

    /// <summary>Opens the database, with the pinset of v1.1.6 if there is one that was not taken over yet; an empty database when there is none.</summary>
    /// <exception cref="StartupException">It cannot be opened; most often a service of this folder still has it open.</exception>
    public Database OpenDatabase(ILogger service, CancellationToken cancellationToken)
    {
        // An export of the empty mount point would look like that of an empty pinset.
        new StoreCheck(Configuration).Require();
        try
        {
            // v1.1.6 may have run since an earlier export made its copy of the Raft data.
            var readsRaftOfVersion1 = !IsCrdt && RaftFolder.IsOfVersion1;
            if (readsRaftOfVersion1)
                Database.Destroy(DatabasePath);
            if ((IsCrdt || readsRaftOfVersion1) && StateTakeover.Run(DatabasePath, Configuration, new TakeoverOptions(), cancellationToken) is { } report)
                StateCommandLog.TookOver(service, report.IsWarning ? LogLevel.Warning : LogLevel.Information, report.Message);
        }
        catch (TakeoverException error)
        {
            throw new StartupException("taking over the data of v1.1.6", error.Message, error);
        }
        catch (StorageException error)
        {
            throw ToStartupException(error);
        }

        return OpenDatabaseToReplace();
    }

    /// <summary>Opens the database to replace its content, without taking over the pinset of v1.1.6 before.</summary>
    /// <exception cref="StartupException">As for <see cref="OpenDatabase"/>.</exception>
    public Database OpenDatabaseToReplace()
    {
        try
        {
            if (!IsCrdt)
                RaftFolder.Create(Configuration.Raft.BackupsRotate);
            return Database.Open(DatabasePath, new DatabaseOptions { Format = PinStore.Format });
        }
        catch (Exception error) when (error is StorageException or IOException or UnauthorizedAccessException)
        {
            throw ToStartupException(error);
        }
    }

    /// <summary>Records the pinset that an import or a cleanup has left, even if the recorded one was missing.</summary>
    public void RecordReplacement()
    {
        var (file, store) = (new StoreRecordFile(Folder.Root), StoreLocation.FromPinset(Configuration));
        if (!file.Read().Stores.ContainsKey(store.Name))
            return;
        ConfigurationFolder.Create(store.Folder);
        file.Remember(store, isAdopted: false);
    }

    /// <summary>Tells the operator of a closed peer that a pinset without keys does not open it.</summary>
    public void WarnIfClosed(ILogger service)
    {
        var file = new StoreRecordFile(Folder.Root);
        if (file.Read().IsClosed)
            StateCommandLog.StaysClosed(service, file.FormatCommand("open-apis"));
    }

    private StartupException ToStartupException(Exception error) => error is StorageException { Kind: StorageErrorKind.Corruption }
        ? new StartupException("creating datastore", RecoveryAdvice.Create(error.Message, Configuration), error) { IsDamage = true }
        : new StartupException("creating datastore", error.Message, error);
}
