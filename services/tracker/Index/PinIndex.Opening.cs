using Cluster.Storage;

namespace Cluster.Tracker.Index;

public sealed partial class PinIndex
{
    /// <summary>Opens the index. A damaged one is put aside for an empty one, which pinset and IPFS daemon fill again.</summary>
    /// <exception cref="StorageException">The folder is locked, of another format or cannot be moved.</exception>
    public static PinIndex OpenOrRebuild(string folder, ILogger logger)
    {
        try
        {
            return Open(folder);
        }
        catch (StorageException e) when (e.Kind == StorageErrorKind.Corruption)
        {
            var place = DamagedFolder.PutAside(folder);
            TrackerLog.IndexDamaged(logger, place, e.Message);
            return Open(folder);
        }
    }
}
