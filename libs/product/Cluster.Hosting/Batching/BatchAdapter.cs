using Cluster.Contracts.V1;
using Google.Protobuf;
using Google.Protobuf.Collections;

namespace Cluster.Hosting.Batching;

/// <summary>
/// Accesses the messages of a batched method. Each contract has its own types for calls, results and batches; they all have an id and
/// one of several bodies.
/// </summary>
/// <typeparam name="TCall">A call with its id.</typeparam>
/// <typeparam name="TCallBatch">Several calls.</typeparam>
/// <typeparam name="TResult">A result with the id of its call.</typeparam>
/// <typeparam name="TResultBatch">Several results.</typeparam>
public abstract class BatchAdapter<TCall, TCallBatch, TResult, TResultBatch>
    where TCall : class, IMessage
    where TCallBatch : class, new()
    where TResult : class, IMessage, new()
    where TResultBatch : class, new()
{
    /// <summary>Handling of too many calls.</summary>
    public virtual BatchOverflow Overflow => BatchOverflow.Wait;

    /// <summary>Whether the callers of one message continue one after the other on one thread, so that what they send stays together.</summary>
    public virtual bool CompletesTogether => false;

    /// <summary>Whether a call causes so many further messages that it waits for others while earlier ones of its kind are pending.</summary>
    public virtual bool IsCollected(TCall call) => false;

    /// <summary>Returns the calls of a batch.</summary>
    public abstract RepeatedField<TCall> GetCalls(TCallBatch batch);

    /// <summary>Returns the results of a batch.</summary>
    public abstract RepeatedField<TResult> GetResults(TResultBatch batch);

    /// <summary>Returns the id of a call.</summary>
    public abstract ulong GetId(TCall call);

    /// <summary>Sets the id of a call.</summary>
    public abstract void SetId(TCall call, ulong id);

    /// <summary>Returns the id of the call that a result belongs to.</summary>
    public abstract ulong GetId(TResult result);

    /// <summary>Sets the id of the call that a result belongs to.</summary>
    public abstract void SetId(TResult result, ulong id);

    /// <summary>Returns the name of a call's span, such as "connector/Pin".</summary>
    public abstract string GetSpanName(TCall call);

    /// <summary>Returns the trace context of a call; empty if it is not traced.</summary>
    public abstract string GetTraceParent(TCall call);

    /// <summary>Sets the trace context of a call.</summary>
    public abstract void SetTraceParent(TCall call, string context);

    /// <summary>Returns the error of a result, or null.</summary>
    public abstract ItemError? GetError(TResult result);

    /// <summary>Creates a result that is an error.</summary>
    public abstract TResult CreateError(ItemError error);

    /// <summary>Whether more results of the same call follow.</summary>
    public virtual bool IsInterim(TResult result) => false;

    /// <summary>Creates the message that cancels the call with the same id. Returns null if the contract has no cancellation.</summary>
    public virtual TCall? CreateCancellation() => null;

    /// <summary>Whether a call cancels another one.</summary>
    public virtual bool IsCancellation(TCall call) => false;
}
