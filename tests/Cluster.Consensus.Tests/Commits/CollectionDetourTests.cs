using Cluster.Consensus.Commits;
using Libp2p;

namespace Cluster.Consensus.Tests.Commits;

/// <summary>Each letter is a peer.</summary>
public sealed class CollectionDetourTests
{
    [Theory]
    [InlineData("abc", "", "", 1, "abc")]
    [InlineData("abc", "a", "bc", 2, "bc")]
    [InlineData("abc", "a", "bc", 3, "abc")]
    [InlineData("abc", "a", "b", 1, "bc")]
    [InlineData("ab", "a", "", 1, "ab")]
    [InlineData("a", "a", "bc", 1, "b")]
    [InlineData("a", "b", "c", 1, "a")]
    public void An_upload_passes_a_collecting_peer_by_if_enough_others_are_ready(
        string planned, string collecting, string ready, int required, string expected)
    {
        var detour = new CollectionDetour(Parse(collecting), Parse(ready));
        Assert.Equal(Parse(expected), detour.Choose(Parse(planned), required));
    }

    private static List<PeerId> Parse(string peers) => [.. peers.Select(static peer => TestPeer.Id(peer))];
}
