using Cluster.Consensus.Replication;

namespace Cluster.Consensus.Census;

/// <summary>Creates checks of what the stop of some peers would lose. Thread-safe.</summary>
public sealed class StopCheckFactory(IConsensus consensus, ICopyCensus census, ICopyConfirmer confirmer, TimeProvider timeProvider)
{
    public StopCheck Create(StopCheckOptions options) => new(consensus.State, census, confirmer, options, timeProvider);
}
