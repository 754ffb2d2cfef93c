namespace Cluster.Consensus.Tests;

/// <summary>Tests that scrape metrics run alone, because a scrape reads every gauge of the process and wakes their workers.</summary>
[CollectionDefinition(nameof(ExclusiveMetrics), DisableParallelization = true)]
public sealed class ExclusiveMetrics;
