using System.Security.Cryptography;
using System.Text;
using Cluster.Migration.Lsm;

namespace Cluster.Migration.Tests;

public sealed class LsmDatabaseTests
{
    [Theory]
    [InlineData("pebble", 5)]
    [InlineData("leveldb", 5)]
    [InlineData("pebble-large", 5400)]
    public void Every_value_of_a_sample_is_read(string sample, int pins)
    {
        using var folder = new SampleFolder(sample);
        var data = Path.Combine(folder.Path, sample.Split('-')[0]);
        using var database = sample == "leveldb" ? LsmDatabase.OpenLevelDb(data) : LsmDatabase.OpenPebble(data);
        var keys = Keys(database, "/c/s/k/");
        Assert.Equal(pins, keys.Count(key => key.EndsWith("/v", StringComparison.Ordinal)));
        Assert.Equal(keys.Order(StringComparer.Ordinal), keys);
        Assert.Equal(keys, Keys(database, "/").Where(key => key.StartsWith("/c/s/k/", StringComparison.Ordinal)));
    }

    [Theory]
    [InlineData("000005.sst")]
    [InlineData("MANIFEST-000001")]
    public void No_damaged_byte_changes_what_is_read(string file)
    {
        using var folder = new SampleFolder("pebble");
        var data = Path.Combine(folder.Path, "pebble");
        var path = Path.Combine(data, file);
        var expected = Entries(data);
        var bytes = File.ReadAllBytes(path);
        var refused = 0;
        for (var i = 0; i < bytes.Length; i += 3)
        {
            bytes[i] ^= 0x10;
            File.WriteAllBytes(path, bytes);
            bytes[i] ^= 0x10;
            try
            {
                // Filters are not used.
                Assert.Equal(expected, Entries(data));
            }
            catch (UnreadableDataException)
            {
                refused++;
            }
        }

        Assert.NotEqual(0, refused);
    }

    [Fact]
    public void Compressed_tables_of_several_levels_and_two_logs_are_read()
    {
        // Written by LevelDB 1.23 with Snappy: 12,000 changes of 4,000 keys, a fifth of them deletions.
        using var folder = new SampleFolder("leveldb-tables", Path.Combine(SampleFolder.Samples, "../../../../Cluster.Migration.Tests/Samples"));
        using var database = LsmDatabase.OpenLevelDb(Path.Combine(folder.Path, "leveldb"));
        using var cursor = database.Scan("/"u8);
        using var hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        var count = 0;
        for (; cursor.MoveNext(); count++)
            hash.AppendData([.. cursor.Key, (byte)'=', .. cursor.Value, (byte)'\n']);
        Assert.Equal(3_017, count);
        Assert.Equal("6d19fff37c4a9e99b386c94eb3bf3480583ef9189a9249cf2cfd17b9716dce8f", Convert.ToHexStringLower(hash.GetHashAndReset()));
    }

    private static List<string> Entries(string data)
    {
        using var database = LsmDatabase.OpenPebble(data);
        using var cursor = database.Scan("/"u8);
        var entries = new List<string>();
        while (cursor.MoveNext())
            entries.Add(Convert.ToHexString(cursor.Key) + Convert.ToHexString(cursor.Value));
        return entries;
    }

    private static List<string> Keys(LsmDatabase database, string prefix)
    {
        using var cursor = database.Scan(Encoding.UTF8.GetBytes(prefix));
        var keys = new List<string>();
        while (cursor.MoveNext())
            keys.Add(Encoding.UTF8.GetString(cursor.Key));
        return keys;
    }
}
