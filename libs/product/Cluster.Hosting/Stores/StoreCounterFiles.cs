using System.Globalization;
using System.Text;
using DurableFiles;

namespace Cluster.Hosting.Stores;

/// <summary>Keeps a counter in a file in each datastore of the peer's own Kubo, because any of them may have its own disk.</summary>
public sealed class StoreCounterFiles : IStoreCounters
{
    public const string FileName = "store-counter";

    /// <summary>A number of this length can be counted on without an overflow.</summary>
    private const int MaxDigits = 18;

    /// <summary>The datastores with their marks. That of the blocks is the last one.</summary>
    private readonly List<(string Folder, string Id)> _stores;

    private StoreCounterFiles(List<(string Folder, string Id)> stores) => _stores = stores;

    /// <summary>Returns the counters of the recorded datastores; null if the peer has never run its own Kubo.</summary>
    public static StoreCounterFiles? Find(StoreRecordFile file, StoreRecord record)
    {
        var stores = record.Stores
            .Where(static store => store.Key.StartsWith(StoreLocation.RepositoryName + "/", StringComparison.Ordinal))
            .Select(store => (Folder: file.GetPath(store.Value), store.Value.Id))
            .OrderBy(static store => File.Exists(Path.Combine(store.Folder, "SHARDING")))
            .ThenBy(static store => store.Folder, StringComparer.Ordinal)
            .ToList();
        return stores.Count > 0 ? new(stores) : null;
    }

    /// <summary>Returns the number in the content of a file; null if that is anything else.</summary>
    public static long? Parse(ReadOnlySpan<byte> content) =>
        content[Ascii.Trim(content)] is { Length: <= MaxDigits } digits && !digits.Contains((byte)0)
        && long.TryParse(digits, NumberStyles.None, CultureInfo.InvariantCulture, out var count) ? count : null;

    /// <inheritdoc/>
    public StoreCounts? Read()
    {
        if (!_stores.TrueForAll(IsPresent))
            return null;
        var counts = _stores.ConvertAll(static store => ReadCount(store.Folder));
        var lists = counts.Count > 1 ? counts[..^1] : counts;
        return new(Blocks: counts[^1], Pins: lists.Contains(null) ? null : lists.Min());
    }

    /// <inheritdoc/>
    public void Write(long count)
    {
        foreach (var store in _stores)
        {
            // With a file in it, an empty mount point would pass for another store.
            if (!IsPresent(store))
                throw new IOException($"{store.Folder} is missing, or is not the directory that this peer has used");
            var text = string.Create(CultureInfo.InvariantCulture, $"{count}\n");
            AtomicFile.WriteText(Path.Combine(store.Folder, FileName), text, new() { IsPublic = true });
        }
    }

    private static bool IsPresent((string Folder, string Id) store) => DirectoryMark.Read(store.Folder) == store.Id;

    private static long? ReadCount(string folder)
    {
        try
        {
            using var file = File.OpenRead(Path.Combine(folder, FileName));
            Span<byte> content = stackalloc byte[2 * MaxDigits];
            return Parse(content[..file.ReadAtLeast(content, content.Length, throwOnEndOfStream: false)]);
        }
        catch (FileNotFoundException)
        {
            return 0;
        }
    }
}
