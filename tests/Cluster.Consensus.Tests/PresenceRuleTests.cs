using Cluster.Consensus.Figures;

namespace Cluster.Consensus.Tests;

public sealed class PresenceRuleTests
{
    [Theory]
    [InlineData("", "", true, PeerPresence.Present)]
    [InlineData("", "Slow", false, PeerPresence.Present)]
    [InlineData("", "Slow", true, PeerPresence.IpfsDown)]
    [InlineData("", "Unavailable", false, PeerPresence.IpfsDown)]
    [InlineData("Slow", "", false, PeerPresence.Unreachable)]
    [InlineData("NotTrusted", "NotTrusted", false, PeerPresence.Rejecting)]
    [InlineData("Unimplemented", "", false, PeerPresence.Legacy)]
    [InlineData("Unimplemented", "Internal", false, PeerPresence.IpfsDown)]
    [InlineData("Unimplemented", "Slow", false, PeerPresence.Unreachable)]
    [InlineData("Unimplemented", "NotTrusted", false, PeerPresence.Rejecting)]
    public void The_state_follows_from_both_responses(string counts, string space, bool reportsIpfsDown, PeerPresence expected) =>
        Assert.Equal(expected, PresenceRule.Apply(CreateError(counts), CreateError(space), reportsIpfsDown).Presence);

    private static ClusterException? CreateError(string kind) => kind switch
    {
        "" => null,
        "Slow" => new(ClusterErrorKind.Unavailable, kind, new TimeoutException()),
        _ => new(Enum.Parse<ClusterErrorKind>(kind), kind),
    };
}
