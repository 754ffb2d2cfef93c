using Cluster.Gateway.Content.Caching;
using Ipld;

namespace Cluster.Gateway.Tests.Serving;

public sealed class ContentCacheTests : IDisposable
{
    private const long Capacity = 1 << 20;
    private const int PageBytes = 4096;

    private readonly FakeTimeProvider _time = new();
    private readonly ContentCache _cache;

    public ContentCacheTests() => _cache = new(Capacity, _time);

    [Fact]
    public void A_crawl_of_ten_times_the_capacity_keeps_the_bound_and_the_popular_pages()
    {
        foreach (var number in Enumerable.Range(-20, 20))
        {
            _cache.Add(Key(number), "popular", PageBytes);
            Assert.True(Has(number));
        }

        for (var number = 0; number < 10 * Capacity / PageBytes; number++)
        {
            _cache.Add(Key(number), "crawled", PageBytes);
            Assert.InRange(_cache.UsedBytes, 0, Capacity);
        }

        Assert.All(Enumerable.Range(-20, 20), number => Assert.True(Has(number)));
        Assert.InRange(Enumerable.Range(0, 10 * (int)Capacity / PageBytes).Count(Has), 200, Capacity / PageBytes);
    }

    [Fact]
    public void Reads_and_slow_readers_count_against_the_bound_and_leave_room_for_directories()
    {
        var random = new Random(1);
        var holds = new List<(int Number, IDisposable Hold, bool WasStored)>();
        for (var step = 0; step < 20_000; step++)
        {
            var number = random.Next(300);
            var bytes = random.Next(200_000);
            if (random.Next(3) == 0 && holds.Count > 0)
            {
                holds[0].Hold.Dispose();
                holds.RemoveAt(0);
            }

            var isStored = Has(number);
            if (random.Next(2) == 0)
            {
                _cache.Add(Key(number), "page", bytes);
                Assert.True(Has(number));
            }
            else if (_cache.TryLease(Key(number), bytes) is { } hold)
            {
                holds.Add((number, hold, isStored));
            }

            Assert.InRange(_cache.UsedBytes, 0, Capacity);
            Assert.All(holds.Where(held => held.WasStored), held => Assert.True(Has(held.Number)));
        }

        holds.ForEach(held => held.Hold.Dispose());
        _time.Advance(ContentCache.IdleTtl);
        Assert.Equal(0, _cache.UsedBytes);
    }

    [Fact]
    public void An_entry_is_removed_after_ten_minutes_without_use()
    {
        _cache.Add(Key(1), "used", PageBytes);
        _cache.Add(Key(2), "idle", PageBytes);

        _time.Advance(ContentCache.IdleTtl / 2);
        Assert.True(Has(1));
        _time.Advance(ContentCache.IdleTtl / 2);

        Assert.Equal((true, false), (Has(1), Has(2)));
    }

    public void Dispose() => _cache.Dispose();

    private static CacheKey Key(int number) => new(CidPrefix.V1.Sum(Multicodec.Raw, BitConverter.GetBytes(number)), CacheForm.Node);

    private bool Has(int number) => _cache.TryGet<string>(Key(number), out _);
}
