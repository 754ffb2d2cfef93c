using Cluster.Consensus.PeerCalls;
using Cluster.Consensus.Replication;
using Libp2p;

namespace Cluster.Consensus.Census;

/// <summary>Asks a member, and tells an older one from a silent one and from one whose changes are missing. Thread-safe.</summary>
public sealed class MemberPoll(IConsensus consensus, IPeerCalls calls, TimeProvider timeProvider)
{
    /// <summary>Asks a member without waiting for its changes, so the answer is never <see cref="Unmerged{T}"/>.</summary>
    public async Task<MemberAnswer<TResponse>> AskAsync<TRequest, TResponse>(
        PeerId peer, PeerMethod<TRequest, TResponse> method, TRequest request, CancellationToken cancellationToken)
        where TRequest : class
        where TResponse : class
    {
        var result = await calls.CallAsync(peer, method, request, cancellationToken);
        if (result.Succeeded)
            return new Responded<TResponse>(result.Value);
        return result.Error.Kind switch
        {
            PeerFailure.Unsupported => new OlderMember<TResponse>(),
            PeerFailure.NotTrusted => new Distrusting<TResponse>(result.Error),
            _ => new Silent<TResponse>(result.Error),
        };
    }

    /// <summary>Asks a member, and waits until the local pinset has all that the member had when it responded.</summary>
    /// <param name="peer">The member.</param>
    /// <param name="method">A method whose response has the position of the member's pinset.</param>
    /// <param name="request">The request.</param>
    /// <param name="getPosition">Reads that position; null if the response has none that counts.</param>
    /// <param name="timeout">The time that the changes have to arrive.</param>
    /// <param name="cancellationToken">Ends the call and the wait.</param>
    public async Task<MemberAnswer<TResponse>> MergeAsync<TRequest, TResponse>(
        PeerId peer, PeerMethod<TRequest, TResponse> method, TRequest request, Func<TResponse, ReadOnlyMemory<byte>?> getPosition,
        TimeSpan timeout, CancellationToken cancellationToken)
        where TRequest : class
        where TResponse : class
    {
        var answer = await AskAsync(peer, method, request, cancellationToken);
        if (answer is not Responded<TResponse> responded)
            return answer;
        var isMerged = getPosition(responded.Response) is { } position
            && await consensus.TryReachAsync(peer, position, timeout, timeProvider, cancellationToken);
        return isMerged ? answer : new Unmerged<TResponse>();
    }
}
