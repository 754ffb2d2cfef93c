using Cluster.Hosting;
using Cluster.Pinset;
using Cluster.Pinset.CrdtStore;
using Cluster.Pinset.RaftStore;
using Cluster.Pinset.Takeover;
using Cluster.Pinset.Transfer;
using Cluster.Storage;
using DurableFiles;
using Microsoft.Extensions.Logging;

namespace Cluster.Service.State;

/// <summary>Another pinset, or none, in place of a peer's: with crdt the DAG it follows from goes with it, with raft the log and the members.</summary>
internal static class StateManager
{
    /// <summary>Replaces the pinset by the pins of an input and keeps a copy of the old one; invalid input changes nothing.</summary>
    /// <exception cref="FormatException">The input is not a list of pins; the message is v1.1.6's.</exception>
    /// <returns>The number of pins.</returns>
    public static async Task<ulong> ImportAsync(OfflinePeer peer, Stream input, StateImportOptions options, ILogger service, CancellationToken cancellationToken)
    {
        if (!peer.IsCrdt)
        {
            options = KeepRaftRevocations(peer, options, service);
            var imported = await OfflineRaftState.ImportAsync(peer.RaftFolder, input, options, peer.Configuration.Raft.BackupsRotate, cancellationToken);
            if (imported.OldData is { } place)
                StateCommandLog.Kept(service, place);
            return imported.Count;
        }

        using var database = OpenUnlessDamaged(peer);
        if (database is null)
        {
            var count = 0UL;
            await ReplaceDamagedAsync(peer, async fresh => count = await OfflineState.ImportAsync(fresh, input, options, cancellationToken), service);
            return count;
        }

        var store = PinStore.Open(database);
        using var backup = Backup(store);
        return await OfflineState.ImportAsync(store, input, options.WithRevocationsOf(store), cancellationToken, Keep);
        void Keep() => StateManager.Keep(backup, peer, service);
    }

    /// <summary>Removes all pins and keeps a copy of them.</summary>
    public static async Task CleanAsync(OfflinePeer peer, ILogger service, ILogger crdt, CancellationToken cancellationToken)
    {
        if (!peer.IsCrdt)
        {
            if (peer.RaftFolder.PutAside(peer.Configuration.Raft.BackupsRotate) is { } place)
                StateCommandLog.Kept(service, place);
            return;
        }

        using var database = OpenUnlessDamaged(peer);
        if (database is null)
        {
            await ReplaceDamagedAsync(peer, fresh => Task.Run(() => OfflineState.Clean(fresh), cancellationToken), service);
            return;
        }

        var store = PinStore.Open(database);
        using var backup = Backup(store);
        Keep(backup, peer, service);
        StateCommandLog.CleaningCrdt(crdt);
        OfflineState.Clean(store);
    }

    /// <summary>Exports what is readable of a damaged pinset; returns the number of entries.</summary>
    public static long Salvage(OfflinePeer peer, Stream output, ILogger service, CancellationToken cancellationToken)
    {
        var (count, errors, isClosed) = StateSalvage.Run(peer.DatabasePath, output, cancellationToken);
        foreach (var error in errors)
            StateCommandLog.Skipped(service, error);
        StateCommandLog.Salvaged(service, count);
        if (isClosed)
            StateCommandLog.KeysLeftOut(service);
        return count;
    }

    /// <summary>An import is also the way out of a state that cannot be read, so such a state does not stop it.</summary>
    private static StateImportOptions KeepRaftRevocations(OfflinePeer peer, StateImportOptions options, ILogger service)
    {
        if (!Directory.Exists(peer.DatabasePath))
            return options;
        try
        {
            using var database = Database.Open(peer.DatabasePath, new DatabaseOptions { Format = PinStore.Format });
            return options.WithRevocationsOf(PinStore.Open(database));
        }
        catch (StorageException error) when (error.Kind is StorageErrorKind.Corruption or StorageErrorKind.UnknownFormat)
        {
            StateCommandLog.RevocationsUnreadable(service, error.Message);
            return options;
        }
    }

    private static Database? OpenUnlessDamaged(OfflinePeer peer)
    {
        try
        {
            return peer.OpenDatabaseToReplace();
        }
        catch (StartupException error) when (error.IsDamage)
        {
            return null;
        }
    }

    /// <summary>Writes a new database beside a damaged one, which stays in its place until the new one is complete.</summary>
    private static async Task ReplaceDamagedAsync(OfflinePeer peer, Func<PinStore, Task> fill, ILogger service)
    {
        var folder = peer.DatabasePath;
        var draft = folder + ".unfinished";
        Database.Destroy(draft);
        try
        {
            using (var database = Database.Open(draft, new DatabaseOptions { Format = PinStore.Format }))
                await fill(PinStore.Open(database));
            DirectoryMark.Copy(folder, draft);
            var place = DamagedFolder.PutAside(folder);
            DirectorySync.Move(draft, folder);
            StateCommandLog.Kept(service, place);
        }
        finally
        {
            Database.Destroy(draft);
        }
    }

    /// <summary>Copies the present state; an empty one would only displace older copies.</summary>
    private static StateBackup? Backup(PinStore store) =>
        store.IsEmpty ? null : StateBackup.Create(store.Database);

    private static void Keep(StateBackup? backup, OfflinePeer peer, ILogger service)
    {
        if (backup is null)
        {
            if (StateTakeover.FindFolder(peer.Configuration) is { } old)
                StateCommandLog.OldDataStays(service, old);
            return;
        }

        var copies = backup.Keep(peer.Configuration.Raft.BackupsRotate);
        StateCommandLog.Kept(service, copies[0]);
        if (copies.Count > 1)
            StateCommandLog.OlderCopies(service, string.Join(", ", copies.Skip(1)));
    }
}
