using System.Globalization;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using DurableFiles;

namespace Cluster.Hosting.Stores;

/// <summary>
/// Corrects Kubo's count of its bytes, which misses the files that the peer has written or deleted. The file <c>.deleted-bytes</c> has the
/// deleted bytes less the written ones. Errors are <see cref="IOException"/> and <see cref="UnauthorizedAccessException"/>. Thread-safe.
/// </summary>
public sealed class BlockUsage(BlockFolder folder)
{
    private const int CountLength = 20;

    private readonly Lock _lock = new();
    private readonly string _countPath = Path.Join(folder.Root, ".deleted-bytes");
    private long _incoming;

    /// <summary>The bytes that this process has written into files which do not have the names of their blocks yet.</summary>
    public long IncomingBytes => Interlocked.Read(ref _incoming);

    /// <summary>Changes <see cref="IncomingBytes"/>.</summary>
    public void AddIncoming(long bytes) => Interlocked.Add(ref _incoming, bytes);

    /// <summary>Returns the bytes that must be added to Kubo's <c>RepoSize</c>. They are negative after deletions.</summary>
    public long ReadCorrection()
    {
        lock (_lock)
            return File.Exists(_countPath) ? -Parse(File.ReadAllBytes(_countPath)) : 0;
    }

    /// <summary>Counts written bytes, or deleted ones as negative. The file is overwritten in place, which works on a full disk.</summary>
    public void Add(long bytes, bool syncs)
    {
        lock (_lock)
        {
            // The supervisor may take the file away at any moment. Writing a new one from an earlier reading would count its bytes twice.
            using var file = File.OpenHandle(_countPath, FileMode.OpenOrCreate, FileAccess.ReadWrite, FileShare.ReadWrite);
            Span<byte> text = stackalloc byte[CountLength];
            var deleted = Parse(text[..RandomAccess.Read(file, text, 0)]) - bytes;
            deleted.TryFormat(text, out _, deleted < 0 ? "D19" : "D20", CultureInfo.InvariantCulture);
            RandomAccess.Write(file, text, 0);
            if (syncs)
                RandomAccess.FlushToDisk(file);
        }
    }

    /// <summary>Moves the correction into the count that Kubo reads at its start. Kubo must be stopped.</summary>
    public void HandToKubo()
    {
        var correction = ReadCorrection();
        if (correction == 0)
            return;

        // Kubo counts its blocks again if this file is missing, so a crash between these steps cannot apply the correction twice.
        var path = Path.Join(folder.Root, "diskUsage.cache");
        var usage = ReadDiskUsage(path);
        File.Delete(path);
        File.Delete(_countPath);
        DirectorySync.Flush(folder.Root);
        if (usage?["diskUsage"] is JsonValue value && value.TryGetValue(out long counted) && counted + correction > 0)
        {
            usage["diskUsage"] = counted + correction;
            AtomicFile.Write(path, Encoding.UTF8.GetBytes(usage.ToJsonString()));
        }
    }

    private static long Parse(ReadOnlySpan<byte> text) =>
        long.TryParse(text, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out var bytes) ? bytes : 0;

    private static JsonObject? ReadDiskUsage(string path)
    {
        try
        {
            return JsonNode.Parse(File.ReadAllBytes(path)) as JsonObject;
        }
        catch (Exception error) when (error is FileNotFoundException or JsonException)
        {
            // Kubo does not sync the file, and counts again if it cannot read it.
            return null;
        }
    }
}
