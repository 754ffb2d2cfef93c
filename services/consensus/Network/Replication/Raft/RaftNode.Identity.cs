using Cluster.Pinset.RaftStore;
using DotNext.IO.Log;
using DotNext.Net.Cluster.Consensus.Raft;

namespace Cluster.Consensus.RaftReplication;

internal sealed partial class RaftNode
{
    /// <summary>The error of a peer that <see cref="HasForked"/>.</summary>
    internal const string ForkExplanation =
        "the Raft log has forked: this peer has committed other changes than the leader, so it keeps its pinset and takes no part in "
        + "elections or changes. Stop it, save its pins with 'ipfs-cluster-service state export', run 'state cleanup', and start it with "
        + "'--bootstrap'. Then pin what the cluster lacks";

    private readonly SemaphoreSlim _identifying = new(1, 1);

    /// <summary>The check that other peers are in this cluster.</summary>
    internal RaftClusterGuard Guard { get; }

    /// <summary>The local peer's view of its cluster.</summary>
    internal RaftPeerView View => new(Leader, Members) { Identity = _state.Identity };

    /// <inheritdoc cref="RaftStateMachine.HasForked"/>
    internal bool HasForked => _state.HasForked;

    /// <inheritdoc cref="RaftEntryStore.GetPoint"/>
    internal RaftLogPoint GetPoint(long maxIndex = long.MaxValue) => _entries.GetPoint(maxIndex);

    /// <inheritdoc cref="RaftEntryStore.ConflictsWith(RaftLogPoint?)"/>
    internal bool IsForkedFrom(RaftLogPoint? point) => _entries.ConflictsWith(point);

    /// <summary>Compares an applied entry with the leader's.</summary>
    internal void CompareWithLeader(RaftLogPoint? point)
    {
        if (IsForkedFrom(point))
            _state.SetForked();
    }

    /// <summary>Ends a call that needs this peer to take part in Raft.</summary>
    /// <exception cref="ClusterException">This peer <see cref="HasForked"/>.</exception>
    internal void ThrowIfForked()
    {
        if (HasForked)
            throw new ClusterException(ClusterErrorKind.Unavailable, ForkExplanation);
    }

    /// <summary>Answers a <see cref="RaftCall.Describe"/>.</summary>
    internal RaftCallAnswer Describe(ReadOnlySpan<byte> argument)
    {
        var view = View with { Point = RaftPeerView.GetRequestedIndex(argument) is { } index ? GetPoint(index) : null };
        return new RaftCallAnswer(RaftCallResult.Done, Applied, view.Format(withIdentity: !argument.IsEmpty));
    }

    /// <summary>Commits an ID unless the cluster has one. A leader does so before it changes the pinset or adds a member.</summary>
    /// <returns>False if there is no ID and this peer can no longer commit one.</returns>
    private async ValueTask<bool> TryIdentifyAsync(CancellationToken cancellationToken)
    {
        if (_state.Identity.ClusterId != 0)
            return true;
        await _identifying.WaitAsync(cancellationToken);
        try
        {
            // The log may hold an ID that is not applied yet. Looking and appending within one leadership rules out a second one.
            using var leading = CancellationTokenSource.CreateLinkedTokenSource(_cluster.LeadershipToken, cancellationToken);
            await _entries.WaitForApplyAsync(LastEntry, leading.Token);
            leading.Token.ThrowIfCancellationRequested();
            if (_state.Identity is { ClusterId: 0 } identity)
            {
                var entry = RaftEntry.Join(RaftIdentityRows.ClusterOrigin, RaftIdentityRows.CreateWrite(identity), []);
                await _cluster.ReplicateAsync(entry, leading.Token);
            }

            return _state.Identity.ClusterId != 0;
        }
        catch (Exception e) when (e is NotLeaderException or RaftTermException or IntegrityException or OperationCanceledException)
        {
            return false;
        }
        finally
        {
            _identifying.Release();
        }
    }

    private void OnIdentityChanged(RaftIdentity before)
    {
        _transport.ResetForeignStreams();
        if (before.ClusterId != _state.Identity.ClusterId)
            LogClusterId();
    }

    private void OnForked()
    {
        RaftLogMessages.Forked(_logger, ForkExplanation);
        _transport.ResetForeignStreams();
    }

    private void LogClusterId()
    {
        if (_state.Identity.ClusterId is not 0 and var id)
            RaftLogMessages.ClusterId(_logger, id);
    }
}
