using Cluster.Consensus.Replication;
using Libp2p;
using Libp2p.Transfers;

namespace Cluster.Consensus.PeerCalls;

/// <summary>Checks the access of a calling peer and passes its request to the handler of the method. Thread-safe.</summary>
public sealed class PeerCallServer(IEnumerable<PeerHandler> handlers, IConsensus consensus, ClusterOptions options)
{
    private readonly Dictionary<string, PeerHandler> _handlers = handlers.ToDictionary(static handler => handler.Method.Protocol);

    /// <summary>The methods that this peer serves.</summary>
    public IEnumerable<PeerMethod> Methods => _handlers.Values.Select(static handler => handler.Method);

    /// <summary>Returns the frames that respond to the request of another peer. An exception means that the call is broken off.</summary>
    public IAsyncEnumerable<byte[]> ServeAsync(PeerId caller, PeerMethod method, byte[] request, CancellationToken cancellationToken) =>
        Find(method).ServeAsync(caller, MayCall(caller, method.Access), request, cancellationToken);

    /// <summary>Returns the class of the responses to a request.</summary>
    public TrafficClass GetClass(PeerMethod method, byte[] request) => Find(method).GetClass(request);

    internal IAsyncEnumerable<TResponse> ServeLocalAsync<TRequest, TResponse>(
        PeerId localPeer, PeerMethod<TRequest, TResponse> method, TRequest request, CancellationToken cancellationToken)
        where TRequest : class
        where TResponse : class => ((PeerHandler<TRequest, TResponse>)Find(method)).Handle(localPeer, request, cancellationToken);

    private PeerHandler Find(PeerMethod method) =>
        _handlers.GetValueOrDefault(method.Protocol) ?? throw PeerError.Unsupported.ToException();

    private bool MayCall(PeerId caller, PeerAccess access) => access switch
    {
        PeerAccess.Anyone => true,
        PeerAccess.Holders => new TrustPolicy(consensus, options).CountsCopiesOf(caller),
        _ => consensus.IsTrusted(caller),
    };
}
