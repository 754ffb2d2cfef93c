using Cluster.Consensus.Commits;

namespace Cluster.Consensus.Tests.Commits;

public sealed class CopyPromiseTests
{
    [Theory]
    [InlineData(3, false, true, 3)]
    [InlineData(-1, false, true, 1)]
    [InlineData(3, true, true, 1)]
    [InlineData(3, false, false, 1)]
    public void An_add_needs_its_minimum_or_one_copy(int minimum, bool isLocal, bool requiresMinimum, int required) =>
        Assert.Equal(required, CopyPromise.Create(minimum, isLocal, isWhole: true, requiresMinimum).Required);

    [Theory]
    [InlineData(2, true, "Commit")]
    [InlineData(1, true, "Substitute")]
    [InlineData(0, true, "Fail")]
    [InlineData(2, false, "Commit")]
    [InlineData(1, false, "Fail")]
    public void Only_a_whole_DAG_can_get_copies_after_its_upload(int receivers, bool isWhole, string step) =>
        Assert.Equal(
            Enum.Parse<AddStep>(step),
            CopyPromise.Create(2, isLocal: false, isWhole, requiresMinimum: true).DecideAfterUpload(receivers));

    [Fact]
    public void Substitutes_replace_failed_destinations_only()
    {
        var promise = new CopyPromise(2, CanWait: true);
        Assert.Equal([2, 3], promise.Substitute<int>([1, 2], failed: [1], candidates: [1, 3, 4]));
        Assert.Null(promise.Substitute<int>([1, 2], failed: [1], candidates: [1, 2]));
    }
}
