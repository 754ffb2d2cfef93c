using System.Globalization;
using DurableFiles;
using Ipld;

namespace Cluster.Connector.Deletion;

/// <summary>
/// Notes where garbage may be, so that a collection need not list all files. The notes only choose candidates: if they are wrong, garbage
/// stays until the next full collection. They are stored at a clean stop, and a start without them begins with a full collection.
/// Thread-safe.
/// </summary>
/// <param name="fullInterval">The longest time between two full collections, which find the blocks that were never pinned.</param>
/// <param name="timeProvider">Dates the full collections.</param>
public sealed class GarbageNotes(TimeSpan fullInterval, TimeProvider timeProvider)
{
    private const int MaxRoots = 50_000;

    private readonly Lock _lock = new();
    private HashSet<Cid> _roots = [];

    /// <summary>Null while the next collection must be a full one.</summary>
    private DateTimeOffset? _lastFull;

    /// <summary>Notes a root whose pin was removed, or whose fetch has failed.</summary>
    public void Add(Cid root)
    {
        lock (_lock)
        {
            if (_lastFull is not null && _roots.Add(root) && _roots.Count > MaxRoots)
                (_roots, _lastFull) = ([], null);
        }
    }

    /// <summary>Notes that there may be garbage which no root reaches.</summary>
    public void RequireFullCollection()
    {
        lock (_lock)
            (_roots, _lastFull) = ([], null);
    }

    /// <summary>Hands the notes to a collection, which must call <see cref="RequireFullCollection"/> unless it runs to its end.</summary>
    /// <returns>The roots below which to look, or null if the collection must be a full one.</returns>
    public IReadOnlyCollection<Cid>? Take(bool isFull)
    {
        lock (_lock)
        {
            var (roots, now) = (_roots, timeProvider.GetUtcNow());
            _roots = [];
            if (!isFull && _lastFull is { } last && last <= now && now - last < fullInterval)
                return roots;
            _lastFull = now;
            return null;
        }
    }

    /// <summary>Reads the notes of the last run, and deletes their file, so that it is missing after a crash.</summary>
    public void Load(string path)
    {
        if (!File.Exists(path))
            return;
        var lines = File.ReadAllLines(path);
        File.Delete(path);
        if (lines is not [var first, ..] || !DateTimeOffset.TryParse(first, CultureInfo.InvariantCulture, out var lastFull))
            return;
        lock (_lock)
            _lastFull = lastFull;
        foreach (var line in lines.Skip(1))
        {
            if (Cid.TryParse(line, out var root, out _))
                Add(root);
            else
                RequireFullCollection();
        }
    }

    /// <summary>Stores the time of the last full collection, followed by one root on each line.</summary>
    public void Save(string path)
    {
        lock (_lock)
        {
            if (_lastFull is { } last)
                AtomicFile.WriteText(path, string.Join('\n', _roots.Select(static root => root.ToString()).Prepend($"{last:O}")));
        }
    }
}
