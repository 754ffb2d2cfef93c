using Cluster.Storage.Bulk;

namespace Cluster.Storage.Tests;

public sealed class BulkLoadTests : IDisposable
{
    private static readonly DatabaseOptions Options = new() { Format = new FormatVersion("bulk", 1) };

    private readonly TemporaryFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    [Theory]
    [InlineData(500)]
    [InlineData(1 << 20)]
    public void The_last_row_of_each_key_is_loaded_into_the_last_level(int runBytes)
    {
        var expected = Load(runBytes);
        using var database = Database.Open(_folder.Path, Options);
        Assert.Equal(expected, ReadAll(database));
        Assert.Empty(Directory.GetDirectories(_folder.Path));
    }

    [Fact]
    public void The_next_open_deletes_the_files_of_an_interrupted_load()
    {
        using var database = Database.Open(_folder.Path, Options);
        using var load = new BulkLoad(database);
        Assert.NotEmpty(Directory.GetDirectories(_folder.Path));
        database.Dispose();
        Database.Open(_folder.Path, Options).Dispose();
        Assert.Empty(Directory.GetDirectories(_folder.Path));
    }

    [Fact]
    public void Damage_that_an_open_leaves_for_later_fails_the_read_and_the_check()
    {
        Load(1 << 20);
        var table = new DirectoryInfo(_folder.Path).GetFiles("*.sst").MaxBy(file => file.Length)!.FullName;
        var bytes = File.ReadAllBytes(table);
        bytes[bytes.Length / 2] ^= 1;
        File.WriteAllBytes(table, bytes);

        using var database = Database.Open(_folder.Path, Options with { MaxVerifiedBytes = 0 });
        Assert.True(database.HasUnverifiedTables);
        Assert.Equal(StorageErrorKind.Corruption, Assert.Throws<StorageException>(() => ReadAll(database)).Kind);
        Assert.Equal(StorageErrorKind.Corruption, Assert.Throws<StorageException>(database.VerifyTables).Kind);
    }

    private static Dictionary<string, string> ReadAll(Database database)
    {
        var rows = new Dictionary<string, string>();
        using var cursor = database.CreateCursor(CursorRange.Prefix([5]));
        while (cursor.MoveNext())
            rows.Add(Convert.ToHexString(cursor.Key), Convert.ToHexString(cursor.Value));
        return rows;
    }

    private Dictionary<string, string> Load(int runBytes)
    {
        using var database = Database.Open(_folder.Path, Options);
        using var batch = new WriteBatch();
        batch.Put([9], []);
        batch.DeletePrefix([5]);
        database.Write(batch, Durability.Synced);

        var (random, rows) = (new Random(1), new Dictionary<string, string>());
        using var load = new BulkLoad(database);
        using var sorter = load.CreateSorter(runBytes);
        for (var i = 1; i <= 2000; i++)
        {
            byte[] key = [5, .. random.GetItems<byte>([0, 1, 255], random.Next(1, 8))];
            var value = new byte[i % 500 == 0 ? 100_000 : random.Next(20)];
            random.NextBytes(value);
            sorter.Put(key, value);
            rows[Convert.ToHexString(key)] = Convert.ToHexString(value);
        }

        load.Write(sorter, CancellationToken.None);
        load.Commit(5);
        Assert.Equal("0", database.Property("rocksdb.num-files-at-level0"));
        return rows;
    }
}
