using Cluster.Migration;
using Cluster.Pinset.Transfer;
using Cluster.Storage;

namespace Cluster.Pinset.RaftStore;

/// <summary>Replaces the data of a stopped peer in Raft mode.</summary>
public static class OfflineRaftState
{
    /// <summary>
    /// Where the log of an imported pinset begins: beyond all that a new cluster reaches. So a peer with an imported pinset never takes the log of peers that
    /// started without it for the continuation of its own.
    /// </summary>
    public const long FirstIndex = 1L << 32;

    /// <summary>
    /// Replaces the pinset by an exported one. The log and the members are put aside with the old pinset: the peer starts a new cluster. The whole input is read
    /// and validated before anything changes, and a crash leaves the old or the new state.
    /// </summary>
    /// <param name="folder">The peer's data.</param>
    /// <param name="input">Lines of an export.</param>
    /// <param name="options">Changes to every pin.</param>
    /// <param name="backups">Number of backups to keep.</param>
    /// <param name="cancellationToken">Cancels the import; the state then stays unchanged.</param>
    /// <returns>The number of pins, and where the old data is now; null if there was none.</returns>
    /// <exception cref="FormatException">The input is not a list of pins; the message is v1.1.6's (Go's JSON).</exception>
    public static async Task<(ulong Count, string? OldData)> ImportAsync(
        RaftDataFolder folder, Stream input, StateImportOptions options, int backups, CancellationToken cancellationToken)
    {
        var count = 0UL;
        var old = await ReplaceAsync(folder, async store => count = await StateImport.RunAsync(store, input, options, cancellationToken), backups);
        return (count, old);
    }

    /// <summary>Replaces the data of v1.1.6 by its pinset. The peer starts a new cluster, so that this is only for one that was alone in its cluster.</summary>
    /// <param name="folder">The peer's data.</param>
    /// <param name="old">What was read from it.</param>
    /// <param name="backups">Number of backups to keep.</param>
    /// <returns>Where the old data is now.</returns>
    public static Task<string?> TakeOverAsync(RaftDataFolder folder, RaftData old, int backups)
    {
        ArgumentNullException.ThrowIfNull(old);
        return ReplaceAsync(folder, store => Task.Run(() => Fill(store, old)), backups);
    }

    private static void Fill(PinStore store, RaftData old)
    {
        using var replacement = store.BeginReplacement();
        foreach (var pin in old.Pins)
            replacement.Add(pin);
        replacement.Finish();
    }

    private static async Task<string?> ReplaceAsync(RaftDataFolder folder, Func<PinStore, Task> fill, int backups)
    {
        ArgumentNullException.ThrowIfNull(folder);
        if (Directory.Exists(folder.Draft))
            Directory.Delete(folder.Draft, recursive: true);
        try
        {
            using (var database = Database.Open(folder.Draft, new DatabaseOptions { Format = PinStore.Format }))
            {
                var store = PinStore.Open(database);
                await fill(store);
                using var batch = new WriteBatch();
                RaftStateRows.Write(batch, store.DagKeyPrefix, new RaftPosition(FirstIndex, FirstIndex, 0));
                RaftIdentityRows.WriteImport(batch, store);
                database.Write(batch, Durability.Synced);
            }

            return folder.Replace(backups);
        }
        finally
        {
            if (Directory.Exists(folder.Draft))
                Directory.Delete(folder.Draft, recursive: true);
        }
    }
}
