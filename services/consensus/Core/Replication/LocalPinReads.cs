using Ipld;

namespace Cluster.Consensus.Replication;

/// <summary>
/// Prepares reads about pins that need no majority. In Raft mode a peer that is left alone must still give back the content that it holds,
/// so it answers from its own pinset while it has no leader. It never says that a CID is not pinned on that basis. Thread-safe.
/// </summary>
public sealed class LocalPinReads(IConsensus consensus, TimeProvider timeProvider)
{
    /// <summary>A leader that is slow is waited for, so the wait has no timeout of its own. It ends when the leader is lost.</summary>
    private static readonly TimeSpan LeaderCheckInterval = TimeSpan.FromMilliseconds(250);

    /// <summary>Waits until the pinset is current, or until there is no leader and the pinset has a version of each CID.</summary>
    /// <exception cref="ClusterException">There is no leader, and a CID is not in the local pinset.</exception>
    public async ValueTask SynchronizeAsync(IReadOnlyList<Cid> cids, CancellationToken cancellationToken)
    {
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        Task synchronizing = consensus.SynchronizeAsync(ended.Token).AsTask();
        while (!synchronizing.IsCompleted)
        {
            if (consensus.Leader is null && cids.All(IsPinned))
            {
                await ended.CancelAsync();
                await synchronizing.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                return;
            }

            await synchronizing.WaitAsync(LeaderCheckInterval, timeProvider, CancellationToken.None)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        await synchronizing;
    }

    private bool IsPinned(Cid cid) =>
        consensus.State.Find(cid) is not null || (cid.TryGetOtherVersion(out var other) && consensus.State.Find(other) is not null);
}
