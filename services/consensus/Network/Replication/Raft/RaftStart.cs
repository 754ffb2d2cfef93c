using Cluster.Consensus.Replication;
using Cluster.Hosting;
using Cluster.Migration;
using Cluster.Pinset;
using Cluster.Pinset.RaftStore;
using Cluster.Storage;
using Libp2p;

namespace Cluster.Consensus.RaftReplication;

/// <summary>Opens the data with which a peer in Raft mode starts. It puts none aside on a guess.</summary>
/// <param name="raft">The configuration.</param>
/// <param name="storeOptions">The limits of the pinset.</param>
/// <param name="logger">Facility <c>raft</c>.</param>
internal sealed class RaftStart(RaftOptions raft, PinStoreOptions storeOptions, ILogger logger)
{
    private const string Creating = "creating raft component";
    private const string TakingOver = "taking over the data of v1.1.6";

    private RaftDataFolder Folder => raft.Folder;

    /// <summary>Returns the pinset, whose database the caller closes.</summary>
    /// <param name="bootstrap">The addresses of <c>--bootstrap</c>.</param>
    /// <param name="network">The options of the cluster's host.</param>
    /// <param name="cancellationToken">Cancels the start.</param>
    /// <exception cref="StartupException">The data cannot be taken over or opened.</exception>
    internal async Task<PinStore> OpenAsync(
        IReadOnlyList<Multiaddr> bootstrap, Libp2p.HostOptions network, CancellationToken cancellationToken)
    {
        try
        {
            Folder.Create(raft.BackupsRotate);
            if (Folder.HasDataOfVersion1)
                await HandleVersion1Async();
            RaftFileCheck.CheckFolder(Folder, logger);
            var members = await RaftNode.ReadMembersAsync(Folder, cancellationToken);
            var state = Open();
            if (await ClusterChange.IsWantedAsync(state, members, bootstrap, network, logger, cancellationToken))
            {
                state.Database.Dispose();
                PutAside();
                state = Open();
            }

            FormerDataWorker.CopyHistory(raft, state, logger);
            return state;
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            throw new StartupException(Creating, error.Message, error);
        }
    }

    private PinStore Open() => PinStore.Open(PinsetDatabase.Open(Folder.State), storeOptions);

    private void PutAside()
    {
        if (Folder.PutAside(raft.BackupsRotate) is { } backup)
            RaftLogMessages.PutAside(logger, Folder.Root, backup);
    }

    private async Task HandleVersion1Async()
    {
        try
        {
            if (Folder.HasOwnData)
                CheckVersion1IsEmpty();
            else if (raft.Joins)
                PutAside();
            else
                await TakeOverAsync();
        }
        catch (Exception error) when (error is UnreadableDataException or StorageException or IOException or UnauthorizedAccessException)
        {
            throw new StartupException(TakingOver, error.Message, error);
        }
    }

    /// <summary>Takes over the pinset of a peer that was alone. Of several members, each would start a cluster of its own.</summary>
    private async Task TakeOverAsync()
    {
        var old = RaftData.Read(Folder.Root);
        if (old.Members > 1 || raft.InitPeerset.Count > 0)
        {
            throw new StartupException(
                Creating,
                $"{Folder.Root} has the data of IPFS Cluster v1.1.6, whose Raft peers cannot be in one cluster with this one. "
                + "To start a new cluster with its pinset, "
                + "run 'ipfs-cluster-service state export -f pins.json' and 'ipfs-cluster-service state import pins.json' on one peer, "
                + $"and let the others join it with '--bootstrap'. {old.DescribePosition()}");
        }

        var place = await OfflineRaftState.TakeOverAsync(Folder, old, raft.BackupsRotate);
        var message = $"took over {old.Pins.Count} pins of v1.1.6 from {Folder.Root}, whose old data is now in {place}";
        ClusterLog.TookOver(logger, LogLevel.Information, message);
    }

    /// <summary>v1.1.6 ignores this program's files, and starts empty beside them. Nothing tells which of two pinsets is wanted.</summary>
    private void CheckVersion1IsEmpty()
    {
        string found;
        try
        {
            var count = RaftData.Read(Folder.Root).Pins.Count;
            if (count == 0)
            {
                RaftStartLog.EmptyVersion1(logger, Folder.Root);
                return;
            }

            found = $"{count} pins";
        }
        catch (UnreadableDataException error)
        {
            found = $"unreadable data ({error.Message})";
        }

        throw new StartupException(
            TakingOver,
            $"{Folder.Root} has the pinset of this program, and beside it {found} of IPFS Cluster v1.1.6. Nothing was changed. "
            + "To go on with this program's pinset, move raft.db and snapshots out of that directory. To keep the pins of both, run "
            + "'ipfs-cluster-service state export' with each program, join the two files, and run 'ipfs-cluster-service state import' "
            + "with this one. A member of a running cluster can instead run 'ipfs-cluster-service state cleanup' and start with "
            + "'--bootstrap', and then reports the pins that the cluster lacks");
    }
}
