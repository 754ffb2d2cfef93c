using DurableFiles;
using Ipld;

namespace Cluster.Connector.Resuming;

/// <summary>The roots of large pins that have begun and not succeeded, in a file with one CID on each line. Thread-safe.</summary>
/// <remarks>The list only chooses the way of the next attempt. It is therefore not synced, and its errors are only logged.</remarks>
internal sealed class LongFetches(string path, ILogger logger)
{
    /// <summary>A pin that is removed while it is unfinished stays on the list until newer ones displace it.</summary>
    public const int MaxRoots = 1024;

    private readonly Lock _lock = new();
    private readonly List<Cid> _roots = Read(path, logger);

    public bool Contains(Cid root)
    {
        lock (_lock)
            return _roots.Contains(root);
    }

    public void Add(Cid root)
    {
        lock (_lock)
        {
            if (_roots.Contains(root))
                return;
            _roots.Add(root);
            if (_roots.Count > MaxRoots)
                _roots.RemoveAt(0);
            Write();
        }
    }

    public void Remove(Cid root)
    {
        lock (_lock)
        {
            if (_roots.Remove(root))
                Write();
        }
    }

    private static List<Cid> Read(string path, ILogger logger)
    {
        try
        {
            var lines = File.Exists(path) ? File.ReadLines(path) : [];
            return [.. lines.Select(static line => Cid.TryParse(line, out var cid, out _) ? cid : (Cid?)null).OfType<Cid>().Take(MaxRoots)];
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            ResumingLog.ListFailed(logger, path, error.Message);
            return [];
        }
    }

    private void Write()
    {
        try
        {
            if (_roots.Count == 0)
                File.Delete(path);
            else
                AtomicFile.WriteText(path, string.Concat(_roots.Select(static root => $"{root}\n")), new() { Syncs = false });
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            ResumingLog.ListFailed(logger, path, error.Message);
        }
    }
}
