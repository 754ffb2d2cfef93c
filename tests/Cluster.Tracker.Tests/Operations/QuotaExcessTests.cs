using Cluster.Tracker.Deletion;
using static Cluster.Tracker.Tests.Operations.OperationTrackerFixture;

namespace Cluster.Tracker.Tests.Operations;

public sealed class QuotaExcessTests
{
    // Each word is a removal: its owner, whose quota is 10, and its bytes. The result has the positions of those that go first.
    [Theory]
    [InlineData("a5 a5 b10", "")]
    [InlineData("b6 a4 a4 a4 a4", "1 2")]
    [InlineData("b4 b4 b3 a5 a5 a5 a4", "3 4 0")]
    [InlineData("b500 a4 a4 a4", "1")]
    [InlineData("b9 b2", "1")]
    [InlineData("a0 a6 a6", "1")]
    public void The_user_who_is_furthest_over_the_quota_gives_first_but_never_the_largest_removal(string removed, string expected)
    {
        var removals = removed.Split(' ').Select((word, at) => new OwnedRemoval(CidOf(at), word[..1], 10, Parse(word[1..])));
        var positions = expected.Split(' ', StringSplitOptions.RemoveEmptyEntries).Select(Parse);
        Assert.Equal(positions.Select(at => CidOf(at)), QuotaExcess.List(removals));
    }

    // Each word is a removal of a user without a quota: its bytes, and the seconds of its request and of its removal.
    [Theory]
    [InlineData("4:0-1 4:2-3 4:4-5 4:6-7 4:8-9", "0 1 2 3")]
    [InlineData("4:0-9 4:1-9 4:2-9 4:3-9 4:4-9", "")]
    [InlineData("9:0-1 5:2-3", "")]
    [InlineData("3:0-1 3:0-1 4:2-3 4:4-5 4:6-7", "2 3")]
    [InlineData("4:7-1 4:7-2 4:7-3", "0 1")]
    public void A_user_without_a_quota_gives_first_what_a_loop_has_removed_but_not_what_one_mistake_has(string removed, string expected)
    {
        var removals = removed.Split(' ').Select(word => word.Split(':', '-').Select(Parse).ToArray()).Select(
            (numbers, at) => new OwnedRemoval(CidOf(at), "ann", 0, numbers[0])
            {
                RequestedAt = Start.AddSeconds(numbers[1]),
                RemovedAt = Start.AddSeconds(numbers[2]),
            });
        var positions = expected.Split(' ', StringSplitOptions.RemoveEmptyEntries).Select(Parse);
        Assert.Equal(positions.Select(at => CidOf(at)), QuotaExcess.List(removals));
    }

    private static int Parse(string text) => int.Parse(text, System.Globalization.CultureInfo.InvariantCulture);
}
