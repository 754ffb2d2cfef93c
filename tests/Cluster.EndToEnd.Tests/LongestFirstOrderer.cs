[assembly: TestCollectionOrderer("Cluster.EndToEnd.Tests.LongestFirstOrderer", "Cluster.EndToEnd.Tests")]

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

    public IEnumerable<ITestCollection> OrderTestCollections(IEnumerable<ITestCollection> testCollections) =>
        testCollections.OrderBy(collection => Longest.TakeWhile(name => !collection.DisplayName.Contains(name)).Count());
}
