using Cluster.Consensus.Census;
using Cluster.Consensus.Clients;
using Cluster.Consensus.Replication;
using Cluster.Contracts;
using Cluster.Hosting.Workers;
using Libp2p;

namespace Cluster.Consensus.Placement;

/// <summary>
/// Checks that the running members are still a majority after one has left a Raft cluster. Otherwise the cluster could not even remove
/// those that are down. Thread-safe.
/// </summary>
public sealed class RemainingMajority(
    PeerId localPeer, IConsensus consensus, ICopyCensus copies, IRemotePeers remote, TimeProvider timeProvider)
{
    private static readonly TimeSpan ResponseTimeout = TimeSpan.FromSeconds(5);

    /// <summary>Returns the reason why a peer must stay a member; null if a majority remains, or in CRDT mode.</summary>
    /// <param name="leaving">The peer.</param>
    /// <param name="census">A census that has just been taken; null takes one. Pings are no proof, because they outlive a peer.</param>
    /// <param name="cancellationToken">Ends the check.</param>
    public async Task<ClusterException?> FindObstacleAsync(PeerId leaving, CensusSummary? census, CancellationToken cancellationToken)
    {
        if (!consensus.HasExplicitPeerset)
            return null;
        census ??= await copies.TakeAsync(new CensusQuery(), null, cancellationToken);
        var remaining = new Quorum((await consensus.PeersAsync(cancellationToken)).Where(peer => peer != leaving).ToHashSet());
        var running = MajorityRule.GetStaying(remaining, census, []).Append(localPeer).Where(remaining.Members.Contains).ToHashSet();
        if (remaining.IsReachedBy(running))
            return null;

        // A member that cannot report its copies, as with a full disk, still votes.
        var unheard = remaining.Members.Except(running).Order().ToArray();
        var responses = await Task.WhenAll(unheard.Select(peer => RespondsAsync(peer, cancellationToken)));
        var down = unheard.Where((_, index) => !responses[index]).ToArray();
        if (remaining.IsReachedBy(remaining.Members.Except(down)))
            return null;
        var left = remaining.Members.Count - down.Length;
        var text = $"the cluster would refuse all changes, because Raft needs {remaining.Size} of the {remaining.Members.Count} remaining "
            + $"members and {left} of them run; first start the others, or remove them with \"peers rm\": {string.Join(", ", down)}";
        return new ClusterException(ClusterErrorKind.FailedPrecondition, text)
            .WithCause(ErrorCause.MajorityAtRisk, [.. MajorityRule.ListFacts(remaining, left, down), ("removal", "true")]);
    }

    private async Task<bool> RespondsAsync(PeerId peer, CancellationToken cancellationToken)
    {
        using var deadline = new Deadline(ResponseTimeout, timeProvider, cancellationToken);
        try
        {
            return consensus.IsMember(peer) && (await remote.IdAsync(peer, deadline.Token)).Error.Length == 0;
        }
        catch (Exception error) when (error is ClusterException or OperationCanceledException)
        {
            cancellationToken.ThrowIfCancellationRequested();
            return false;
        }
    }
}
