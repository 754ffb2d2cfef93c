using Cluster.Contracts.V1;
using Cluster.Tracker.Services;
using Cluster.Tracker.Tests.Operations;

namespace Cluster.Tracker.Tests.Service;

public sealed class LackOfSpaceTests
{
    [Theory]
    [InlineData(true, "any text")]
    [InlineData(false, "no space left on device")]
    public async Task A_failed_copy_reports_a_lack_of_space_by_its_cause_and_not_by_its_text(bool isFull, string error)
    {
        await using var fixture = await TrackerFixture.OpenInStillTimeAsync();
        var cid = OperationTrackerFixture.CidOf(1);
        (fixture.Connector.IsFull, fixture.Connector.Failing[cid]) = (isFull, error);
        fixture.State.Put(FakeState.PinOf(cid));
        await fixture.UntilAsync(cid, TrackerStatus.PinError);

        var copy = CopyReportMapper.ToMessage(fixture.Tracker.View(cid).Pin!, TimeSpan.Zero, default)!;

        Assert.Equal((true, isFull), (copy.HasLacksSpace, copy.LacksSpace));
    }
}
