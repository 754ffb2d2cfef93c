using System.Collections.Concurrent;
using Cluster.Contracts;
using Cluster.Contracts.V1;
using Cluster.Hosting.Server;
using Cluster.Hosting.Telemetry;
using Google.Protobuf;
using Google.Protobuf.Collections;
using Grpc.Core;
using Microsoft.Extensions.Logging;

namespace Cluster.Hosting.Batching;

/// <summary>Runs the calls of a batched stream one by one, and cancels them on request of the client.</summary>
internal sealed class CallDispatcher<TCall, TCallBatch, TResult, TResultBatch> : IDisposable
    where TCall : class, IMessage
    where TCallBatch : class, new()
    where TResult : class, IMessage, new()
    where TResultBatch : class, new()
{
    private readonly BatchAdapter<TCall, TCallBatch, TResult, TResultBatch> _adapter;
    private readonly Func<TCall, Action<TResult>, CancellationToken, ValueTask<TResult>> _handler;
    private readonly BatchResultQueue<TResult> _results;
    private readonly Action<TResult> _sendInterim;
    private readonly int _maxRunningCalls;
    private readonly ILogger? _logger;
    private readonly CancellationToken _stopping;
    private readonly CancellationToken _aborted;
    private readonly ConcurrentDictionary<ulong, CancellationTokenSource> _calls = new();
    private readonly CancellationTokenRegistration _onStopping;
    private readonly CancellationTokenRegistration _onAborted;
    private int _running;

    /// <param name="adapter">Accesses the messages.</param>
    /// <param name="handler">Handles a call.</param>
    /// <param name="results">Takes the results.</param>
    /// <param name="maxRunningCalls">Maximum number of calls at the same time, where the contract rejects further ones.</param>
    /// <param name="logger">Logs unexpected exceptions of the handler.</param>
    /// <param name="stopping">Cancelled when the service shuts down.</param>
    /// <param name="aborted">Cancelled when results cannot be sent any more.</param>
    public CallDispatcher(
        BatchAdapter<TCall, TCallBatch, TResult, TResultBatch> adapter,
        Func<TCall, Action<TResult>, CancellationToken, ValueTask<TResult>> handler,
        BatchResultQueue<TResult> results,
        int maxRunningCalls,
        ILogger? logger,
        CancellationToken stopping,
        CancellationToken aborted)
    {
        _adapter = adapter;
        _handler = handler;
        _results = results;
        _sendInterim = results.AddInterim;
        _maxRunningCalls = maxRunningCalls;
        _logger = logger;
        _stopping = stopping;
        _aborted = aborted;

        // Cheaper than to link the source of each call to both tokens.
        _onStopping = stopping.Register(CancelAll);
        _onAborted = aborted.Register(CancelAll);
    }

    public void Dispose()
    {
        _onStopping.Dispose();
        _onAborted.Dispose();
    }

    /// <summary>Starts the calls of a batch and processes its cancellations. Completes when all its calls have a result.</summary>
    public Task HandleAsync(RepeatedField<TCall> calls)
    {
        List<Task>? running = null;
        foreach (var call in calls)
        {
            var id = _adapter.GetId(call);
            if (_adapter.IsCancellation(call))
            {
                if (_calls.TryGetValue(id, out var cancellation))
                    Cancel(cancellation);
                continue;
            }

            var task = RunAsync(id, call);
            if (!task.IsCompletedSuccessfully)
                (running ??= []).Add(task);
        }

        return running is null ? Task.CompletedTask : Task.WhenAll(running);
    }

    private static void Cancel(CancellationTokenSource cancellation)
    {
        try
        {
            cancellation.Cancel();
        }
        catch (ObjectDisposedException)
        {
            // The call has completed in the meantime.
        }
    }

    private void CancelAll()
    {
        foreach (var cancellation in _calls.Values)
            Cancel(cancellation);
    }

    private async Task RunAsync(ulong id, TCall call)
    {
        var rejected = Interlocked.Increment(ref _running) > _maxRunningCalls && _adapter.Overflow == BatchOverflow.Reject;
        var result = rejected
            ? CreateError(StatusCode.ResourceExhausted, $"too many pending calls, the maximum is {_maxRunningCalls}")
            : await GetResultAsync(id, call);
        Interlocked.Decrement(ref _running);

        // The stream ends with UNAVAILABLE, upon which clients repeat their calls.
        if (_stopping.IsCancellationRequested && _adapter.GetError(result) is not null)
            return;
        _adapter.SetId(result, id);
        _results.Add(result);
    }

    private async ValueTask<TResult> GetResultAsync(ulong id, TCall call)
    {
        using var span = _adapter.GetTraceParent(call) is { Length: > 0 } parent ? Tracing.Continue(_adapter.GetSpanName(call), parent) : null;
        using var cancellation = new CancellationTokenSource();
        if (!_calls.TryAdd(id, cancellation))
            return CreateError(StatusCode.AlreadyExists, $"a call with the id {id} is running");

        // CancelAll may have run just before the call was added.
        if (_stopping.IsCancellationRequested || _aborted.IsCancellationRequested)
            Cancel(cancellation);
        TResult result;
        try
        {
            result = await _handler(call, _sendInterim, cancellation.Token);
        }
        catch (RpcException e)
        {
            result = _adapter.CreateError(e.ToItemError());
        }
        catch (Exception e)
        {
            if (_logger is not null && !cancellation.IsCancellationRequested)
                CallLog.Failed(_logger, e, _adapter.GetSpanName(call));
            result = CreateError(StatusCode.Internal, e.Message);
        }

        _calls.TryRemove(id, out _);
        if (span is not null && _adapter.GetError(result) is { } error)
            span.SetFailed(error.Message);

        // A cancelled call fails with whatever exception the cancellation caused.
        return cancellation.IsCancellationRequested && _adapter.GetError(result) is not null
            ? CreateError(StatusCode.Cancelled, "context canceled")
            : result;
    }

    private TResult CreateError(StatusCode code, string message) => _adapter.CreateError(new ItemError { Code = (int)code, Message = message });
}
