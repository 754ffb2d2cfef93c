namespace Cluster.Simulation.Tests.Clusters;

/// <summary>The choices that a seed makes.</summary>
internal static class RandomExtensions
{
    /// <summary>Returns true once in so many times.</summary>
    public static bool OneIn(this Random random, int times) => random.Next(times) == 0;

    public static Guid NextGuid(this Random random) => new(random.Next(), 0, 0, BitConverter.GetBytes(random.NextInt64()));

    public static T Pick<T>(this Random random, IReadOnlyList<T> items) => items[random.Next(items.Count)];

    /// <summary>Returns one of some items, or null if there is none.</summary>
    public static T? PickOrNull<T>(this Random random, IEnumerable<T> items)
        where T : class => items.ToArray() is [_, ..] all ? random.Pick(all) : null;

    /// <summary>Returns one of the items that fit, or null. The choice seldom changes when other items begin or cease to fit.</summary>
    public static T? PickOrNull<T>(this Random random, IEnumerable<T> items, Predicate<T> fits)
        where T : class => Array.Find(random.Sample(items, int.MaxValue), fits);

    /// <summary>Returns up to so many items, in a random order.</summary>
    public static T[] Sample<T>(this Random random, IEnumerable<T> items, int count) => [.. items.OrderBy(_ => random.Next()).Take(count)];

    /// <summary>Returns a whole number of milliseconds between two numbers of seconds.</summary>
    public static TimeSpan Seconds(this Random random, double min, double max) =>
        TimeSpan.FromMilliseconds(random.Next((int)(min * 1000), (int)(max * 1000) + 1));
}
