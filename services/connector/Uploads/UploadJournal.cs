using Cluster.Hosting.Workers;
using Ipld;

namespace Cluster.Connector.Uploads;

/// <summary>The pins of uploads that the tracker has not taken over. An entry is written before its pin is made. Thread-safe.</summary>
public sealed class UploadJournal : IDisposable
{
    private readonly Lock _lock = new();
    private readonly UploadPinFolder _folder;
    private readonly Dictionary<Cid, Dictionary<Cid, UploadPin>> _byRoot = [];
    private readonly Dictionary<Cid, int> _entriesByPin = [];

    /// <summary>Opens the journal. Its directory is created with the first entry.</summary>
    public UploadJournal(string folder, ILogger logger)
    {
        _folder = new UploadPinFolder(folder, logger);
        foreach (var entry in _folder.ReadAll().OrderBy(static entry => entry.Since))
            TryIndex(entry);
    }

    /// <summary>Set when an entry is added.</summary>
    public Signal Added { get; } = new();

    /// <summary>Number of entries.</summary>
    public int Count { get; private set; }

    /// <summary>Returns all entries.</summary>
    public IReadOnlyList<UploadPin> GetAll()
    {
        lock (_lock)
            return [.. _byRoot.Values.SelectMany(static entries => entries.Values)];
    }

    /// <summary>Returns the entries of a root.</summary>
    public IReadOnlyList<UploadPin> GetByRoot(Cid root)
    {
        lock (_lock)
            return _byRoot.TryGetValue(root, out var entries) ? entries.Values.ToArray() : [];
    }

    /// <summary>Returns an entry, or null.</summary>
    public UploadPin? Get(Cid pin, Cid root)
    {
        lock (_lock)
            return _byRoot.GetValueOrDefault(root)?.GetValueOrDefault(pin);
    }

    /// <summary>Adds an entry, unless there is one with its pin and root.</summary>
    /// <param name="entry">The entry.</param>
    /// <param name="syncs">Whether the entry of an anchor must survive a power cut, because its pin keeps very much.</param>
    public bool TryAdd(UploadPin entry, bool syncs = false)
    {
        lock (_lock)
        {
            if (!TryIndex(entry))
                return false;
            _folder.Add(entry, syncs);
            Added.Set();
            return true;
        }
    }

    /// <summary>Changes those of some entries that still exist, and returns them.</summary>
    public IReadOnlyList<UploadPin> Update(IEnumerable<UploadPin> entries, Func<UploadPin, UploadPin> change)
    {
        var changed = new List<UploadPin>();
        foreach (var entry in entries)
        {
            lock (_lock)
            {
                if (Get(entry.Pin, entry.Root) is not { } current || current.UploadId != entry.UploadId)
                    continue;
                changed.Add(_byRoot[entry.Root][entry.Pin] = change(current));
                _folder.Replace(changed[^1]);
            }
        }

        return changed;
    }

    /// <summary>Removes an entry, if it exists.</summary>
    public void Remove(Cid pin, Cid root)
    {
        lock (_lock)
        {
            if (!_byRoot.TryGetValue(root, out var entries) || !entries.Remove(pin, out var entry))
                return;
            if (entries.Count == 0)
                _byRoot.Remove(root);
            if (--_entriesByPin[pin] == 0)
                _entriesByPin.Remove(pin);
            Count--;
            _folder.Delete(entry);
        }
    }

    /// <summary>Returns whether any entry has a CID as its pin.</summary>
    public bool HasPin(Cid pin)
    {
        lock (_lock)
            return _entriesByPin.GetValueOrDefault(pin) > 0;
    }

    /// <summary>Removes an entry, unless it is the last one of its pin: that must outlive the pin.</summary>
    public bool TryRemoveShared(UploadPin entry)
    {
        lock (_lock)
        {
            if (Get(entry.Pin, entry.Root) is not null && _entriesByPin[entry.Pin] == 1)
                return false;
            Remove(entry.Pin, entry.Root);
            return true;
        }
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        lock (_lock)
            _folder.Dispose();
    }

    private bool TryIndex(UploadPin entry)
    {
        if (!_byRoot.TryGetValue(entry.Root, out var entries))
            _byRoot[entry.Root] = entries = [];
        if (!entries.TryAdd(entry.Pin, entry))
            return false;
        _entriesByPin[entry.Pin] = _entriesByPin.GetValueOrDefault(entry.Pin) + 1;
        Count++;
        return true;
    }
}
