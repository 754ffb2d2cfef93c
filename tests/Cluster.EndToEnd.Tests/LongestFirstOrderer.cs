using Xunit.Sdk;
using Xunit.v3;

[assembly: TestCollectionOrderer<Cluster.EndToEnd.Tests.LongestFirstOrderer>]

namespace Cluster.EndToEnd.Tests;

/// <summary>Starts the longest classes first. In xunit's random order, one of them may start last and then run alone.</summary>
public sealed class LongestFirstOrderer : ITestCollectionOrderer
{
    private static readonly string[] Longest =
    [
        nameof(Modest.ModestWalkTests),
        nameof(Guides.GuideTests), nameof(ReleasedDataTests), nameof(IpfsFaultTests), nameof(Content.ShardedFileTests), nameof(KillTests),
        nameof(Serving.ContentGatewayTests), nameof(Recovery.DeletedHistoryTests), Clusters.ThreePeersCollection.Name,
        nameof(Recovery.RecoveryTests), nameof(Clusters.RaftTests), nameof(Histories.RaftHistoryTests),
    ];

    public IReadOnlyCollection<T> OrderTestCollections<T>(IReadOnlyCollection<T> testCollections)
        where T : ITestCollection =>
        [.. testCollections.OrderBy(each => Longest.TakeWhile(name => !each.TestCollectionDisplayName.Contains(name)).Count())];
}
