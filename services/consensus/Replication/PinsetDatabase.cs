using Cluster.Hosting;
using Cluster.Pinset;
using Cluster.Storage;

namespace Cluster.Consensus.Replication;

/// <summary>The database of the pinset at the start of the service.</summary>
internal static class PinsetDatabase
{
    internal static Database Open(string folder)
    {
        try
        {
            return Database.Open(folder, new DatabaseOptions { Format = PinStore.Format });
        }
        catch (StorageException e)
        {
            throw new StartupException("creating datastore", e.Message, e);
        }
    }
}
