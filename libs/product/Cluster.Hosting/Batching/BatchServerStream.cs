using System.Runtime.ExceptionServices;
using Cluster.Contracts;
using Google.Protobuf;
using Google.Protobuf.Collections;
using Grpc.Core;

namespace Cluster.Hosting.Batching;

/// <summary>The server side of one duplex stream: reads batches of calls, starts their handlers and sends the results in batches.</summary>
internal sealed class BatchServerStream<TCall, TCallBatch, TResult, TResultBatch> : IDisposable
    where TCall : class, IMessage
    where TCallBatch : class, new()
    where TResult : class, IMessage, new()
    where TResultBatch : class, new()
{
    private const int MaxBatchSize = 2048;

    private readonly BatchAdapter<TCall, TCallBatch, TResult, TResultBatch> _adapter;
    private readonly int _maxUnsentCalls;
    private readonly CancellationTokenSource _aborting;
    private readonly SemaphoreSlim _room = new(0);
    private readonly TaskCompletionSource _allHandled = new(TaskCreationOptions.RunContinuationsAsynchronously);

    // Calls that were read and whose final result has not been sent.
    private int _unsentCalls;

    // Batches being handled, and the reading itself.
    private int _running = 1;
    private Exception? _error;

    public BatchServerStream(
        BatchAdapter<TCall, TCallBatch, TResult, TResultBatch> adapter, int maxPendingCalls, CancellationToken cancellationToken)
    {
        _adapter = adapter;

        // Where calls are rejected, running ones are at most half of these. Reading then stops only if the client does not read.
        _maxUnsentCalls = adapter.Overflow == BatchOverflow.Reject ? 2 * maxPendingCalls : maxPendingCalls;
        _aborting = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        Aborted = _aborting.Token;
    }

    /// <summary>Takes the results of the handlers.</summary>
    public BatchResultQueue<TResult> Results { get; } = new();

    /// <summary>Cancelled when results cannot be sent any more.</summary>
    public CancellationToken Aborted { get; }

    public void Dispose()
    {
        _aborting.Dispose();
        _room.Dispose();
    }

    /// <summary>Serves until the client completes the stream or <paramref name="stopping"/> is cancelled, and all calls read have their result.</summary>
    public async Task RunAsync(
        IAsyncStreamReader<TCallBatch> requests, IServerStreamWriter<TResultBatch> responses,
        Func<RepeatedField<TCall>, Task> handler, CancellationToken stopping)
    {
        var writing = WriteAsync(responses);
        try
        {
            await ReadAsync(requests, handler, stopping);
        }
        catch (Exception e)
        {
            await AbortAsync(e);
        }

        OnHandled();
        await _allHandled.Task;
        Results.Complete();

        // If results could not be sent, that is why the reading was cancelled, too.
        await writing;
        if (_error is not null)
            ExceptionDispatchInfo.Throw(_error);
    }

    private async Task ReadAsync(IAsyncStreamReader<TCallBatch> requests, Func<RepeatedField<TCall>, Task> handler, CancellationToken stopping)
    {
        using var reading = CancellationTokenSource.CreateLinkedTokenSource(stopping, Aborted);
        try
        {
            while (await requests.MoveNext(reading.Token))
            {
                var calls = _adapter.GetCalls(requests.Current);
                var full = Interlocked.Add(ref _unsentCalls, Count(calls)) > _maxUnsentCalls;

                // RunAsync waits until it is handled.
                Interlocked.Increment(ref _running);
                using (WriterSignal.Defer())
                    _ = HandleAsync(calls, handler);

                // After the batch was started, as it may be larger than the maximum.
                if (full)
                    await _room.WaitAsync(reading.Token);
            }
        }
        catch (Exception e) when (e is OperationCanceledException or RpcException && stopping.IsCancellationRequested && !Aborted.IsCancellationRequested)
        {
            // Nothing more is read; the client opens a new stream to the next process.
        }
    }

    private int Count(RepeatedField<TCall> calls)
    {
        var count = 0;
        foreach (var call in calls)
            count += _adapter.IsCancellation(call) ? 0 : 1;
        return count;
    }

    private async Task HandleAsync(RepeatedField<TCall> calls, Func<RepeatedField<TCall>, Task> handler)
    {
        try
        {
            await handler(calls);
        }
        catch (Exception e)
        {
            await AbortAsync(e);
        }

        OnHandled();
    }

    private Task AbortAsync(Exception error)
    {
        // The first error causes the others.
        Interlocked.CompareExchange(ref _error, error, null);
        return _aborting.CancelAsync();
    }

    private void OnHandled()
    {
        if (Interlocked.Decrement(ref _running) == 0)
            _allHandled.TrySetResult();
    }

    private async Task WriteAsync(IServerStreamWriter<TResultBatch> responses)
    {
        try
        {
            var results = new List<TResult>();
            while (await Results.TakeAsync(results) is { } taken)
            {
                results = taken;
                for (int start = 0, end = 0; start < results.Count; start = end)
                {
                    for (var bytes = 0; end < results.Count && end - start < MaxBatchSize && bytes < MessagePages.PageBytes; end++)
                        bytes += results[end].CalculateSize();
                    await WriteAsync(responses, results, start, end);
                }

                results.Clear();
            }
        }
        catch (Exception e) when (e is RpcException or OperationCanceledException or InvalidOperationException or IOException)
        {
            // Running calls are cancelled, and their results dropped.
            if (Aborted.IsCancellationRequested)
                return;
            await _aborting.CancelAsync();
            throw new IOException("could not send results to the client: " + e.Message, e);
        }
    }

    private async Task WriteAsync(IServerStreamWriter<TResultBatch> responses, List<TResult> results, int start, int end)
    {
        var batch = new TResultBatch();
        var items = _adapter.GetResults(batch);
        var calls = 0;
        for (var i = start; i < end; i++)
        {
            items.Add(results[i]);
            calls += _adapter.IsInterim(results[i]) ? 0 : 1;
        }

        await WriteAsync(responses, batch, items);
        var left = Interlocked.Add(ref _unsentCalls, -calls);
        if (left <= _maxUnsentCalls && left + calls > _maxUnsentCalls)
            _room.Release();
    }

    /// <summary>Sends results in one message. If they are too large for it, each gets its own; one that is still too large becomes an error.</summary>
    private async Task WriteAsync(IServerStreamWriter<TResultBatch> responses, TResultBatch batch, RepeatedField<TResult> results)
    {
        try
        {
            await responses.WriteAsync(batch, Aborted);
        }
        catch (RpcException e) when (e.StatusCode is StatusCode.ResourceExhausted)
        {
            foreach (var result in results)
            {
                var single = new TResultBatch();
                _adapter.GetResults(single).Add(results.Count > 1 ? result : CreateError(_adapter.GetId(result), e));
                await WriteAsync(responses, single, _adapter.GetResults(single));
            }
        }
    }

    private TResult CreateError(ulong id, RpcException e)
    {
        var error = _adapter.CreateError(e.ToItemError());
        _adapter.SetId(error, id);
        return error;
    }
}
