using Cluster.Gateway.Content.Caching;

namespace Cluster.Gateway.Tests.Serving;

public sealed class EvictedArraysTests
{
    [Theory]
    [InlineData(96 << 20, 512 << 10, 10)]
    [InlineData(1 << 20, 512 << 10, 20)]
    [InlineData(96 << 20, 4096, 0)]
    public void A_collection_follows_each_third_of_the_cache_in_large_entries(long capacity, long entryBytes, int expected)
    {
        var collections = 0;
        var evicted = new EvictedArrays(capacity, () => collections++);

        for (var bytes = 0L; bytes < 320 << 20; bytes += entryBytes)
            evicted.Add(entryBytes);

        Assert.Equal(expected, collections);
    }
}
