using Cluster.Consensus.Figures;
using Google.Protobuf;
using Api = Cluster.Contracts.Api.V1;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.Tests.PublicApi;

public sealed class RecentCountTests
{
    private static readonly ByteString Peer = ByteString.CopyFromUtf8("peer");

    private readonly FakeTimeProvider _timeProvider = new();
    private readonly List<(V1.CountCopiesRequest Request, CancellationToken Token)> _counts = [];
    private readonly RecentCount _recent;
    private TimeSpan? _duration = TimeSpan.Zero;

    public RecentCountTests() => _recent = new(CountAsync, _timeProvider, default);

    [Fact]
    public async Task A_peer_that_falls_silent_or_returns_causes_a_count_that_does_not_wait_for_it()
    {
        Assert.Equal((1, false), await GetAsync());
        Assert.Equal((2, false), await GetAsync(V1.PeerPresence.Unreachable));
        Assert.Equal((3, false), await GetAsync());
        Assert.Equal([0, 1, 0], _counts.Select(count => count.Request.Silent.Count));
        Assert.Equal([true, true, false], _counts.Select(count => count.Token.IsCancellationRequested));
    }

    [Fact]
    public async Task A_slow_count_of_ten_thousand_pins_is_repeated_within_seconds()
    {
        _duration = TimeSpan.FromSeconds(20);
        Assert.Equal((1, true), await GetAsync());
        _duration = TimeSpan.Zero;
        _timeProvider.Advance(TimeSpan.FromSeconds(7));
        Assert.Equal((2, false), await GetAsync());
    }

    [Fact]
    public async Task The_count_from_before_a_change_is_shown_as_out_of_date()
    {
        await GetAsync();
        _duration = null;
        var reading = GetAsync(V1.PeerPresence.IpfsDown);
        _timeProvider.Advance(TimeSpan.FromSeconds(2));
        Assert.Equal((1, true), await reading);
    }

    /// <summary>Returns the number of the count in place of its healthy pins. Without a duration it never ends.</summary>
    private Task<Api.CountCopiesResponse> CountAsync(V1.CountCopiesRequest request, CancellationToken cancellationToken)
    {
        _counts.Add((request, cancellationToken));
        if (_duration is not { } duration)
            return new TaskCompletionSource<Api.CountCopiesResponse>().Task;
        _timeProvider.Advance(duration);
        return Task.FromResult(new Api.CountCopiesResponse { Pins = new() { Healthy = _counts.Count } });
    }

    private async Task<(long Number, bool IsOutdated)> GetAsync(V1.PeerPresence presence = V1.PeerPresence.Present)
    {
        var peer = new V1.PeerFigures { Peer = new() { Id = Peer }, Presence = presence };
        var (count, isOutdated) = await _recent.GetAsync(new() { Pins = 10_000, Peers = { peer } });
        return (count!.Value!.Pins.Healthy, isOutdated);
    }
}
