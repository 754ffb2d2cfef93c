using Grpc.Core;

namespace Cluster.Hosting.Batching;

/// <summary>
/// The client's side of a call on a <see cref="BatchStream{TCall,TCallBatch,TResult,TResultBatch}"/>. Either <see cref="Complete"/> or
/// <see cref="Fail"/> is called, once. They run on the threads of the stream and must not block.
/// </summary>
/// <typeparam name="TResult">A result.</typeparam>
public abstract class PendingCall<TResult>
{
    private const int Queued = 0;
    private const int Sent = 1;
    private const int Cancelled = 2;

    private int _state = Queued;

    /// <summary>Completed by the first result for the message that carried this call.</summary>
    internal TaskCompletionSource? MessageAnswered { get; set; }

    /// <summary>Receives the result, which may be an error of the server.</summary>
    protected internal abstract void Complete(TResult result);

    /// <summary>
    /// Receives the reason why there will be no result: UNAVAILABLE if the stream was lost, RESOURCE_EXHAUSTED if the call is too large,
    /// CANCELLED if it was cancelled before it was sent.
    /// </summary>
    protected internal abstract void Fail(RpcException error);

    /// <summary>Receives an interim result.</summary>
    protected internal virtual void Report(TResult interim)
    {
    }

    /// <summary>Marks the call as sent. Returns false if it was cancelled before.</summary>
    internal bool TrySend() => Interlocked.CompareExchange(ref _state, Sent, Queued) == Queued;

    /// <summary>Marks the call as cancelled. Returns false if it was sent before, so that the server must cancel it.</summary>
    internal bool TryCancel() => Interlocked.CompareExchange(ref _state, Cancelled, Queued) != Sent;
}
