using System.Runtime.CompilerServices;
using Libp2p;
using Libp2p.Transfers;

namespace Cluster.Consensus.PeerCalls;

/// <summary>Responds to a call from a peer that has access to the method. The caller may be the local peer.</summary>
public delegate Task<TResponse> PeerCallHandler<in TRequest, TResponse>(
    PeerId caller, TRequest request, CancellationToken cancellationToken);

/// <summary>Responds to a call of a streaming method.</summary>
public delegate IAsyncEnumerable<TResponse> PeerStreamHandler<in TRequest, out TResponse>(
    PeerId caller, TRequest request, CancellationToken cancellationToken);

/// <summary>A method together with the code that serves it.</summary>
public abstract class PeerHandler
{
    public abstract PeerMethod Method { get; }

    /// <summary>Binds a method that has one response.</summary>
    public static PeerHandler ForCall<TRequest, TResponse>(
        PeerMethod<TRequest, TResponse> method, PeerCallHandler<TRequest, TResponse> handle)
        where TRequest : class
        where TResponse : class
    {
        return new PeerHandler<TRequest, TResponse>(method, RespondAsync);

        async IAsyncEnumerable<TResponse> RespondAsync(
            PeerId caller, TRequest request, [EnumeratorCancellation] CancellationToken cancellationToken)
        {
            yield return await handle(caller, request, cancellationToken);
        }
    }

    /// <summary>Binds a streaming method.</summary>
    public static PeerHandler ForStream<TRequest, TResponse>(
        PeerMethod<TRequest, TResponse> method, PeerStreamHandler<TRequest, TResponse> handle)
        where TRequest : class
        where TResponse : class => new PeerHandler<TRequest, TResponse>(method, handle);

    internal abstract TrafficClass GetClass(byte[] frame);

    internal abstract IAsyncEnumerable<byte[]> ServeAsync(PeerId caller, bool mayCall, byte[] frame, CancellationToken cancellationToken);
}

internal sealed class PeerHandler<TRequest, TResponse>(
    PeerMethod<TRequest, TResponse> method, PeerStreamHandler<TRequest, TResponse> handle) : PeerHandler
    where TRequest : class
    where TResponse : class
{
    public override PeerMethod Method => method;

    public PeerStreamHandler<TRequest, TResponse> Handle => handle;

    internal override TrafficClass GetClass(byte[] frame) =>
        method.IsBackground?.Invoke(method.Request.Decode(frame)) == true ? TrafficClass.Background : method.Class;

    internal override async IAsyncEnumerable<byte[]> ServeAsync(
        PeerId caller, bool mayCall, byte[] frame, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        var request = method.Request.Decode(frame);
        if (!mayCall)
        {
            var refusal = method.Refusal ?? throw new PeerError(PeerFailure.NotTrusted, "it does not trust this peer").ToException();
            yield return method.Response.Encode(refusal.Create(request));
            yield break;
        }

        await foreach (var response in handle(caller, request, cancellationToken))
            yield return method.Response.Encode(response);
    }
}
