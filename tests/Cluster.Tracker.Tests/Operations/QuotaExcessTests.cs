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

        static int Parse(string text) => int.Parse(text, System.Globalization.CultureInfo.InvariantCulture);
    }
}
