using Cluster.Consensus.PeerCalls;
using Libp2p;

namespace Cluster.Consensus.Tests;

/// <summary>The base of the fakes that answer calls to other peers. A call that a fake does not override is an error of the test.</summary>
internal abstract class FakePeerCalls : IPeerCalls
{
    public virtual PeerId LocalPeer => TestPeer.Self;

    public virtual bool IsConnected(PeerId peer) => true;

    public virtual TimeSpan? GetRoundTrip(PeerId peer) => null;

    public virtual Task<PeerResult<TResponse>> CallAsync<TRequest, TResponse>(
        PeerId peer, PeerMethod<TRequest, TResponse> method, TRequest request, CancellationToken cancellationToken)
        where TRequest : class
        where TResponse : class => throw new NotSupportedException();

    public virtual IAsyncEnumerable<PeerResult<TResponse>> StreamAsync<TRequest, TResponse>(
        PeerId peer, PeerMethod<TRequest, TResponse> method, TRequest request, CancellationToken cancellationToken)
        where TRequest : class
        where TResponse : class => throw new NotSupportedException();
}
