using System.Globalization;

namespace Cluster.Simulation.Tests.Clusters;

/// <summary>The arguments of a run of seeds.</summary>
/// <param name="First">The first seed.</param>
/// <param name="Count">The number of seeds; null to run one and print its whole history.</param>
internal sealed record SeedOptions(int First, int? Count)
{
    public const string Usage = "SEED [COUNT] [BROKEN-FEATURE [until=TEXT]] [with=FEATURE] [crdt] [steps=1,2,...] [unshrunk] [+ SEED ...]";

    public BrokenFeature Broken { get; init; }

    /// <summary>A run with a broken feature ends at the first violation that contains this text.</summary>
    public string Until { get; init; } = string.Empty;

    /// <summary>Selects the seeds that have all these features.</summary>
    public RunFeature[] Required { get; init; } = [];

    /// <summary>The steps to run; null for all.</summary>
    public int[]? Steps { get; init; }

    /// <summary>If false, the seeds that have drawn Raft mode run in CRDT mode too.</summary>
    public bool AllowsRaft { get; init; } = true;

    public bool Shrinks { get; init; } = Count is not null;

    public IEnumerable<int> Seeds =>
        Enumerable.Range(First, int.MaxValue - First).Where(seed => RunFeatures.Draw(seed).IsSupersetOf(Required)).Take(Count ?? 1);

    /// <summary>Returns whether a failure is the one that a run with a broken feature looks for.</summary>
    public bool EndsWith(string? failure) => Broken != BrokenFeature.None && failure?.Split('\n')[0].Contains(Until) == true;

    /// <summary>Returns null if the arguments do not fit the <see cref="Usage"/>.</summary>
    public static SeedOptions[]? ParseAll(string[] arguments)
    {
        string[] first = [.. arguments.TakeWhile(argument => argument != "+")];
        var rest = first.Length == arguments.Length ? [] : ParseAll(arguments[(first.Length + 1)..]);
        return Parse(first) is { } options && rest is not null ? [options, .. rest] : null;
    }

    private static SeedOptions? Parse(string[] arguments)
    {
        int[] numbers = [.. arguments.Select(ToNumber).TakeWhile(number => number > 0)];
        var options = numbers.Length is 1 or 2 ? new SeedOptions(numbers[0], numbers is [_, var count] ? count : null) : null;
        return arguments.Skip(numbers.Length).Aggregate(options, (parsed, argument) => parsed?.Add(argument));
    }

    private static int ToNumber(string text) => int.TryParse(text, CultureInfo.InvariantCulture, out var number) ? number : 0;

    private SeedOptions? Add(string argument) => argument.Split(['=', ','], StringSplitOptions.RemoveEmptyEntries) switch
    {
        ["until", var text] => this with { Until = text },
        ["crdt"] => this with { AllowsRaft = false },
        ["unshrunk"] => this with { Shrinks = false },
        ["steps", .. var steps] when steps.All(step => ToNumber(step) > 0) => this with { Steps = [.. steps.Select(ToNumber)] },
        ["with", var name] when Enum.IsDefined(typeof(RunFeature), name) =>
            this with { Required = [.. Required, Enum.Parse<RunFeature>(name)] },
        [var name] when Enum.IsDefined(typeof(BrokenFeature), name) => this with { Broken = Enum.Parse<BrokenFeature>(name) },
        _ => null,
    };
}
