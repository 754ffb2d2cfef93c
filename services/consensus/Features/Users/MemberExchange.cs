using Cluster.Consensus.Census;
using Cluster.Consensus.PeerCalls;
using Cluster.Consensus.Replication;
using Google.Protobuf;
using Libp2p;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.Users;

/// <summary>
/// Makes sure that every trusted member has the changes of this peer, and that this peer has everything that the member wrote before it
/// got them. Afterwards no write can arrive that was made without knowing these changes. Thread-safe.
/// </summary>
public sealed class MemberExchange(IConsensus consensus, KeyUses uses, IPeerCalls calls, MemberPoll poll, TimeProvider timeProvider)
{
    private static readonly TimeSpan MergeTimeout = TimeSpan.FromSeconds(15);

    public static PeerMethod<V1.ExchangeRequest, V1.ExchangeResponse> Method { get; } = new()
    {
        Protocol = "/cluster-micro/exchange/1.0.0",
        Request = FrameCodec.Of(V1.ExchangeRequest.Parser),
        Response = FrameCodec.Of(V1.ExchangeResponse.Parser),
        MaxStreamsPerPeer = 8,
        Refusal = new("it does not trust the contacted peer", static _ => new() { Untrusted = true }, static each => each.Untrusted),
    };

    /// <summary>Returns whether other members can write without knowing the changes of this peer, which Raft rules out.</summary>
    public async Task<bool> IsNeededAsync(CancellationToken cancellationToken) => (await ListAsync(cancellationToken)).Length > 0;

    /// <summary>Returns whether an exchange would begin without the dial of a machine that may be off.</summary>
    public async Task<bool> AreAllConnectedAsync(CancellationToken cancellationToken) =>
        Array.TrueForAll(await ListAsync(cancellationToken), calls.IsConnected);

    /// <summary>Returns the members with which the exchange has failed. An older peer cannot take part, so an answer is enough.</summary>
    /// <param name="removedUser">A user whom the members must have removed; empty for none.</param>
    /// <param name="cancellationToken">Ends the calls.</param>
    public async Task<PeerId[]> RunAsync(string removedUser, CancellationToken cancellationToken)
    {
        var request = new V1.ExchangeRequest { Position = ByteString.CopyFrom(consensus.GetPosition()), RemovedUser = removedUser };
        var members = await ListAsync(cancellationToken);
        var answers = await Task.WhenAll(
            members.Select(peer => poll.MergeAsync(peer, Method, request, ReadPosition, MergeTimeout, cancellationToken)));
        return [.. members.Where((_, index) => answers[index] is not (Responded<V1.ExchangeResponse> or OlderMember<V1.ExchangeResponse>))];

        // The position of a member that lacks the changes of this peer proves nothing.
        static ReadOnlyMemory<byte>? ReadPosition(V1.ExchangeResponse response) =>
            response.Merged ? response.Position.Memory : default(ReadOnlyMemory<byte>?);
    }

    public async Task<V1.ExchangeResponse> HandleAsync(PeerId caller, V1.ExchangeRequest request, CancellationToken cancellationToken)
    {
        // A removal can take effect later than the change that carries it, so the position alone does not show it.
        var merged = await consensus.TryReachAsync(caller, request.Position.Memory, MergeTimeout, timeProvider, cancellationToken)
            && !consensus.State.Access.Current.Users.ContainsKey(request.RemovedUser);
        return new() { Merged = merged, Position = ByteString.CopyFrom(consensus.GetPosition()) };
    }

    private async Task<PeerId[]> ListAsync(CancellationToken cancellationToken) =>
        consensus.HasExplicitPeerset ? [] : await uses.ListOthersAsync(cancellationToken);
}
