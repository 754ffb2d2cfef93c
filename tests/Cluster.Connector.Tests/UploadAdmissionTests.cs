using Cluster.Connector.Space;
using Cluster.Connector.Uploads;
using Grpc.Core;
using Ipld;
using KuboRpc;
using Microsoft.Extensions.Logging.Abstractions;

namespace Cluster.Connector.Tests;

public sealed class UploadAdmissionTests
{
    private static readonly TimeSpan Second = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(1);

    private readonly RecordingTimeProvider _timeProvider = new();
    private readonly FakeRepository _repository = new();
    private readonly UploadTracker _uploads;
    private readonly RoomGuard _room;

    public UploadAdmissionTests()
    {
        _uploads = new UploadTracker(_timeProvider);
        _room = new RoomGuard(_repository, _timeProvider, NullLogger.Instance);
    }

    [Fact]
    public async Task An_upload_that_fills_a_peer_without_automatic_collection_fails_before_its_end()
    {
        using var upload = await CreateAdmission(makesRoom: false).BeginAsync(default);
        _repository.Size = 1000;

        var error = await Assert.ThrowsAsync<RpcException>(() => upload.MustPauseAsync(isLast: false, default).AsTask());

        Assert.Equal(StatusCode.ResourceExhausted, error.StatusCode);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task An_upload_that_fills_the_peer_waits_until_there_is_room_or_none_can_be_made(bool isRoomMade)
    {
        var admission = CreateAdmission(makesRoom: true);
        using var upload = await admission.BeginAsync(default);
        _repository.Size = 1000;
        Assert.True(await upload.MustPauseAsync(isLast: false, default));
        var pausing = upload.PauseAsync(default);
        (await _uploads.BeginCollectionAsync(default).WaitAsync(Timeout)).Dispose();
        Assert.Equal((1, false), (admission.WaitingUploads, pausing.IsCompleted));

        if (isRoomMade)
            _repository.Size = 800;
        else
            admission.RejectWaiting();
        _timeProvider.Advance(Second);

        var error = await Record.ExceptionAsync(() => pausing.WaitAsync(Timeout));
        Assert.Equal((isRoomMade ? null : typeof(RpcException), 0), (error?.GetType(), admission.WaitingUploads));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_new_upload_waits_for_a_full_peer_unless_that_has_failed_to_free_space(bool isSmall)
    {
        var admission = CreateAdmission(makesRoom: true);
        _repository.Size = 1000;
        await _room.GetStatAsync(default);

        var first = BeginAsync();
        admission.RejectWaiting();
        _timeProvider.Advance(Second);
        await Assert.ThrowsAsync<RpcException>(() => first.WaitAsync(Timeout));
        Assert.True(BeginAsync().IsCompleted);

        _repository.Size = 800;
        (await BeginAsync()).Dispose();
        _repository.Size = 1000;
        var later = BeginAsync();
        Assert.Equal((1, false), (admission.WaitingUploads, later.IsCompleted));
        _repository.Size = 800;
        _timeProvider.Advance(Second);
        (await later.WaitAsync(Timeout)).Dispose();

        Task<UploadAdmission.Upload> BeginAsync() => isSmall ? admission.BeginSmallAsync(default) : admission.BeginAsync(default);
    }

    [Fact]
    public async Task Uploads_that_wait_for_room_are_admitted_together()
    {
        var admission = CreateAdmission(makesRoom: true);
        _repository.Size = 1000;
        await _room.GetStatAsync(default);
        var early = admission.BeginAsync(default);
        _timeProvider.Advance(Second / 2);
        var late = admission.BeginAsync(default);

        _repository.Size = 800;
        _timeProvider.Advance(Second / 2);

        Array.ForEach(await Task.WhenAll(early, late).WaitAsync(Timeout), upload => upload.Dispose());
        Assert.Equal(0, admission.WaitingUploads);
    }

    [Fact]
    public async Task A_slow_upload_yields_to_a_collection_only_when_room_is_needed_and_not_twice_in_a_row()
    {
        using var upload = await CreateAdmission(makesRoom: true).BeginAsync(default);
        var collecting = _uploads.BeginCollectionAsync(default);
        Assert.False(await upload.MustPauseAsync(isLast: false, default));

        _repository.Size = 995;
        await _room.GetStatAsync(default);
        Assert.False(await upload.MustPauseAsync(isLast: true, default));
        Assert.True(await upload.MustPauseAsync(isLast: false, default));
        var pausing = upload.PauseAsync(default);
        using (await collecting.WaitAsync(Timeout))
            Assert.False(pausing.IsCompleted);
        await pausing.WaitAsync(Timeout);

        Assert.False(_uploads.BeginCollectionAsync(default).IsCompleted);
        Assert.False(await upload.MustPauseAsync(isLast: false, default));
    }

    [Fact]
    public async Task An_ordered_collection_names_the_upload_that_holds_it_up_and_makes_it_pause_when_it_stalls()
    {
        using var upload = await CreateAdmission(makesRoom: false).BeginAsync(default);
        _timeProvider.Advance(60 * Second);
        Assert.Empty(_uploads.ListAwaitedUploads());

        var batch = _uploads.RunOrderedAsync(() => _uploads.TryBeginBatchAsync(System.Threading.Timeout.InfiniteTimeSpan, default));
        Assert.Equal([60 * Second], _uploads.ListAwaitedUploads());

        // An upload that sends anything in between has not stalled.
        Assert.False(await upload.MustPauseWhileIdleAsync(default));
        _timeProvider.Advance(5 * Second);
        Assert.False(await upload.MustPauseAsync(isLast: false, default));
        Assert.False(await upload.MustPauseWhileIdleAsync(default));

        _timeProvider.Advance(5 * Second);
        Assert.True(await upload.MustPauseWhileIdleAsync(default));
        var pausing = upload.PauseAsync(default);
        (await batch.WaitAsync(Timeout)).Collection!.Dispose();
        await pausing.WaitAsync(Timeout);
        Assert.False(await upload.MustPauseWhileIdleAsync(default));
    }

    [Fact]
    public async Task An_idle_upload_yields_its_memory_without_waiting_for_a_collection()
    {
        var slots = new ImportSlots(new(0), _ => Task.FromResult("{}"), _timeProvider, NullLogger.Instance);
        var admission = new UploadAdmission(_uploads, _room, _timeProvider) { Slots = slots };
        using UploadAdmission.Upload idle = await admission.BeginAsync(default), late = await admission.BeginAsync(default);
        using var other = await slots.EnterAsync(default);
        await idle.BeginRequestAsync(default);
        var waiting = late.BeginRequestAsync(default);
        var collecting = _uploads.BeginCollectionAsync(default);

        Assert.False(await idle.MustPauseAsync(isLast: false, default));
        Assert.True(await idle.MustPauseWhileIdleAsync(default));
        await Task.WhenAll(idle.PauseAsync(default), waiting).WaitAsync(Timeout);

        Assert.Equal((false, false), (collecting.IsCompleted, idle.BeginRequestAsync(default).IsCompleted));
    }

    [Fact]
    public void A_flood_of_large_pins_does_not_hide_a_small_one()
    {
        var waiting = new WaitingPins(_timeProvider);
        for (byte number = 0; number < 200; number++)
            waiting.Add(CidPrefix.V1.Sum(Multicodec.Raw, [number]), number == 1 ? 5UL : 900);

        Assert.Equal((64, 5UL), (waiting.GetAll().Count, waiting.GetAll()[0].Bytes));
    }

    private UploadAdmission CreateAdmission(bool makesRoom) => new(_uploads, _room, _timeProvider) { MakesRoom = makesRoom };

    private sealed class FakeRepository : IKuboRepository
    {
        public ulong Size { get; set; } = 950;

        public Task<RepoStat> RepoStatAsync(CancellationToken cancellationToken) => Task.FromResult(new RepoStat(Size, 1000));

        public Task<bool> IsPinnedAsync(Cid cid, CancellationToken cancellationToken) => Task.FromResult(true);

        public Task<ulong> GetStatedSizeAsync(Cid cid, bool missingOnly, CancellationToken cancellationToken) =>
            throw new NotSupportedException();

        public Task<KuboPinOutcome> PinAsync(
            KuboPinRequest request, IProgress<KuboPinProgress>? progress, CancellationToken cancellationToken) =>
            throw new NotSupportedException();

        public ulong? TakeImportedPin(Cid cid) => null;
    }
}
