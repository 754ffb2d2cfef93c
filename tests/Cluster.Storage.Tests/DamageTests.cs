namespace Cluster.Storage.Tests;

/// <summary>A database with a damaged file opens with every acknowledged write, or is rejected and left as it is.</summary>
public sealed class DamageTests : IDisposable
{
    private const int Writes = 30;

    private static readonly DatabaseOptions Options = new() { Format = new FormatVersion("damage", 1) };

    private readonly TemporaryFolder _folder = new();

    /// <summary>Makes the files of a killed process: a table of an earlier run, a table of its own and a log.</summary>
    public DamageTests()
    {
        using (var earlier = Database.Open(Stopped, Options))
            Write(earlier, 0, 10);
        using var database = Database.Open(Stopped, Options);
        Write(database, 10, 20);
        var flushed = Directory.GetFiles(Stopped, "*.log").Max()!;
        database.Flush();

        // The engine deletes it in the background, which must not happen during the copy.
        File.Delete(flushed);
        Write(database, 20, Writes);
        database.Put("unacknowledged"u8, new byte[100], Durability.Buffered);
        Copy(Stopped, Killed);
    }

    private string Stopped => Path.Combine(_folder.Path, "stopped");

    private string Killed => Path.Combine(_folder.Path, "killed");

    public void Dispose() => _folder.Dispose();

    [Theory]
    [InlineData("*.log", true)]
    [InlineData("*.sst", true)]
    [InlineData("MANIFEST-*", true)]
    [InlineData("CURRENT", true)]
    [InlineData("IDENTITY", false)]
    [InlineData("OPTIONS-*", false)]
    [InlineData("LOG", false)]
    [InlineData("LOCK", false)]
    [InlineData("SYNCED", false)]
    public void A_flipped_cut_or_lost_file_loses_nothing_in_silence(string files, bool isNeeded) =>
        Assert.Equal(isNeeded, CountRejections(Killed, files, places: isNeeded ? 12 : 2) > 0);

    [Fact]
    [Trait("Category", "Long")]
    public void Damage_at_many_places_of_every_file_loses_nothing_in_silence()
    {
        Assert.NotEqual(0, CountRejections(Killed, "*", places: 60));
        Assert.NotEqual(0, CountRejections(Stopped, "*", places: 60));
    }

    [Fact]
    public void A_clean_stop_leaves_nothing_in_the_log() => Assert.Equal(0, CountRejections(Stopped, "*.log", places: 2));

    [Theory]
    [InlineData(0)]
    [InlineData(4096)]
    public void A_torn_tail_that_was_never_acknowledged_is_tolerated(int garbage)
    {
        var log = Directory.GetFiles(Killed, "*.log").Max()!;
        File.WriteAllBytes(log, [.. File.ReadAllBytes(log)[..^20], .. Enumerable.Repeat((byte)0xA5, garbage)]);
        Assert.True(OpensWhole(Killed, "a torn tail"));
        Assert.True(OpensWhole(Killed, "a torn tail, opened again"));
    }

    [Fact]
    public void A_flipped_bit_in_the_log_of_a_release_without_the_mark_is_noticed()
    {
        File.Delete(Path.Combine(Killed, "SYNCED"));
        var log = Directory.GetFiles(Killed, "*.log").Max()!;
        var bytes = File.ReadAllBytes(log);
        bytes[30] ^= 1;
        File.WriteAllBytes(log, bytes);
        Assert.False(OpensWhole(Killed, "a flipped bit"));
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    [InlineData(2)]
    public void A_last_write_that_changes_nothing_is_not_taken_for_a_lost_one(int kind)
    {
        using (var database = Database.Open(Stopped, Options))
        using (var batch = new WriteBatch())
        {
            if (kind == 0)
                batch.Delete([9]);
            else
                batch.DeleteRange([9, 1], [9, (byte)kind]);
            database.Write(batch, Durability.Synced);
        }

        Assert.True(OpensWhole(Stopped, "nothing"));
    }

    [Fact]
    public void A_database_in_use_is_never_called_damaged()
    {
        using var database = Database.Open(Stopped, Options);
        File.Delete(Directory.GetFiles(Stopped, "*.sst")[0]);
        Assert.Equal(StorageErrorKind.LockHeld, Assert.Throws<StorageException>(() => Database.Open(Stopped, Options)).Kind);
    }

    private static void Write(Database database, byte from, byte to)
    {
        for (var i = from; i < to; i++)
            database.Put([1, i], GetValue(i), Durability.Synced);
    }

    private static byte[] GetValue(byte number) => System.Security.Cryptography.SHA512.HashData([number]);

    private static void Copy(string from, string to)
    {
        Directory.CreateDirectory(to);
        foreach (var file in Directory.GetFiles(from))
            File.Copy(file, Path.Combine(to, Path.GetFileName(file)));
    }

    private static IEnumerable<(string Name, byte[]? Bytes)> GetDamages(byte[] whole, int places)
    {
        yield return ("lost", null);
        for (var at = 0; at < whole.Length; at += Math.Max(1, whole.Length / places))
        {
            yield return ($"cut at {at}", whole[..at]);
            yield return ($"flipped at {at}", [.. whole[..at], (byte)(whole[at] ^ (1 << (at % 8))), .. whole[(at + 1)..]]);
        }
    }

    private static string[] ListData(string folder) =>
    [
        .. new DirectoryInfo(folder).GetFiles()
            .Where(file => !file.Name.StartsWith("LOG", StringComparison.Ordinal))
            .Select(file => $"{file.Name} {file.Length}")
            .Order(),
    ];

    private static bool OpensWhole(string folder, string damage)
    {
        var before = ListData(folder);
        Database database;
        try
        {
            database = Database.Open(folder, Options);
        }
        catch (StorageException e)
        {
            Assert.True(e.Kind == StorageErrorKind.Corruption, $"{damage}: {e.Kind}, {e.Message}");
            Assert.Equal(before, ListData(folder));
            return false;
        }

        using (database)
        {
            for (byte i = 0; i < Writes; i++)
                Assert.True(GetValue(i).AsSpan().SequenceEqual(database.GetBytes([1, i])), $"{damage}: write {i} is lost");
        }

        return true;
    }

    private int CountRejections(string source, string pattern, int places)
    {
        var files = new DirectoryInfo(source).GetFiles(pattern);
        Assert.NotEmpty(files);
        var rejections = 0;
        foreach (var file in files)
        {
            foreach (var (name, bytes) in GetDamages(File.ReadAllBytes(file.FullName), places))
            {
                Copy(source, _folder.Database);
                var path = Path.Combine(_folder.Database, file.Name);
                File.Delete(path);
                if (bytes is not null)
                    File.WriteAllBytes(path, bytes);
                rejections += OpensWhole(_folder.Database, $"{file.Name} {name}") ? 0 : 1;
                Directory.Delete(_folder.Database, recursive: true);
            }
        }

        return rejections;
    }
}
