using System.Globalization;

namespace Cluster.Simulation.Tests.Clusters;

/// <summary>Bounds the number of messages that a peer receives, as the cluster grows. See <see cref="TrafficScenario"/>.</summary>
[Trait("Category", "Slow")]
public sealed class TrafficTests
{
    [Fact]
    public Task A_peer_among_twenty_receives_few_messages() => CheckAsync(20);

    [Fact, Trait("Category", "Long")]
    public Task A_peer_among_a_hundred_receives_few_messages() => CheckAsync(100);

    private static async Task CheckAsync(int peers)
    {
        var (exitCode, lines) = await ClusterSimulationTests.RunProgramAsync("traffic", $"{peers}");
        Assert.True(exitCode == 0, string.Join('\n', lines));

        // Two frames of each other peer in 15 seconds, and the offers of the heartbeats.
        Assert.InRange(GetMessages("rest", "  metrics"), peers / 15.0, (2 * peers / 15.0) + 1);
        Assert.InRange(GetMessages("pin", "  heads"), 1, 4);

        // The totals leave room for the periodic calls that fall into the same time. None of these bounds grows with the cluster.
        Assert.InRange(GetMessages("rest", "rest") - GetMessages("rest", "  metrics"), 0, 3);
        Assert.InRange(GetMessages("pin", "pin"), 2, 12);
        Assert.InRange(GetMessages("count", "count"), 1, 25);
        Assert.InRange(GetMessages("repair", "repair"), 1, 200);

        double GetMessages(string work, string name) => double.Parse(
            lines.SkipWhile(line => !line.StartsWith(work + ": ", StringComparison.Ordinal))
                .First(line => line.StartsWith(name + ": ", StringComparison.Ordinal))[(name.Length + 2)..].Split(' ')[0],
            CultureInfo.InvariantCulture);
    }
}
