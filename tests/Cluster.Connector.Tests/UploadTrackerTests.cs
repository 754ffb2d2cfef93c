using System.Collections.Concurrent;
using Cluster.Connector.Uploads;
using Cluster.Testing;
using Ipld;
using KuboRpc;
using Xunit;

namespace Cluster.Connector.Tests;

public sealed class UploadTrackerTests
{
    private readonly ConcurrentDictionary<Cid, byte> _pins = new();
    private readonly FakeTimeProvider _time = new();
    private readonly UploadTracker _uploads;

    public UploadTrackerTests() => _uploads = new UploadTracker((cid, _) => Task.FromResult(_pins.ContainsKey(cid)), _time);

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
    public async Task A_collection_waits_for_the_root_although_another_block_is_pinned()
    {
        var (root, emptyDirectory) = (Block(1), Block(2));
        _pins[emptyDirectory] = 0;
        using (var upload = await _uploads.BeginAsync(default))
        {
            foreach (var cid in new[] { root, emptyDirectory })
                upload.Add(cid);
        }
        var collecting = _uploads.BeginCollectionAsync(default);
        Assert.False(collecting.IsCompleted);
        _pins[root] = 0;
        _time.Advance(TimeSpan.FromSeconds(1));
        (await collecting.WaitAsync(TimeSpan.FromSeconds(60))).Dispose();
    }

    [Fact]
    public async Task Blocks_that_are_never_pinned_are_abandoned()
    {
        using (var upload = await _uploads.BeginAsync(default))
            upload.Add(Block(1));
        var collecting = _uploads.BeginCollectionAsync(default);
        Assert.False(collecting.IsCompleted);
        _time.Advance(UploadTracker.PinDelay);
        (await collecting.WaitAsync(TimeSpan.FromSeconds(60))).Dispose();
    }

    [Fact]
    public async Task An_unreachable_daemon_is_asked_to_collect_at_once()
    {
        var uploads = new UploadTracker((_, _) => throw new KuboUnreachableException("connection refused"), _time);
        using (var upload = await uploads.BeginAsync(default))
            upload.Add(Block(1));
        (await uploads.BeginCollectionAsync(default).WaitAsync(TimeSpan.FromSeconds(60))).Dispose();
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
        var uploads = new UploadTracker((_, _) => Task.FromResult(true), time);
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

    private static Cid Block(byte number) => CidPrefix.V1.Sum(Multicodec.Raw, [number]);
}
