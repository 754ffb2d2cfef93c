using Cluster.Consensus.Replication;
using Cluster.Hosting.Workers;
using Cluster.Pinset.CrdtStore;
using Crdt;
using Libp2p;

namespace Cluster.Consensus.CrdtReplication;

/// <content>Catches up with other peers on demand, for decisions that must not rest on an outdated replica.</content>
public sealed partial class CrdtConsensus
{
    // A merge that changes no pin gives no signal, so the position is polled.
    private static readonly TimeSpan CatchUpPollInterval = TimeSpan.FromMilliseconds(20);

    private ICrdtNetwork? _network;
    private volatile IStateExchange? _exchange;

    /// <summary>Time after which a missing block counts as lost. By then the merge of a state has begun, if a peer offers one.</summary>
    private TimeSpan MissingBlockTimeout => _settings.HistoryInterval * 8;

    /// <inheritdoc/>
    public bool IsFetching => _writer.CatchUp.IsFetching;

    /// <inheritdoc/>
    public bool AwaitsOlderChanges() => _writer.AwaitsMissingNodes() || !_writer.WhenStateMerged.IsCompleted;

    /// <inheritdoc/>
    public TimeSpan[] ListWaitsForChanges() => _writer.AwaitsMissingNodes() ? _writer.MissingNodes.ListWaits() : [];

    /// <inheritdoc/>
    public async Task<PeerContact> CatchUpWithPeersAsync(CancellationToken cancellationToken)
    {
        if (_network is null || await _network.RequestHeadsAsync(cancellationToken) is not { } responses)
            return PeerContact.Current;
        return responses.Count > 0 && await TryMergeAsync(responses, cancellationToken) ? PeerContact.Current : PeerContact.None;
    }

    /// <inheritdoc/>
    /// <remarks>
    /// When a peer loses its disk, a follower may be left with that peer's last node but without its ancestor. No other peer ever learns
    /// of the gap, because the heads of a follower are not accepted, so no position lists the ancestor as missing. This peer therefore
    /// asks the owner whether it has merged the missing nodes.
    /// </remarks>
    public async ValueTask<bool> IncludesAsync(
        PeerId owner, ReadOnlyMemory<byte> position, TimeSpan timeout, CancellationToken cancellationToken)
    {
        if (Includes(position.Span))
            return true;
        MissingLink[] overdue = [.. ReplicaPosition.ReadOverdue(_reader).Take(StateProtocol.MaxLinks)];
        if (overdue.Length == 0 || _exchange is not { } exchange || !ReplicaPosition.IsIncluded(_reader, position.Span, overdue))
            return false;

        using var deadline = new Deadline(timeout, _clock, cancellationToken);
        try
        {
            return await exchange.ProbeAsync(owner, overdue, deadline.Token) is { } response
                && response.All(static block => block == BlockAvailability.Unknown);
        }
        catch (OperationCanceledException) when (deadline.HasExpired)
        {
            // An owner that does not respond may have merged the nodes.
            return false;
        }
    }

    /// <summary>Waits until the heads are merged with all ancestors that can be had. Returns false if a head itself never comes.</summary>
    private async Task<bool> TryMergeAsync(IReadOnlyList<byte[]> broadcasts, CancellationToken cancellationToken)
    {
        var started = _clock.GetTimestamp();

        // The removals of a merged state, such as revoked keys, reach the pinset only in a later write.
        while (!broadcasts.All(heads => Includes(ReplicaPosition.FromHeads(heads))) || DeferredRemovals.AreQueued(State))
        {
            if (_clock.GetElapsedTime(started) >= MissingBlockTimeout && !_writer.CatchUp.IsFetching && _writer.WhenStateMerged.IsCompleted)
                return broadcasts.All(heads => Includes(ReplicaPosition.FromHeads(heads, ReplicaPosition.ReadMissing(_reader))));
            await Task.Delay(CatchUpPollInterval, _clock, cancellationToken);
        }

        return true;
    }
}
