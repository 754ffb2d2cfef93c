using Cluster.Model;
using Cluster.Pinset.CrdtStore;
using Ipld;

namespace Cluster.Simulation.Tests.Writes;

/// <summary>Invariant 3: after convergence, pins and options are those that the users' writes alone give.</summary>
public sealed class WriteSimulationTests
{
    [Fact]
    public void No_automatic_write_undoes_a_users_write() => Run(200, BrokenWriteRule.None);

    [Fact, Trait("Category", "Long")]
    public void No_automatic_write_undoes_a_users_write_for_many_seeds() => Run(10_000, BrokenWriteRule.None);

    [Theory]
    [InlineData(BrokenWriteRule.PlainPuts)]
    [InlineData(BrokenWriteRule.NoCorrections)]
    [InlineData(BrokenWriteRule.LosingAdditionsAreIgnored)]
    [InlineData(BrokenWriteRule.UnpinsCoverMergedNodesOnly)]
    [InlineData(BrokenWriteRule.NoExpectedRecord)]
    public void A_broken_rule_violates_the_invariant(BrokenWriteRule rule) => Assert.Throws<ViolationException>(() => Run(2000, rule));

    [Fact]
    public void An_automatic_write_that_arrives_before_its_base_hides_no_stronger_pin()
    {
        WritingReplica mover = new(BrokenWriteRule.None), user = new(BrokenWriteRule.None);
        var cid = Cid.Parse("bafkqaalb");
        var (key, weak) = (CrdtPinEntry.FromCid(cid), Pin.WithOptions(cid, new() { Replication = new(1, 1) }));
        var strong = Pin.WithOptions(cid, new() { Replication = new(3, 3) });
        mover.Write((automatic, nodes) => automatic.Put(key, PinProtobuf.ToBytes(weak), nodes));
        mover.Write((automatic, nodes) => Assert.True(automatic.TryRewrite(weak, nodes)));
        user.Write((automatic, nodes) => automatic.Put(key, PinProtobuf.ToBytes(strong), nodes));

        Assert.Equal(1, user.Fetch(mover, maxNodes: 1));

        Assert.Equal(3, user.Pins[key].Options.Replication.Minimum);
    }

    private static void Run(int seeds, BrokenWriteRule rule)
    {
        for (var seed = 1; seed <= seeds; seed++)
        {
            new WriteScenario(seed, rule).RunCrdt();
            new WriteScenario(seed, rule).RunRaft();
        }
    }
}
