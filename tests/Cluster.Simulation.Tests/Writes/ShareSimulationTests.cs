using Cluster.Consensus.Allocation;
using Cluster.Model;
using Ipld;
using Libp2p;

namespace Cluster.Simulation.Tests.Writes;

/// <summary>Invariant 9: equal peers get shares within 10%, also in a burst during which no metric changes.</summary>
public sealed class ShareSimulationTests
{
    private const int Share = 1800;

    [Fact]
    public void Equal_peers_get_equal_shares() => Run(200, hashesCid: true);

    [Fact, Trait("Category", "Long")]
    public void Equal_peers_get_equal_shares_for_many_seeds() => Run(10_000, hashesCid: true);

    [Fact]
    public void One_order_for_all_CIDs_violates_the_invariant() => Assert.Throws<ViolationException>(() => Run(1, hashesCid: false));

    private static void Run(int seeds, bool hashesCid)
    {
        // With several copies, unequal regions cannot give equal shares: spreading comes first.
        (string Regions, int Copies)[] layouts = [("aa", 1), ("aab", 1), ("abc", 2), ("aaaa", 2), ("aabb", 2), ("aabb", 3), ("aaaaa", 3)];
        for (var seed = 1; seed <= seeds; seed++)
        {
            var random = new Random(seed);
            var (regions, copies) = layouts[seed % layouts.Length];
            var metrics = PeerMetrics.Create(regions.SelectMany(region => CreatePeer(region, random)), ["tag:group", "freespace"], default);
            var shares = metrics.Peers.ToDictionary(peer => peer, _ => 0);
            for (var i = 0; i < Share * regions.Length / copies; i++)
            {
                var cid = Cid.FromBytes([1, 0x55, 0, 4, .. BitConverter.GetBytes(hashesCid ? i : 0)]);
                foreach (var peer in Allocator.Allocate(new(new(copies, copies)) { Cid = cid }, metrics, random))
                    shares[peer]++;
            }

            if (shares.Values.Any(share => Math.Abs(share - Share) > Share / 10))
                throw new ViolationException($"seed {seed}: invariant 9: the shares are {string.Join(", ", shares.Values)}");
        }
    }

    private static Metric[] CreatePeer(char region, Random random)
    {
        var peer = PeerId.FromBytes([0x12, 32, .. new byte[24], .. BitConverter.GetBytes(random.NextInt64())]);
        var metric = new Metric { Peer = peer, Valid = true, Expire = long.MaxValue };
        return
        [
            metric with { Name = "tag:group", Value = $"{region}", Partitionable = true },
            metric with { Name = "freespace", Weight = random.Next(960_000, 1_000_000) },
        ];
    }
}
