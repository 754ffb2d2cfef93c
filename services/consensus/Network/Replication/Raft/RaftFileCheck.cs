using Cluster.Pinset.RaftStore;
using Cluster.Storage;

namespace Cluster.Consensus.RaftReplication;

/// <summary>Checks that the files of the Raft library, which have no checksums, fit the database beside them.</summary>
internal static class RaftFileCheck
{
    /// <summary>Restores the list of members if necessary. Call it before the database is opened.</summary>
    /// <exception cref="StorageException">The list is unreadable, or the database is gone.</exception>
    internal static void CheckFolder(RaftDataFolder folder, ILogger logger)
    {
        if (RaftMemberCopy.TryRestore(folder))
            RaftLogMessages.MembersRestored(logger, folder.Members);
        if (HasMembers(folder) && !Database.Exists(folder.State))
            throw StorageException.FromDamage(folder.Root, "it has a list of members, but no pinset");
    }

    /// <summary>Rejects a peer that has forgotten its vote or its cluster: it could help to elect a second leader.</summary>
    /// <exception cref="StorageException">It has.</exception>
    internal static void CheckHistory(RaftOptions options, long term, RaftEntryStore entries)
    {
        if (entries.TermOf(entries.LastIndex) is var logged && term < logged)
            throw StorageException.FromDamage(options.Folder.Root, $"its term is {term}, but its log has reached term {logged}");
        if (!options.Joins && entries.LastIndex is not (0 or OfflineRaftState.FirstIndex) && RaftMemberFile.IsEmpty(options.Folder.Members))
            throw StorageException.FromDamage(options.Folder.Root, "it has the log of a cluster, but no list of members");
    }

    private static bool HasMembers(RaftDataFolder folder)
    {
        try
        {
            return RaftNode.ReadMembersAsync(folder, CancellationToken.None).GetAwaiter().GetResult().Count > 0;
        }
        catch (Exception e) when (e is FormatException or EndOfStreamException or ArgumentException or OverflowException)
        {
            throw StorageException.FromDamage(folder.Root, $"its list of members is unreadable: {e.Message}");
        }
    }
}
