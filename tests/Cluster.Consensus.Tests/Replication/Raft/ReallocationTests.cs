using Cluster.Consensus.Pinning;
using Cluster.Consensus.Replication;
using Cluster.Consensus.Tests.Pinning;
using Cluster.Pinset.Records;
using static Cluster.Consensus.Tests.TestPeer;

namespace Cluster.Consensus.Tests.RaftReplication;

public sealed class ReallocationTests
{
    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(2);

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_plan_is_void_for_pins_that_a_user_has_changed_since(bool isUnderstood)
    {
        var kinds = isUnderstood ? OperationKinds.Current : OperationKinds.Current with { Understood = OperationKinds.Current.Assumed };
        await using var cluster = await RaftTestCluster.StartAsync(2, options => options with { Kinds = kinds, WaitForLeader = Timeout });
        var (mover, user) = (cluster[0].Consensus, cluster[1].Consensus);
        await user.CommitAsync([.. Enumerable.Range(0, 3).Select(i => StateOperation.Put(Request(i)))], default);
        await cluster.HavePinsAsync(3);
        var plan = Enumerable.Range(0, 3).Select(i => new Reallocation(mover.State.Find(Cid(i))!, [Id(8)])).ToArray();
        await user.CommitAsync([StateOperation.Remove(Cid(0)), StateOperation.Put(Request(1, new() { Name = "new" }))], default);

        await new Reallocator(mover, FakeMajority.CreateGate(mover)).CommitAsync(plan, default);
        await user.SynchronizeAsync(default);
        Assert.Null(user.State.Find(Cid(0)));
        Assert.True(user.State.Find(Cid(1)) is { Options.Name: "new", Allocations: [] });
        Assert.Equal([Id(8)], user.State.Find(Cid(2))!.Allocations!);
    }

    [Fact]
    public void A_member_that_dropped_the_newer_fields_decides_as_the_others()
    {
        var dropped = Request(1) with { Allocations = [Id(1), Id(2)] };
        var stored = dropped with { LeavingPeers = [Id(1)], HasUserAllocations = true };
        var result = new Reallocation(stored, [Id(2)]).Result;
        Assert.Equal(PinRecord.ToBytes(result), PinRecord.ToBytes(AllocationChange.Create(stored, result).ApplyTo(dropped)!));
    }
}
