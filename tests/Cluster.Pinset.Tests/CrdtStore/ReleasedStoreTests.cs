using System.Diagnostics;
using Cluster.Pinset.CrdtStore;
using Cluster.Storage;
using Crdt;
using Crdt.States;

namespace Cluster.Pinset.Tests.CrdtStore;

public sealed class ReleasedStoreTests : IDisposable
{
    private static readonly DatabaseOptions Options = new() { Format = PinStore.Format };

    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("released-store-");

    public void Dispose() => _folder.Delete(recursive: true);

    [Theory, InlineData("a6ab9a9"), InlineData("4c2b66a-crdt")]
    public async Task A_released_store_is_migrated_whole_after_a_kill_in_the_middle(string version)
    {
        var archive = Directory.GetFiles(Path.Combine(RepositoryPaths.Root, "tests", "data", "released", version), "peer.tar.*")[0];
        using (var tar = Process.Start("tar", ["-xf", archive, "-C", _folder.FullName]))
            await tar.WaitForExitAsync();
        var path = Path.Combine(Assert.Single(_folder.GetDirectories()).FullName, PinStore.FolderName);
        var killed = Path.Combine(_folder.FullName, "killed");
        byte prefix;
        using (var unchanged = Database.Open(path, Options with { ReadOnly = true }))
            prefix = PinStore.Open(unchanged).DagKeyPrefix;
        var expected = MigrateAndCopy(path, prefix, killed);

        var error = Assert.Throws<StorageException>(() => Database.Open(killed, new() { Format = new("consensus", 1) }));
        Assert.Equal(StorageErrorKind.UnknownFormat, error.Kind);
        using var database = Database.Open(killed, Options);
        var store = PinStore.Open(database);
        var set = new CrdtStoreReader(store);
        Assert.Equal(expected, StateSource.ReadPages(set).Last());
        Assert.Equal(set.Scan("r"u8.ToArray()).Sum(static row => row.Value.Length), BlockHistory.Read(set).Bytes);
        Assert.NotEqual(0UL, store.Totals.Count);
        using var snapshot = store.CreateSnapshot();
        using var pins = snapshot.List();
        while (pins.MoveNext())
        {
            var key = CrdtPinEntry.FromCid(pins.Current.Cid);
            Assert.Equal(MerkleCrdt.Get(set, key), new AdditionReader(set).Read(key).Max(Addition.Rank)!.Value);
        }
    }

    /// <summary>Migrates a store, copies its files on the way, and returns the hash of its state.</summary>
    private static byte[] MigrateAndCopy(string path, byte prefix, string copy)
    {
        using var database = Database.Open(path, Options);
        using var batch = new WriteBatch();
        var set = new CrdtTransaction(database, batch, prefix);
        var remaining = set.Scan("r"u8.ToArray()).Count();
        FormatMigration.Run(set, () =>
        {
            if (--remaining != 0)
                return;
            database.Write(batch, Durability.Buffered);
            DatabaseCopy.Take(path, copy);
        });
        return StateSource.ReadPages(set).Last();
    }
}
