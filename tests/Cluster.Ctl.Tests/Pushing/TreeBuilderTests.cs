using System.Runtime.Versioning;
using Cluster.Ctl.Mirroring;
using Cluster.Ctl.Pushing;

namespace Cluster.Ctl.Tests.Pushing;

/// <summary>Scans and builds a real directory against the cache of the run before, without a peer.</summary>
[UnsupportedOSPlatform("windows")]
public sealed class TreeBuilderTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("push-").FullName;

    /// <summary>No stamp is recent by this clock.</summary>
    private readonly FakeTimeProvider _timeProvider = new();

    private string Top => $"{_folder}/top/";

    private string CachePath => $"{_folder}/cache/tree";

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public async Task A_tree_from_the_cache_equals_one_from_all_files_after_random_edits()
    {
        var random = new Random(151);
        Write("first", "1");
        for (var night = 0; night < 40; night++)
        {
            for (var edits = random.Next(4); edits > 0; edits--)
                Edit(random, night);
            var cached = await RunAsync(CachePath);
            Assert.Equal((await RunAsync(cachePath: null)).Root.Link, cached.Root.Link);
            Assert.True((await RunAsync(CachePath)).WasUnchanged);
        }
    }

    [Fact]
    public async Task The_files_of_a_renamed_directory_are_not_read_again()
    {
        Write("a/deep/file", "unchanged");
        Write("b/file", "old");
        await RunAsync(CachePath);
        Directory.Move($"{Top}a", $"{Top}b/renamed");
        Write("b/file", "newer");

        Assert.Equal(5, (await RunAsync(CachePath)).ChangedBytes);
    }

    [Fact]
    public async Task A_file_that_was_written_a_moment_before_is_read_again()
    {
        Write("file", "racy");
        _timeProvider.SetUtcNow(File.GetLastWriteTimeUtc($"{Top}file"));
        await RunAsync(CachePath);

        Assert.Equal(4, (await RunAsync(CachePath)).ChangedBytes);
    }

    [Fact]
    public async Task A_file_that_changes_its_kind_keeps_its_entry_and_a_vanished_one_goes()
    {
        Write("swapped", "old");
        Write("vanishing", "old");
        await RunAsync(CachePath);
        var earlier = ListCached().Find("swapped")!.Link;
        Write("swapped", "newer");
        Write("vanishing", "newer");

        var run = await RunAsync(CachePath, afterScan: () =>
        {
            File.Delete($"{Top}vanishing");
            File.Delete($"{Top}swapped");
            Directory.CreateDirectory($"{Top}swapped");
        });

        Assert.Equal([new("swapped", "it has changed while it was read", true), PathProblem.CreateVanished("vanishing")], run.Problems);
        Assert.Equal(earlier, Assert.Single(ListCached()).Link);
    }

    [Theory]
    [InlineData(5)]
    [InlineData(50)]
    public void A_file_that_changes_while_it_is_read_never_reaches_its_end(int newLength)
    {
        Write("log", "0123456789");
        using var stream = new StampedFileStream($"{Top}log");
        stream.ReadExactly(new byte[4]);
        Write("log", new('x', newLength));

        Assert.Throws<UnreadableFileException>(() => stream.CopyTo(Stream.Null));
    }

    [Fact]
    public async Task A_cache_with_any_damage_counts_as_none()
    {
        Write("a/file", "content");
        await RunAsync(CachePath);
        var sound = File.ReadAllBytes(CachePath);
        for (var index = 0; index < sound.Length; index++)
        {
            File.WriteAllBytes(CachePath, [.. sound[..index], (byte)(sound[index] ^ (1 << (index % 8))), .. sound[(index + 1)..]]);
            Assert.Null(TreeCache.Open(CachePath));
            File.WriteAllBytes(CachePath, sound[..index]);
            Assert.Null(TreeCache.Open(CachePath));
        }
    }

    [Fact]
    public void A_second_writer_is_refused_and_an_unwritable_cache_is_kept_in_memory()
    {
        using var first = new TreeCacheWriter(CachePath);
        Assert.Throws<CommandException>(() => new TreeCacheWriter(CachePath));

        Write("file", "");
        using var blocked = new TreeCacheWriter($"{Top}file/cache");
        Assert.NotNull(blocked.Failure);
        Assert.Empty(blocked.List(blocked.WriteDirectory(0, [])));
    }

    private void Write(string path, string text)
    {
        Directory.CreateDirectory(Path.GetDirectoryName(Top + path)!);
        File.WriteAllText(Top + path, text);
    }

    /// <summary>Each write has another length, because two of them may get the same time.</summary>
    private void Edit(Random random, int night)
    {
        var directories = Directory.GetDirectories(Top, "*", SearchOption.AllDirectories).Order(StringComparer.Ordinal).ToList();
        var directory = directories.ElementAtOrDefault(random.Next(directories.Count + 1)) ?? Top;
        var free = Path.Join(directories.ElementAtOrDefault(random.Next(directories.Count + 1)) ?? Top, $"d{random.Next()}");
        switch (random.Next(6))
        {
            case 0 when directory != Top && !free.StartsWith(directory, StringComparison.Ordinal):
                Directory.Move(directory, free);
                break;
            case 1 when directory != Top && night % 3 == 0:
                Directory.Delete(directory, recursive: true);
                break;
            case 2:
                Directory.CreateDirectory(free);
                break;
            default:
                File.WriteAllText(Path.Join(directory, $"f{random.Next(3)}"), new string('x', night));
                break;
        }
    }

    private CachedEntry[] ListCached()
    {
        using var cache = TreeCache.Open(CachePath)!;
        return cache.List(cache.Root.Subtree!.Value);
    }

    private async Task<Run> RunAsync(string? cachePath, Action? afterScan = null)
    {
        var token = TestContext.Current.CancellationToken;
        using var cache = TreeCache.Open(cachePath);
        var scanner = new TreeScanner(Top, new(), cache, isCacheStored: cache is not null);
        var scanned = scanner.Scan(FileStamp.Read(Top).Stamp, token);
        afterScan?.Invoke();
        using var writer = new TreeCacheWriter(cachePath);
        var stored = new StoredTree(client: null!, new("folder", ""), cache);
        var builder = new TreeBuilder(new(Top, new(), cache, cache is not null, stored, writer, Upload: null), _timeProvider);
        var (root, _) = await builder.BuildAsync(scanned, "", token);
        writer.Save(root);
        return new(root, scanned.IsUnchanged, scanner.ChangedBytes, builder.Problems);
    }

    private sealed record Run(CachedEntry Root, bool WasUnchanged, long ChangedBytes, List<PathProblem> Problems);
}
