namespace Cluster.EndToEnd.Tests.Histories;

/// <summary>
/// A thousand histories, in tests that each end well before a run without news counts as hanging. <c>HISTORIES</c> shortens each test. Clusters of three and of
/// five peers are classes of their own, because those run at the same time.
/// </summary>
[Trait("Category", "Long")]
public abstract class LongRaftHistoryTests(ITestOutputHelper output, int peers)
{
    private const int Tests = 10;

    public static TheoryData<int> Rounds => [.. Enumerable.Range(1, Tests)];

    [Theory]
    [MemberData(nameof(Rounds))]
    public async Task Pins_are_linearizable_in_fifty_histories(int round)
    {
        output.WriteLine($"round {round} of {Tests}");
        await new RaftHistoryTests(output).RecordAsync(peers, Environment.GetEnvironmentVariable("HISTORIES") is { Length: > 0 } given ? int.Parse(given) : 50);
    }
}

public sealed class LongRaftHistoryTestsOfThreePeers(ITestOutputHelper output) : LongRaftHistoryTests(output, peers: 3);

public sealed class LongRaftHistoryTestsOfFivePeers(ITestOutputHelper output) : LongRaftHistoryTests(output, peers: 5);
