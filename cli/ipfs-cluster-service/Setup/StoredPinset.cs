using Cluster.Hosting.Configuration;
using Cluster.Model.Configuration;
using Cluster.Pinset;
using Cluster.Pinset.RaftStore;
using Cluster.Pinset.Takeover;
using Cluster.Storage;
using DurableFiles;

namespace Cluster.Service.Setup;

/// <summary>Looks at the pinset of a peer before its services start, and changes nothing.</summary>
internal static class StoredPinset
{
    /// <summary>Returns whether the peer has no pinset that joining a cluster could cost it; false in doubt.</summary>
    public static bool IsEmpty(ClusterConfiguration configuration)
    {
        var isRaft = configuration.Consensus == "raft";
        var folder = isRaft
            ? new RaftDataFolder(configuration.Raft.DataPath).State
            : DatabaseFolder.Get(configuration.Folder, configuration, PinStore.FolderName);
        try
        {
            if (!VolumeEntries.ListData(folder).Any(static entry => Path.GetFileName(entry) != DirectoryMark.FileName))
                return StateTakeover.FindFolder(configuration) is null;
            using var database = Database.Open(folder, new DatabaseOptions { Format = PinStore.Format, ReadOnly = true });
            var pinset = PinStore.Open(database);

            // A Raft peer puts its data aside if the invite leads to another cluster. One that has seen changes is a member.
            return pinset.IsEmpty && (!isRaft || pinset.Totals.Sequence == 0);
        }
        catch (Exception error) when (error is StorageException or FormatException or IOException or UnauthorizedAccessException)
        {
            // The consensus service migrates this pinset, or says what is wrong with it.
            return false;
        }
    }
}
