using System.Collections.Concurrent;
using System.Threading.Channels;
using Cluster.Contracts;
using Cluster.Hosting.Clients;
using Google.Protobuf;
using Google.Protobuf.Collections;
using Grpc.Core;

namespace Cluster.Hosting.Batching;

/// <summary>
/// The client side of one duplex stream of batched calls. Calls added while a message is being sent go out in the next one; a single
/// call is sent immediately. Cancellations are always in the next message, before any number of queued calls. Thread-safe.
/// </summary>
/// <remarks>The queue has no limit of its own: the caller limits the number of pending calls.</remarks>
/// <param name="adapter">Accesses the messages, from <see cref="BatchAdapters"/>.</param>
/// <param name="batchRead">Called after the results of each message have been passed to their calls.</param>
/// <typeparam name="TCall">A call.</typeparam>
/// <typeparam name="TCallBatch">Several calls.</typeparam>
/// <typeparam name="TResult">A result.</typeparam>
/// <typeparam name="TResultBatch">Several results.</typeparam>
public sealed class BatchStream<TCall, TCallBatch, TResult, TResultBatch>(
    BatchAdapter<TCall, TCallBatch, TResult, TResultBatch> adapter, Action? batchRead = null)
    where TCall : class, IMessage
    where TCallBatch : class, new()
    where TResult : class, IMessage, new()
    where TResultBatch : class, new()
{
    /// <summary>Maximum number of calls in a message. A batch of pins then has about 100 KiB.</summary>
    public const int MaxBatchSize = 512;

    private readonly ConcurrentDictionary<ulong, PendingCall<TResult>> _pending = new();
    private readonly Channel<QueuedCall> _queue = Channel.CreateUnbounded<QueuedCall>(new UnboundedChannelOptions { SingleReader = true });
    private readonly ConcurrentQueue<ulong> _cancellations = new();
    private volatile RpcException? _error;

    /// <summary>Whether the stream has ended. Further calls fail.</summary>
    public bool IsClosed => _error is not null;

    /// <summary>Queues a call.</summary>
    /// <param name="id">Its id, unique among the pending calls.</param>
    /// <param name="call">The call, with any id.</param>
    /// <param name="pending">Receives the result.</param>
    public void Send(ulong id, TCall call, PendingCall<TResult> pending)
    {
        adapter.SetId(call, id);
        _pending[id] = pending;
        _queue.Writer.TryWrite(new QueuedCall(call, pending));

        // A stream that ended just now may not have seen the call.
        if (_error is { } error)
            Fail(id, error);
    }

    /// <summary>
    /// Cancels a call. It still gets its result; without cancellation in the contract, that is the one it would have got.
    /// </summary>
    public void Cancel(ulong id)
    {
        if (!_pending.TryGetValue(id, out var call) || call.TryCancel())
            return;
        _cancellations.Enqueue(id);

        // Wakes the writer.
        _queue.Writer.TryWrite(default);
    }

    /// <summary>Opens the stream and runs until it ends. Then all pending calls have failed.</summary>
    /// <param name="open">Starts the method: <c>options => client.Calls(options)</c>.</param>
    /// <param name="cancellationToken">Closes the stream.</param>
    /// <exception cref="RpcException">The stream was lost.</exception>
    public async Task RunAsync(Func<CallOptions, AsyncDuplexStreamingCall<TCallBatch, TResultBatch>> open, CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(open);
        using var ending = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        var reason = CreateLostError("the server ended the stream");
        try
        {
            using var stream = open(new CallOptions(cancellationToken: ending.Token));
            await TransferAsync(stream, ending);
        }
        catch (Exception e)
        {
            reason = e is RpcException { StatusCode: StatusCode.Unimplemented or StatusCode.Unauthenticated or StatusCode.PermissionDenied } permanent
                ? permanent
                : CreateLostError(e is RpcException rpc ? rpc.Status.Detail : e.Message);
            throw;
        }
        finally
        {
            _error = reason;
            foreach (var id in _pending.Keys)
                Fail(id, reason);
        }
    }

    /// <summary>The cause distinguishes a lost stream from an UNAVAILABLE that the server returned for a call.</summary>
    private static RpcException CreateLostError(string reason) => new(new Status(StatusCode.Unavailable, reason, new IOException(reason)));

    private async Task TransferAsync(AsyncDuplexStreamingCall<TCallBatch, TResultBatch> stream, CancellationTokenSource ending)
    {
        var writing = WriteAsync(stream.RequestStream, ending.Token);
        var reading = ReadAsync(stream.ResponseStream, ending.Token);
        try
        {
            if (await Task.WhenAny(reading, writing) == writing)
            {
                // If the stream has ended, the reading fails as well, and knows the reason.
                await Task.WhenAny(reading, Task.Delay(ServiceChannels.ResponseTimeout, ending.Token));
                if (!reading.IsCompleted)
                    await writing;
            }

            await reading;
        }
        finally
        {
            await ending.CancelAsync();
            await Task.WhenAll(reading, writing).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private async Task WriteAsync(IClientStreamWriter<TCallBatch> stream, CancellationToken cancellationToken)
    {
        while (await _queue.Reader.WaitToReadAsync(cancellationToken))
        {
            // Lets callers that run now add their calls to the same message.
            await Task.Yield();
            var batch = new TCallBatch();
            var calls = adapter.GetCalls(batch);
            var bytes = 0;
            while (calls.Count < MaxBatchSize && bytes < MessagePages.PageBytes && _queue.Reader.TryRead(out var queued))
            {
                if (queued.Call is null)
                    continue;
                bytes += queued.Call.CalculateSize();
                if (queued.Pending.TrySend())
                    calls.Add(queued.Call);
                else
                    Fail(adapter.GetId(queued.Call), new RpcException(new Status(StatusCode.Cancelled, "context canceled")));
            }

            while (_cancellations.TryDequeue(out var id))
            {
                if (adapter.CreateCancellation() is not { } cancellation)
                    continue;
                adapter.SetId(cancellation, id);
                calls.Add(cancellation);
            }

            if (calls.Count > 0)
                await WriteAsync(stream, batch, calls, cancellationToken);
        }
    }

    /// <summary>Sends calls in one message. If they are too large for it, each gets its own; one that is still too large fails.</summary>
    private async Task WriteAsync(IClientStreamWriter<TCallBatch> stream, TCallBatch batch, RepeatedField<TCall> calls, CancellationToken cancellationToken)
    {
        try
        {
            await stream.WriteAsync(batch, cancellationToken);
        }
        catch (RpcException e) when (e.StatusCode is StatusCode.ResourceExhausted && calls.Count == 1)
        {
            Fail(adapter.GetId(calls[0]), e);
        }
        catch (RpcException e) when (e.StatusCode is StatusCode.ResourceExhausted)
        {
            foreach (var call in calls)
            {
                var single = new TCallBatch();
                adapter.GetCalls(single).Add(call);
                await WriteAsync(stream, single, adapter.GetCalls(single), cancellationToken);
            }
        }
    }

    private async Task ReadAsync(IAsyncStreamReader<TResultBatch> stream, CancellationToken cancellationToken)
    {
        while (await stream.MoveNext(cancellationToken))
        {
            foreach (var result in adapter.GetResults(stream.Current))
            {
                var id = adapter.GetId(result);
                if (adapter.IsInterim(result))
                {
                    if (_pending.TryGetValue(id, out var running))
                        running.Report(result);
                }
                else if (_pending.TryRemove(id, out var completed))
                {
                    completed.Complete(result);
                }
            }

            batchRead?.Invoke();
        }
    }

    private void Fail(ulong id, RpcException error)
    {
        if (_pending.TryRemove(id, out var call))
            call.Fail(error);
    }

    /// <summary>A call waiting to be sent; default only wakes the writer.</summary>
    private readonly record struct QueuedCall(TCall? Call, PendingCall<TResult> Pending);
}
