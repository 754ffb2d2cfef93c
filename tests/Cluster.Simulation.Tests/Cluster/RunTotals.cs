namespace Cluster.Simulation.Tests.Clusters;

/// <summary>Adds up the events and the excuses of several runs.</summary>
internal sealed class RunTotals
{
    private const int MaxShownSeeds = 10;

    private readonly SortedDictionary<string, int> _tally = new(StringComparer.Ordinal);
    private readonly List<(Excuse Excuse, int Seed)> _excuses = [];

    public void Add(SimCluster cluster)
    {
        foreach (var (kind, times) in cluster.Tally)
            _tally[kind] = _tally.GetValueOrDefault(kind) + times;
        _excuses.AddRange(cluster.Excuses.Applied.Select(excuse => (excuse, cluster.Seed)));
    }

    /// <summary>Prints a line for each kind of event, and one for each excuse with the first seeds in which it has applied.</summary>
    public void Print()
    {
        foreach (var (kind, times) in _tally)
            Console.WriteLine($"counted {kind}: {times}");
        var seeds = _excuses.ToLookup(static each => each.Excuse, static each => each.Seed);
        foreach (var excuse in Enum.GetValues<Excuse>())
        {
            var shown = seeds.Contains(excuse) ? $" (seeds {string.Join(' ', seeds[excuse].Distinct().Take(MaxShownSeeds))})" : "";
            Console.WriteLine($"excused {excuse}: {seeds[excuse].Count()}{shown}");
        }
    }
}
