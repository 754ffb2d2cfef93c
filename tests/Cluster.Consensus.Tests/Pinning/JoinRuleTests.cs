using Cluster.Consensus.Pinning;
using Cluster.Model;
using Cluster.Pinset.Claims;

namespace Cluster.Consensus.Tests.Pinning;

public sealed class JoinRuleTests
{
    private readonly Random _random = new(1);

    [Fact]
    public void A_joined_pin_is_no_weaker_than_either_write()
    {
        for (var round = 0; round < 3000; round++)
        {
            Pin[] writes = [CreatePin(), CreatePin()];
            var joined = JoinRule.Join(writes[0], round % 2 == 0 ? ClaimJoin.Borrowing : ClaimJoin.Relabeling, writes[1]).Options;

            Assert.False(joined.Replication.IsAllPeers && PlacementKeys.AreIn(joined.Metadata));
            foreach (var written in writes.Select(static pin => pin.Options))
            {
                Assert.False(joined.EndsBefore(written));
                Assert.True(joined.Replication.IsAllPeers || joined.Replication.Minimum >= written.Replication.Minimum);
                Assert.Empty(ListTags(written).Except(ListTags(joined)));
            }
        }

        static IEnumerable<string> ListTags(PinOptions options) =>
            KeepingRule.ListConditions(options).Select(static each => $"{each.Key} {each.Condition.Split('=')[0]}");
    }

    /// <summary>In CRDT mode a write is also joined with the claims that it has seen.</summary>
    [Theory]
    [InlineData(Overwrite.Upload, ClaimJoin.Relabeling)]
    [InlineData(Overwrite.Update, ClaimJoin.Relabeling)]
    [InlineData(Overwrite.Version, ClaimJoin.Borrowing)]
    public void A_write_that_has_seen_a_claim_is_not_changed_by_it(Overwrite overwrite, ClaimJoin join)
    {
        for (var round = 0; round < 3000; round++)
        {
            var hasRules = round % 2 == 0;
            var seen = CreatePin(!hasRules, hasRules ? ["", "zone=eu", "zone = eu,disk=ssd"] : [""]);
            var wanted = CreatePin(!hasRules, hasRules ? ["", "zone=eu", "rack=1"] : [""]);
            var planned = wanted with { Options = KeepingRule.Keep(wanted.Options, seen.Options, overwrite) };

            Assert.Same(planned, JoinRule.Join(planned, join, seen));
        }
    }

    private Pin CreatePin(bool mayBeOnAllPeers = true, string[]? conditions = null)
    {
        var rule = Pick(conditions ?? ["", "", "zone=eu", "zone=us", "zone=eu,disk=ssd"]);
        var minimum = Pick(mayBeOnAllPeers && rule.Length == 0 ? [-1, 1, 2, 3] : (int[])[1, 2, 3]);
        return TestPeer.Request(1, new()
        {
            Name = Pick(["", "docs", "report"]),
            Replication = new(minimum, minimum < 0 ? -1 : minimum + _random.Next(2)),
            ExpireAt = Pick([GoTime.Zero, GoTime.FromUnix(2_000_000_000), GoTime.FromUnix(3_000_000_000)]),
            Metadata = rule.Length == 0 ? null : Metadata.From([new(PlacementKeys.Only, rule)]),
        });
    }

    private T Pick<T>(T[] choices) => choices[_random.Next(choices.Length)];
}
