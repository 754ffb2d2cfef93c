using Cluster.Hosting.Workers;
using Cluster.Storage;

namespace Cluster.Tracker;

public sealed partial class PinTracker
{
    /// <inheritdoc cref="Index.PinIndex.CopiesChanged"/>
    internal Signal CopiesChanged => _index.CopiesChanged;

    /// <inheritdoc cref="Index.PinIndex.PinLost"/>
    internal Signal PinLost => _index.PinLost;

    /// <summary>Takes the store for an exchanged one, so that no copy counts until it has been hashed again.</summary>
    internal void ForgetStore() => ApplyInput(_ =>
    {
        if (_index.Store.Id.Split(' ') is not [var ipfsId, _, ..])
            return;
        _index.Store = _index.Store with { Id = "the store at another time" };
        _core.Checks.BeginLife(ipfsId);
    });

    /// <summary>Makes all inputs so far outlast a power cut, while further ones go on. Returns false if the disk is full.</summary>
    internal bool TrySync()
    {
        lock (_lock)
        {
            if (_disposed || _diskFull is not null)
                return false;
        }

        try
        {
            _index.Sync();
            return true;
        }
        catch (StorageException error) when (error.Kind == StorageErrorKind.NoSpace)
        {
            return false;
        }
    }
}
