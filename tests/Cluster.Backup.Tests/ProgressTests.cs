using Ipld;

namespace Cluster.Backup.Tests;

public sealed class ProgressTests : IDisposable
{
    private readonly TestLocation _location = new();
    private readonly FakeCluster _cluster = new();
    private readonly List<BackupProgress> _reports = [];

    public ProgressTests() => _location.Context = _location.Context with { ReportProgress = _reports.Add };

    public void Dispose() => _location.Dispose();

    [Fact]
    public async Task A_single_pin_advances_by_the_sizes_of_its_parts()
    {
        DagPbLink[] links = [new(_cluster.AddLeaf("small"), "a", 200), new(_cluster.AddFile("large", 3), "b", 600)];
        _cluster.Pin(_cluster.Add(Multicodec.DagPb, DagPbNode.Encode(links, new byte[] { 8, 1 })));

        await _location.CreateAsync(_cluster);
        Assert.Equal([0, 0.25, 0.5, 0.75, 1], TakeSteps().Distinct());

        await _location.RestoreAsync(new());
        Assert.Equal([0, 0.25, 0.5, 0.75, 1], TakeSteps().Distinct());
    }

    [Fact]
    public async Task Progress_never_moves_back_and_reaches_the_total_although_a_pin_fails()
    {
        var lost = _cluster.AddEverything().AddLeaf("other 1");
        _cluster.Fails = request => request.Cid == lost ? ProblemKind.Failed : null;

        await _location.CreateAsync(_cluster);
        var created = TakeSteps();
        await _location.RestoreAsync(new());

        Assert.All([created, TakeSteps()], steps =>
        {
            Assert.Equal(steps.Order(), steps);
            Assert.Equal(10, steps[^1]);
        });
    }

    private double[] TakeSteps()
    {
        double[] steps = [.. _reports.Where(report => report.Stage == BackupStage.WalkingPins).Select(report => report.Done)];
        _reports.Clear();
        return steps;
    }
}
