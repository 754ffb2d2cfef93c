using Cluster.Consensus.Search;
using Cluster.Contracts;
using Libp2p;
using static Cluster.Consensus.Tests.TestPeer;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.Tests.Search;

public sealed class UnpinCheckerTests
{
    [Fact]
    public async Task Each_former_holder_is_complete_or_named_and_a_dead_one_is_not_asked_on()
    {
        await using var peer = new TestPeer();
        await peer.ForceAsync(Request(0));
        var (holders, dials) = (Enumerable.Range(0, 4).Select(Id).ToList(), 0);
        var checker = new UnpinChecker(
            peer.Consensus, null!, (id, _, _) => new(GetStatus(id)), id => $"p{holders.IndexOf(id)}",
            new(_ => null, peer.Clock), peer.Clock);

        var checks = await checker.CheckAsync(
            PinScope.All,
            [.. Enumerable.Range(0, 100).Select(i => (Request(i) with { Allocations = holders }).ToMessage())], default);

        Assert.Equal("it was pinned again", checks[0].Error);
        var expected = new V1.UnpinCheck { Completed = 1, Pending = { "p1: it has not unpinned it yet", "p2: locked", "p3: down" } };
        Assert.All(checks[1..], check => Assert.Equal(expected, check));
        Assert.InRange(dials, 1, 16);

        V1.PinInfo GetStatus(PeerId id)
        {
            Interlocked.Add(ref dials, id == holders[3] ? 1 : 0);
            return holders.IndexOf(id) switch
            {
                0 => new() { Status = V1.TrackerStatus.Unpinned },
                1 => new() { Status = V1.TrackerStatus.Pinned },
                2 => new() { Status = V1.TrackerStatus.UnpinError, Error = "locked" },
                _ => throw new ClusterException(ClusterErrorKind.Unavailable, "down"),
            };
        }
    }
}
