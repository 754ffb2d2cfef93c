using Cluster.Gateway.Adder;

namespace Cluster.Gateway.Tests.Adder;

public sealed class CopyGoalTests
{
    [Theory]
    [InlineData(3, false, true, 3)]
    [InlineData(-1, false, true, 1)]
    [InlineData(3, true, true, 1)]
    [InlineData(3, false, false, 1)]
    public void An_add_needs_its_minimum_or_one_copy(int minimum, bool isLocal, bool requiresMinimum, int required) =>
        Assert.Equal(required, CopyGoal.Create(minimum, isLocal, isWhole: true, requiresMinimum).Required);

    [Theory]
    [InlineData(2, true, AddStep.Commit)]
    [InlineData(1, true, AddStep.Substitute)]
    [InlineData(0, true, AddStep.Fail)]
    [InlineData(2, false, AddStep.Commit)]
    [InlineData(1, false, AddStep.Fail)]
    public void Only_a_whole_DAG_can_get_copies_after_its_upload(int receivers, bool isWhole, AddStep step) =>
        Assert.Equal(step, CopyGoal.Create(2, isLocal: false, isWhole, requiresMinimum: true).DecideAfterUpload(receivers));

    [Theory]
    [InlineData(2, 0, 500, AddStep.Acknowledge)]
    [InlineData(1, 1, 119, AddStep.Wait)]
    [InlineData(1, 1, 120, AddStep.Fail)]
    [InlineData(1, 0, 9, AddStep.Wait)]
    [InlineData(1, 0, 10, AddStep.Fail)]
    public void An_add_waits_while_enough_peers_can_still_pin(int pinned, int pending, int idleSeconds, AddStep step) =>
        Assert.Equal(step, new CopyGoal(2, CanWait: true).DecideAfterStatus(pinned, pending, TimeSpan.FromSeconds(idleSeconds)));

    [Fact]
    public void Substitutes_replace_failed_destinations_only()
    {
        var goal = new CopyGoal(2, CanWait: true);
        Assert.Equal([2, 3], goal.Substitute<int>([1, 2], failed: [1], candidates: [1, 3, 4]));
        Assert.Null(goal.Substitute<int>([1, 2], failed: [1], candidates: [1, 2]));
    }
}
