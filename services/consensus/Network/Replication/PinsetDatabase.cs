using Cluster.Hosting;
using Cluster.Model.Configuration;
using Cluster.Pinset;
using Cluster.Storage;

namespace Cluster.Consensus.Replication;

/// <summary>The database of the pinset at the start of the service.</summary>
internal static class PinsetDatabase
{
    /// <summary>The tables of a larger database are checked after the start.</summary>
    private const long MaxVerifiedBytes = 64 << 20;

    internal static Database Open(string folder)
    {
        try
        {
            return Database.Open(folder, new DatabaseOptions { Format = PinStore.Format, MaxVerifiedBytes = MaxVerifiedBytes });
        }
        catch (StorageException e)
        {
            throw new StartupException("creating datastore", e.Message, e);
        }
    }

    /// <summary>Sets a mode up. Damage that it finds ends the peer, with the ways out.</summary>
    internal static IConsensusMode WithRecoveryAdvice(ClusterConfiguration configuration, Func<IConsensusMode> createMode)
    {
        try
        {
            return createMode();
        }
        catch (Exception e) when (e.GetBaseException() is StorageException { Kind: StorageErrorKind.Corruption } damage)
        {
            throw new StartupException("creating datastore", RecoveryAdvice.Create(damage.Message, configuration), e) { IsDamage = true };
        }
    }
}
