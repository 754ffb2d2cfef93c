using System.Collections.Concurrent;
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
/// <param name="timeProvider">Clock; null for that of the system.</param>
/// <typeparam name="TCall">A call.</typeparam>
/// <typeparam name="TCallBatch">Several calls.</typeparam>
/// <typeparam name="TResult">A result.</typeparam>
/// <typeparam name="TResultBatch">Several results.</typeparam>
public sealed class BatchStream<TCall, TCallBatch, TResult, TResultBatch>(
    BatchAdapter<TCall, TCallBatch, TResult, TResultBatch> adapter, Action? batchRead = null, TimeProvider? timeProvider = null)
    where TCall : class, IMessage
    where TCallBatch : class, new()
    where TResult : class, IMessage, new()
    where TResultBatch : class, new()
{
    /// <summary>Maximum number of calls in a message. A batch of pins then has about 100 KiB.</summary>
    public const int MaxBatchSize = 512;

    /// <summary>Number of collected calls that are worth a message of their own.</summary>
    internal const int MaxCollected = 32;

    /// <summary>Maximum time for which collected calls wait for the first result of the previous message.</summary>
    internal static readonly TimeSpan CollectTimeout = TimeSpan.FromMilliseconds(10);

    private readonly ConcurrentDictionary<ulong, PendingCall<TResult>> _pending = new();
    private readonly ConcurrentQueue<QueuedCall> _queue = new();
    private readonly WriterSignal _signal = new();
    private readonly ConcurrentQueue<ulong> _cancellations = new();
    private volatile TaskCompletionSource? _collected;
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
        _queue.Enqueue(new QueuedCall(call, pending));
        if (!adapter.IsCollected(call) || _queue.Count >= MaxCollected)
            _collected?.TrySetResult();
        _signal.Set();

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
        _signal.Set();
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
        while (await _signal.WaitAsync(cancellationToken))
        {
            // Lets callers that run now add their calls to the same message.
            await Task.Yield();
            if (_queue.IsEmpty && _cancellations.IsEmpty)
                continue;
            if (_collected?.Task is { IsCompleted: false } collecting)
                await Task.WhenAny(collecting, Task.Delay(CollectTimeout, timeProvider ?? TimeProvider.System, cancellationToken));
            var collected = _collected = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            var batch = new TCallBatch();
            var calls = adapter.GetCalls(batch);
            var bytes = 0;
            while (calls.Count < MaxBatchSize && bytes < MessagePages.PageBytes && _queue.TryDequeue(out var queued))
            {
                queued.Pending.MessageAnswered = collected;
                bytes += queued.Call.CalculateSize();
                if (queued.Pending.TrySend())
                    calls.Add(queued.Call);
                else
                    Fail(adapter.GetId(queued.Call), new RpcException(new Status(StatusCode.Cancelled, "context canceled")));
            }

            if (calls.Count is 0 or >= MaxCollected || !calls.All(adapter.IsCollected))
                collected.TrySetResult();
            if (!_queue.IsEmpty)
                _signal.Set();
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
                    completed.MessageAnswered?.TrySetResult();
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

    /// <summary>A call waiting to be sent.</summary>
    private readonly record struct QueuedCall(TCall Call, PendingCall<TResult> Pending);
}
