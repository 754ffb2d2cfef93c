namespace Cluster.Consensus.Replication;

/// <summary>A mode's part of the service. Creating it takes over old data, opens the pinset and registers the mode's protocols.</summary>
internal interface IConsensusMode
{
    IConsensus Consensus { get; }

    /// <summary>Registers the services that start when the host listens, if the mode has any.</summary>
    void AddHostedServices(IServiceCollection services)
    {
    }
}
