using Cluster.Contracts;
using Cluster.Contracts.V1;
using Cluster.Monitor.Series;
using Google.Protobuf;
using Grpc.Core;
using Microsoft.Extensions.Logging.Abstractions;

namespace Cluster.Monitor.Tests;

public sealed class SeriesTests : IDisposable
{
    private static readonly DateTimeOffset Now = DateTimeOffset.UnixEpoch.AddDays(2);

    private readonly SeriesStore _store = new();
    private readonly string _marker = Path.Combine(Path.GetTempPath(), Path.GetRandomFileName());

    public void Dispose() => File.Delete(_marker);

    [Fact]
    public void Missing_samples_and_unreported_figures_are_gaps()
    {
        var (legacy, away) = (CreatePeer(3), CreatePeer(1));
        (legacy.Presence, legacy.Counts, away.Presence, away.Counts) = (PeerPresence.Legacy, null, PeerPresence.Unreachable, null);
        _store.Add(0, new() { Pins = 7, Peers = { CreatePeer(1), CreatePeer(2), legacy } });
        _store.Add(2, new() { Pins = 8, Peers = { away, legacy } });

        Assert.Equal([[7, -1, 8], [10, -1, -1]], Read(new() { Names = { "pins", "waiting" } }, 2));
        Assert.Equal([[60, -1, -1], [60, -1, -1], [60, -1, 60]], Read(new() { Names = { "free_bytes" } }, 2));
        Assert.Equal([[-1, -1, -1]], Read(new() { Names = { "failed" }, Peer = legacy.Peer.Id }, 2));
        Assert.Equal(Now.AddMinutes(-1), _store.Read(new(), 2, Now).Start.ToDateTimeOffset());
    }

    [Fact]
    public void A_day_of_a_hundred_peers_is_kept_and_fits_one_message()
    {
        _store.Add(0, new() { Peers = { Enumerable.Range(0, 150).Select(CreatePeer) } });
        var day = _store.Read(new() { Hours = 24 }, 2879, Now);
        Assert.Equal((104, 2880), (day.Lines.Count, day.Lines[0].Values.Count));
        Assert.InRange(day.CalculateSize(), 0, 3 << 20);

        _store.Add(2880, new() { Peers = { CreatePeer(149) } });
        Assert.Equal(120, Assert.Single(Read(new() { Names = { "free_bytes" } }, 2880)).Length);
    }

    [Theory]
    [InlineData("pin", 1)]
    [InlineData("pins", 25)]
    [InlineData("pins", -1)]
    public void Unknown_names_and_other_spans_are_rejected(string name, int hours) => Assert.Equal(
        StatusCode.InvalidArgument, Assert.Throws<RpcException>(() => Read(new() { Names = { name }, Hours = hours }, 0)).StatusCode);

    [Fact]
    public async Task Sampling_starts_at_the_first_read_and_outlives_an_error_and_a_restart()
    {
        var (timeProvider, calls) = (new RecordingTimeProvider(), 0);
        var repeated = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        using var worker = new SeriesWorker(FailAsync, _marker, timeProvider, NullLogger.Instance);
        await worker.StartAsync(default);
        timeProvider.Advance(TimeSpan.FromHours(1));
        Assert.Equal([-1], (await worker.ReadAsync(new(), default)).Lines[0].Values);
        Assert.Equal(1, calls);

        timeProvider.Advance(SeriesStore.Interval);
        await repeated.Task.WaitAsync(TimeSpan.FromMinutes(1));

        await worker.StopAsync(default);
        repeated = new(TaskCreationOptions.RunContinuationsAsynchronously);
        using var restarted = new SeriesWorker(FailAsync, _marker, timeProvider, NullLogger.Instance);
        await restarted.StartAsync(default);
        await timeProvider.SleeperAsync();
        timeProvider.Advance(SeriesStore.Interval);
        await repeated.Task.WaitAsync(TimeSpan.FromMinutes(1));

        Task<GetFiguresResponse> FailAsync(CancellationToken cancellationToken)
        {
            if (++calls >= 2)
                repeated.TrySetResult();
            throw new RpcException(new(StatusCode.Unavailable, "restarting"));
        }
    }

    private static PeerFigures CreatePeer(int number) => new()
    {
        Peer = new() { Id = ByteString.CopyFrom((byte)number) },
        Presence = PeerPresence.Present,
        Space = new() { RepoSize = 40, StorageMax = 100 },
        Counts = new() { Queue = new() { PinQueued = 5 }, Scrub = new() },
    };

    private double[][] Read(ReadSeriesRequest request, long last) =>
        [.. _store.Read(request, last, Now).Lines.Select(line => line.Values.ToArray())];
}
