using Cluster.Pinset.RaftStore;
using DotNext.IO.Log;
using DotNext.Net.Cluster.Consensus.Raft;

namespace Cluster.Consensus.RaftReplication;

internal sealed partial class RaftNode
{
    private readonly SemaphoreSlim _identifying = new(1, 1);

    /// <summary>The check that other peers are in this cluster.</summary>
    internal RaftClusterGuard Guard { get; }

    /// <summary>The local peer's view of its cluster.</summary>
    internal RaftPeerView View => new(Leader, Members) { Identity = _state.Identity };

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
                await _cluster.ReplicateAsync(entry, null, leading.Token);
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

    private void LogClusterId()
    {
        if (_state.Identity.ClusterId is not 0 and var id)
            RaftLogMessages.ClusterId(_logger, id);
    }
}
