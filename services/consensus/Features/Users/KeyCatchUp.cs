using Cluster.Consensus.Census;
using Cluster.Consensus.PeerCalls;
using Cluster.Consensus.Replication;
using Cluster.Hosting.Workers;
using Libp2p;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.Users;

/// <summary>
/// Fetches the revocations and suspensions that a peer has missed while it was down. In CRDT mode a single member may know of them, and
/// the first one to answer may have been down too, so the peer waits for each member that it knows.
/// </summary>
public sealed class KeyCatchUp(IConsensus consensus, KeyUses uses, MemberPoll poll, TimeProvider timeProvider, ILogger logger)
{
    /// <summary>A peer whose members are off must become usable. After this time its stored keys apply.</summary>
    private static readonly TimeSpan MemberTimeout = TimeSpan.FromSeconds(10);

    private static readonly TimeSpan RetryDelay = TimeSpan.FromMilliseconds(500);

    public async Task RunAsync(CancellationToken cancellationToken)
    {
        try
        {
            if (await FindObstacleAsync(cancellationToken) is { } reason)
                UsersLog.KeysUnconfirmed(logger, reason);
        }
        catch (ClusterException error)
        {
            UsersLog.KeysUnconfirmed(logger, error.Message);
        }
    }

    /// <summary>Catches up, and returns the reason why the keys may still be outdated; null if there is none.</summary>
    private async Task<string?> FindObstacleAsync(CancellationToken cancellationToken)
    {
        // The Raft leader has every change.
        var members = consensus.HasExplicitPeerset ? [] : await uses.ListOthersAsync(cancellationToken);
        var asking = Task.WhenAll(members.Select(peer => AskAsync(peer, cancellationToken)));
        var contact = await consensus.CatchUpWithPeersAsync(cancellationToken);
        var answers = await asking;
        List<PeerId> unheard = [];
        foreach (var (peer, answer) in members.Zip(answers))
        {
            var isHeard = answer switch
            {
                Responded<V1.KeyUsesResponse>(var response) => await TryReachAsync(peer, response.Position.Memory, cancellationToken),
                OlderMember<V1.KeyUsesResponse> or Distrusting<V1.KeyUsesResponse> => true,
                Silent<V1.KeyUsesResponse> or Unmerged<V1.KeyUsesResponse> => false,
            };
            if (!isHeard)
                unheard.Add(peer);
        }

        // This also waits for the removals among those changes, which reach the pinset last.
        if (answers.OfType<Responded<V1.KeyUsesResponse>>().Any())
            contact = await consensus.CatchUpWithPeersAsync(cancellationToken);
        return contact != PeerContact.Current ? "no other peer responds"
            : unheard.Count > 0 ? $"these peers do not respond: {string.Join(", ", unheard)}"
            : null;
    }

    /// <summary>Asks again and again, because the network may come up after the peer, or the member may have to dial it.</summary>
    private async Task<MemberAnswer<V1.KeyUsesResponse>> AskAsync(PeerId peer, CancellationToken cancellationToken)
    {
        using var deadline = new Deadline(MemberTimeout, timeProvider, cancellationToken);
        try
        {
            while (true)
            {
                var answer = await poll.AskAsync(peer, KeyUses.Method, new() { WithPosition = true }, deadline.Token);
                if (answer is not Silent<V1.KeyUsesResponse>)
                    return answer;
                await Task.Delay(RetryDelay, timeProvider, deadline.Token);
            }
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            return new Silent<V1.KeyUsesResponse>(PeerError.TimedOut);
        }
    }

    /// <summary>Waits for as long as changes are arriving, because a member that has answered is not off.</summary>
    private async Task<bool> TryReachAsync(PeerId peer, ReadOnlyMemory<byte> position, CancellationToken cancellationToken)
    {
        if (!consensus.Includes(position.Span))
            await consensus.CatchUpWithPeersAsync(cancellationToken);
        while (!await consensus.TryReachAsync(peer, position, timeProvider, cancellationToken))
        {
            if (!consensus.IsFetching)
                return false;
        }

        return true;
    }
}
