using Cluster.Consensus.Allocation;
using Cluster.Consensus.Census;
using Cluster.Consensus.Copies;
using Cluster.Consensus.Metrics;
using Cluster.Consensus.PeerCalls;
using Cluster.Consensus.Replication;

namespace Cluster.Consensus.Search;

/// <summary>Holds the census for calls that a person waits for. It gives up on a silent peer sooner than the census of the jobs.</summary>
internal sealed class TimedCensus(
    IConsensus consensus,
    ICopyReportSource reports,
    KnownMembers knownMembers,
    MetricCache metrics,
    ClusterOptions options,
    ShardedRootCheck roots,
    SampleMisses misses,
    PassedSamples passed,
    PeerDescriber describer,
    SlowPeers slowPeers,
    TimeProvider timeProvider)
{
    public CopyCensus Census { get; } = new(
        consensus, new TimedReportSource(reports, slowPeers), knownMembers, metrics, options, roots, misses, passed, describer,
        timeProvider);
}
