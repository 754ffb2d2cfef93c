using Google.Protobuf;
using Api = Cluster.Contracts.Api.V1;
using Count = Cluster.Consensus.Figures.SharedResult<Cluster.Contracts.Api.V1.CountCopiesResponse>.Outcome;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.Figures;

/// <summary>
/// Keeps the overview's count of copies recent. The count is repeated at a pace that depends on the size of the pinset, and at once when
/// the state of a peer changes. Not thread-safe.
/// </summary>
/// <param name="countAsync">Counts the copies.</param>
/// <param name="timeProvider">The source of time.</param>
/// <param name="stopping">Cancelled when the service stops.</param>
internal sealed class RecentCount(
    Func<V1.CountCopiesRequest, CancellationToken, Task<Api.CountCopiesResponse>> countAsync,
    TimeProvider timeProvider,
    CancellationToken stopping)
{
    /// <summary>The ratio of the pause to the work, which keeps each repeated count below a tenth of the time.</summary>
    public const int TtlFactor = 10;

    /// <summary>A count that has waited for a peer was slow but cheap, so the pause is limited by the number of pins as well.</summary>
    private static readonly TimeSpan BaseTtl = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan TtlPerPin = TimeSpan.FromMicroseconds(200);

    /// <summary>The age up to which a count is current, however small the pinset.</summary>
    private static readonly TimeSpan CurrentAge = TimeSpan.FromSeconds(15);

    private Series? _series;
    private Count? _last;
    private TimeSpan _maxTtl = BaseTtl;

    /// <summary>The longest pause after a walk of the pinset, as of the latest request.</summary>
    public TimeSpan MaxTtl => _maxTtl;

    /// <summary>Returns the latest count, or null if there is none yet, and whether it may no longer be true.</summary>
    /// <param name="figures">The present states of the peers.</param>
    public async Task<(Count? Count, bool IsOutdated)> GetAsync(V1.GetFiguresResponse figures)
    {
        // A peer of v1.1.6 lists all its pins for each count.
        var hasLegacyPeer = figures.Peers.Any(static peer => peer.Presence == V1.PeerPresence.Legacy);
        _maxTtl = (BaseTtl + (TtlPerPin * figures.Pins)) * (hasLegacyPeer ? TtlFactor : 1);

        var states = figures.Peers.Select(static peer => (peer.Peer.Id, peer.Presence)).ToHashSet();
        if (_series is null || !_series.States.SetEquals(states))
            _series = StartSeries(states);

        if (await _series.Counts.GetLatestAsync(stopping) is not { } latest)
            return (_last, _last is not null);
        _last = latest;
        var age = timeProvider.GetUtcNow() - latest.Time;
        return (latest, age > CurrentAge && age > _maxTtl * 2);
    }

    private Series StartSeries(HashSet<(ByteString Peer, V1.PeerPresence Presence)> states)
    {
        // A count that is still running may be waiting for the peer that has just fallen silent.
        if (_series is { Cancellation: var superseded })
        {
            superseded.Cancel();
            superseded.Dispose();
        }

        var cancellation = CancellationTokenSource.CreateLinkedTokenSource(stopping);
        var token = cancellation.Token;
        var silent = states.Where(static state => state.Presence == V1.PeerPresence.Unreachable).Select(static state => state.Peer);
        var request = new V1.CountCopiesRequest { WithoutRefresh = true, Silent = { silent } };
        return new(states, new(() => countAsync(request, token), TtlFactor, timeProvider) { GetMaxTtl = () => _maxTtl }, cancellation);
    }

    /// <summary>The counts that are made while the peers keep their states.</summary>
    private sealed record Series(
        HashSet<(ByteString Peer, V1.PeerPresence Presence)> States,
        SharedResult<Api.CountCopiesResponse> Counts,
        CancellationTokenSource Cancellation);
}
