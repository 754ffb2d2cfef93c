using Cluster.Contracts.V1;
using Cluster.Testing;
using Cluster.Tracker.Index;
using Cluster.Tracker.Pinset;
using Cluster.Tracker.Tests.Operations;
using Cluster.Tracker.Tests.Service;
using Google.Protobuf;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging.Abstractions;

namespace Cluster.Tracker.Tests.Index;

public class FullDiskTests
{
    [MountFact]
    public async Task A_tracker_with_a_full_disk_continues_as_soon_as_there_is_room()
    {
        using var disk = SmallDisk.Mount(16 << 20);
        using var tracker = new PinTracker(
            PinIndex.Open(Path.Combine(disk.Folder, "tracker")), new TrackerOptions(), TimeProvider.System, NullLogger.Instance);
        disk.Fill(12 << 20);
        var pins = 0;
        await Assert.ThrowsAsync<IOException>(async () =>
        {
            for (; pins < 10_000; await Task.Yield())
                Put(tracker, pins++);
        });
        Assert.False(tracker.Failed.IsCompleted);

        disk.Free();
        await Eventually.HoldsAsync(TrackerFixture.Patience, () =>
        {
            try
            {
                Put(tracker, pins - 1);
                return Task.FromResult<string?>(null);
            }
            catch (IOException error)
            {
                // RocksDB looks for space every five seconds.
                return Task.FromResult<string?>(error.Message);
            }
        });

        Assert.Equal(pins, tracker.Total);
        Assert.Equal((ulong)pins, tracker.Position.Sequence);
        for (var i = 0; i < pins; i++)
            Assert.NotNull(tracker.View(OperationTrackerFixture.CidOf(i)).Pin);
    }

    [MountFact]
    public async Task The_pinset_is_not_watched_while_the_disk_is_full()
    {
        using var disk = SmallDisk.Mount(16 << 20);
        var state = new FakeState();
        var socket = Path.Combine(disk.Folder, "state");
        await using var server = new GrpcTestServer(socket, services => services.AddSingleton(state), static application => application.MapGrpcService<FakeState>());
        await server.StartAsync();
        using var channel = GrpcTestServer.Dial(socket);
        using var tracker = new PinTracker(
            PinIndex.Open(Path.Combine(disk.Folder, "tracker")), new TrackerOptions(), TimeProvider.System, NullLogger.Instance);
        disk.Fill(12 << 20);
        using var stopping = new CancellationTokenSource();
        var watching = new StateWatcher(
            tracker, new State.StateClient(channel), new LocalPeer(TrackerFixture.Self, string.Empty), TimeProvider.System, NullLogger.Instance).RunAsync(stopping.Token);
        for (var i = 0; tracker.DiskSpaceAvailable.IsCompleted; i++)
        {
            var sequence = state.Put(FakeState.PinOf(OperationTrackerFixture.CidOf(i), name: Noise()));
            while (tracker.Sequence.Current < sequence && tracker.DiskSpaceAvailable.IsCompleted)
                await Task.Yield();
        }

        disk.Free();
        await tracker.Sequence.WaitAsync(state.Sequence, CancellationToken.None).AsTask().WaitAsync(TrackerFixture.Patience);
        Assert.Equal(2, state.Watches);
        await stopping.CancelAsync();
        await watching;
    }

    private static void Put(PinTracker tracker, int number)
    {
        var change = new StateChange { Sequence = (ulong)number + 1, Put = FakeState.PinOf(OperationTrackerFixture.CidOf(number), name: Noise()) };
        tracker.Changes.Apply(new StateWatchResponse { Sequence = change.Sequence, Epoch = ByteString.CopyFrom(1), Changes = { change } }, first: false, TrackerFixture.Self);
    }

    /// <summary>Text that does not compress.</summary>
    private static string Noise() => Convert.ToBase64String(System.Security.Cryptography.RandomNumberGenerator.GetBytes(15_000));
}
