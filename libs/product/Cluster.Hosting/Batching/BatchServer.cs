using Google.Protobuf;
using Google.Protobuf.Collections;
using Grpc.Core;
using Microsoft.Extensions.Logging;

namespace Cluster.Hosting.Batching;

/// <summary>Serves duplex streams of batched calls.</summary>
public static class BatchServer
{
    /// <summary>Serves a stream whose calls are handled one by one, many at the same time.</summary>
    /// <param name="adapter">Accesses the messages, from <see cref="BatchAdapters"/>.</param>
    /// <param name="requests">The stream of calls.</param>
    /// <param name="responses">The stream of results.</param>
    /// <param name="handler">
    /// Handles a call. It is started on the reading thread in the order of the calls and must not block. An exception becomes the error
    /// of the call. The second argument sends interim results, which must have the id of the call.
    /// </param>
    /// <param name="maxPendingCalls">Maximum number of calls without a result; see <see cref="BatchAdapter{TCall,TCallBatch,TResult,TResultBatch}.Overflow"/>.</param>
    /// <param name="stopping">Cancelled when the service shuts down. Running calls are cancelled, and the stream ends with UNAVAILABLE.</param>
    /// <param name="cancellationToken">Cancelled when the client disconnects.</param>
    /// <param name="logger">Logs unexpected exceptions of the handler.</param>
    /// <exception cref="RpcException">UNAVAILABLE: the service is shutting down.</exception>
    /// <exception cref="IOException">The client does not receive results any more.</exception>
    public static async Task ServeAsync<TCall, TCallBatch, TResult, TResultBatch>(
        BatchAdapter<TCall, TCallBatch, TResult, TResultBatch> adapter,
        IAsyncStreamReader<TCallBatch> requests,
        IServerStreamWriter<TResultBatch> responses,
        Func<TCall, Action<TResult>, CancellationToken, ValueTask<TResult>> handler,
        int maxPendingCalls,
        CancellationToken stopping,
        CancellationToken cancellationToken,
        ILogger? logger = null)
        where TCall : class, IMessage
        where TCallBatch : class, new()
        where TResult : class, IMessage, new()
        where TResultBatch : class, new()
    {
        using var stream = new BatchServerStream<TCall, TCallBatch, TResult, TResultBatch>(adapter, maxPendingCalls, cancellationToken);
        using var dispatcher = new CallDispatcher<TCall, TCallBatch, TResult, TResultBatch>(
            adapter, handler, stream.Results, maxPendingCalls, logger, stopping, stream.Aborted);
        await stream.RunAsync(requests, responses, dispatcher.HandleAsync, stopping);
        if (stopping.IsCancellationRequested)
            throw new RpcException(new Status(StatusCode.Unavailable, "the service is shutting down"));
    }

    /// <summary>Serves a stream whose calls are handled batch by batch, several batches at the same time.</summary>
    /// <param name="adapter">Accesses the messages, from <see cref="BatchAdapters"/>.</param>
    /// <param name="requests">The stream of calls.</param>
    /// <param name="responses">The stream of results.</param>
    /// <param name="handler">
    /// Handles the calls of a batch and adds one result for each to the queue. It is started on the reading thread in the order of the
    /// batches.
    /// </param>
    /// <param name="maxPendingCalls">Number of calls without a result from which on no further batch is read.</param>
    /// <param name="stopping">Cancelled when the service shuts down. No further batch is read; the running calls are completed.</param>
    /// <param name="cancellationToken">Cancelled when the client disconnects.</param>
    /// <exception cref="IOException">The client does not receive results any more.</exception>
    public static async Task ServeBatchesAsync<TCall, TCallBatch, TResult, TResultBatch>(
        BatchAdapter<TCall, TCallBatch, TResult, TResultBatch> adapter,
        IAsyncStreamReader<TCallBatch> requests,
        IServerStreamWriter<TResultBatch> responses,
        Func<RepeatedField<TCall>, BatchResultQueue<TResult>, CancellationToken, Task> handler,
        int maxPendingCalls,
        CancellationToken stopping,
        CancellationToken cancellationToken)
        where TCall : class, IMessage
        where TCallBatch : class, new()
        where TResult : class, IMessage, new()
        where TResultBatch : class, new()
    {
        using var stream = new BatchServerStream<TCall, TCallBatch, TResult, TResultBatch>(adapter, maxPendingCalls, cancellationToken);
        await stream.RunAsync(requests, responses, calls => handler(calls, stream.Results, stream.Aborted), stopping);
    }
}
