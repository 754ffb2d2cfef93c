using Cluster.Model.Configuration;

namespace Cluster.Model.Tests;

public sealed class ReplicasSectionTests
{
    [Theory]
    [InlineData(1, 24)]
    [InlineData(24, 1)]
    public void A_removed_record_is_kept_at_least_as_long_as_its_content(int history, int grace)
    {
        var section = new ReplicasSection { UnpinHistory = GoDuration.FromHours(history), UnpinGrace = GoDuration.FromHours(grace) };
        Assert.Equal(TimeSpan.FromHours(24), section.HistoryTtl);
    }
}
