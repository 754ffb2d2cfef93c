using Retries;

namespace Cluster.Hosting.Tests;

public sealed class BackoffTests
{
    [Theory]
    [InlineData(2, new double[] { 4, 8, 16, 20, 20 })]
    [InlineData(1.5, new double[] { 4, 6, 9, 13.5, 20, 20 })]
    public void Pauses_grow_by_the_factor_up_to_the_limit(double factor, double[] seconds)
    {
        var backoff = new Backoff(TimeSpan.FromSeconds(4), TimeSpan.FromSeconds(20), factor);
        Assert.Equal(seconds, seconds.Select((_, pauses) => backoff.After(pauses).TotalSeconds));
        Assert.Equal(seconds[1..], seconds[..^1].Select(pause => backoff.Next(TimeSpan.FromSeconds(pause)).TotalSeconds));
    }

    [Fact]
    public void No_number_of_attempts_leaves_the_range()
    {
        var backoff = new Backoff(TimeSpan.FromDays(1), TimeSpan.MaxValue);
        Assert.Equal(backoff.First, backoff.After(-1));
        Assert.Equal(TimeSpan.MaxValue, backoff.After(int.MaxValue));
        Assert.Equal(TimeSpan.MaxValue, backoff.Next(TimeSpan.MaxValue));
        Assert.Equal(TimeSpan.Zero, (backoff with { First = TimeSpan.Zero }).After(int.MaxValue));
    }
}
