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
public sealed class KeyCatchUp(IConsensus consensus, KeyUses uses, IPeerCalls calls, TimeProvider timeProvider, ILogger logger)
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
        var answers = members.Zip(await asking).ToList();
        var unheard = answers.Where(static each => MayAnswerLater(each.Second)).Select(static each => each.First).ToList();
        var positions = answers.FindAll(static each => each.Second.Succeeded);
        foreach (var (peer, answer) in positions)
        {
            if (!await TryReachAsync(peer, answer.Value!.Position.Memory, cancellationToken))
                unheard.Add(peer);
        }

        // This also waits for the removals among those changes, which reach the pinset last.
        if (positions.Count > 0)
            contact = await consensus.CatchUpWithPeersAsync(cancellationToken);
        return contact != PeerContact.Current ? "no other peer responds"
            : unheard.Count > 0 ? $"these peers do not respond: {string.Join(", ", unheard)}"
            : null;
    }

    private static bool MayAnswerLater(PeerResult<V1.KeyUsesResponse> result) =>
        result.Error is { Kind: not (PeerFailure.Unsupported or PeerFailure.NotTrusted) };

    /// <summary>Asks again and again, because the network may come up after the peer, or the member may have to dial it.</summary>
    private async Task<PeerResult<V1.KeyUsesResponse>> AskAsync(PeerId peer, CancellationToken cancellationToken)
    {
        using var deadline = new Deadline(MemberTimeout, timeProvider, cancellationToken);
        try
        {
            while (true)
            {
                var result = await calls.CallAsync(peer, KeyUses.Method, new() { WithPosition = true }, deadline.Token);
                if (!MayAnswerLater(result))
                    return result;
                await Task.Delay(RetryDelay, timeProvider, deadline.Token);
            }
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            return new(PeerError.TimedOut);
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
