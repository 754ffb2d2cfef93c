using Cluster.Connector.Uploads;
using Cluster.Testing;
using Xunit;

namespace Cluster.Connector.Tests;

public sealed class UploadTrackerTests
{
    private readonly FakeTimeProvider _time = new();
    private readonly UploadTracker _uploads;

    public UploadTrackerTests() => _uploads = new UploadTracker(_time);

    [Fact]
    public async Task Garbage_is_collected_at_once_when_nothing_is_uploaded()
    {
        Assert.True(_uploads.BeginCollectionAsync(default).IsCompletedSuccessfully);
        await Task.CompletedTask;
    }

    [Fact]
    public async Task A_collection_waits_for_open_uploads()
    {
        var upload = await _uploads.BeginAsync(default);
        var collecting = _uploads.BeginCollectionAsync(default);
        Assert.False(collecting.IsCompleted);
        upload.Dispose();
        (await collecting.WaitAsync(TimeSpan.FromSeconds(60))).Dispose();
    }

    [Fact]
    public async Task An_upload_waits_while_garbage_is_collected()
    {
        var collection = await _uploads.BeginCollectionAsync(default);
        var beginning = _uploads.BeginAsync(default);
        Assert.False(beginning.IsCompleted);
        collection.Dispose();
        (await beginning.WaitAsync(TimeSpan.FromSeconds(60))).Dispose();
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_collection_that_finds_no_gap_holds_new_uploads_back_for_a_moment(bool openOneEnds)
    {
        var time = new RecordingTimeProvider();
        var uploads = new UploadTracker(time);
        using var open = await uploads.BeginAsync(default);
        var collecting = uploads.BeginCollectionAsync(default);
        time.Advance(UploadTracker.DrainInterval);
        await Eventually.HoldsAsync(() => time.TimersIn(UploadTracker.DrainTimeout) > 0);
        var next = uploads.BeginAsync(default);
        Assert.False(next.IsCompleted);

        if (openOneEnds)
            open.Dispose();
        else
            time.Advance(UploadTracker.DrainTimeout);

        Assert.Same(openOneEnds ? collecting : next, await Task.WhenAny(collecting, next).WaitAsync(TimeSpan.FromSeconds(60)));
        Assert.False(openOneEnds ? next.IsCompleted : collecting.IsCompleted);
    }
}
