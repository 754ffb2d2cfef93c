using System.Diagnostics;
using Cluster.Contracts;
using Cluster.Hosting.Telemetry;
using Google.Protobuf;
using Grpc.Core;

namespace Cluster.Hosting.Batching;

/// <summary>
/// Makes single calls over a duplex stream of batches. If the stream is lost, its calls fail with UNAVAILABLE. The next call opens a new
/// stream, which waits until the other process has restarted, so a caller can repeat an idempotent call immediately.
/// </summary>
/// <remarks>Thread-safe. One client per process and contract is enough; its calls share one stream.</remarks>
/// <typeparam name="TCall">A call; the client sets its id.</typeparam>
/// <typeparam name="TCallBatch">Several calls.</typeparam>
/// <typeparam name="TResult">A result.</typeparam>
/// <typeparam name="TResultBatch">Several results.</typeparam>
public sealed class BatchingClient<TCall, TCallBatch, TResult, TResultBatch> : IAsyncDisposable
    where TCall : class, IMessage
    where TCallBatch : class, new()
    where TResult : class, IMessage, new()
    where TResultBatch : class, new()
{
    private readonly Func<CallOptions, AsyncDuplexStreamingCall<TCallBatch, TResultBatch>> _open;
    private readonly BatchAdapter<TCall, TCallBatch, TResult, TResultBatch> _adapter;
    private readonly SemaphoreSlim _slots;
    private readonly Lock _lock = new();
    private readonly CancellationTokenSource _disposing = new();
    private BatchStream<TCall, TCallBatch, TResult, TResultBatch>? _stream;
    private CompletionGroup? _group;
    private Task _running = Task.CompletedTask;
    private ulong _lastId;
    private bool _disposed;

    /// <summary>Creates a client of a duplex method.</summary>
    /// <param name="open">Starts the method: <c>options => client.Calls(options)</c>.</param>
    /// <param name="adapter">Accesses its messages, from <see cref="BatchAdapters"/>.</param>
    /// <param name="maxPendingCalls">Maximum number of calls without a result. Further ones wait; a cancelled call counts until the server has completed it.</param>
    public BatchingClient(
        Func<CallOptions, AsyncDuplexStreamingCall<TCallBatch, TResultBatch>> open,
        BatchAdapter<TCall, TCallBatch, TResult, TResultBatch> adapter,
        int maxPendingCalls = 16_384)
    {
        ArgumentNullException.ThrowIfNull(open);
        ArgumentNullException.ThrowIfNull(adapter);
        _open = open;
        _adapter = adapter;
        _slots = new SemaphoreSlim(maxPendingCalls, maxPendingCalls);
    }

    /// <summary>Sends a call and waits for its result.</summary>
    /// <param name="call">The call. Its id is set here, so a message can be used for one call at a time.</param>
    /// <param name="cancellationToken">Stops waiting, and cancels the call on the server if the contract has cancellation.</param>
    /// <param name="progress">Receives interim results in order, on the reading thread: it must not block.</param>
    /// <exception cref="RpcException">The result is an error, or the stream was lost (UNAVAILABLE).</exception>
    public async Task<TResult> CallAsync(TCall call, CancellationToken cancellationToken, Action<TResult>? progress = null)
    {
        ArgumentNullException.ThrowIfNull(call);
        await _slots.WaitAsync(cancellationToken);
        AwaitedCall pending;
        try
        {
            var (stream, group) = GetStream();
            pending = new AwaitedCall(stream, Interlocked.Increment(ref _lastId), _slots, group, progress);
        }
        catch (ObjectDisposedException)
        {
            _slots.Release();
            throw;
        }

        if (Tracing.CurrentContext is { Length: > 0 } context)
            _adapter.SetTraceParent(call, context);
        pending.Stream.Send(pending.Id, call, pending);
        await using var registration = cancellationToken.UnsafeRegister(static (state, token) => ((AwaitedCall)state!).Cancel(token), pending);
        var result = await pending.Result;
        return _adapter.GetError(result) is { } error
            ? throw error.ToException()
            : result;
    }

    /// <summary>Closes the stream; pending calls fail.</summary>
    public async ValueTask DisposeAsync()
    {
        lock (_lock)
        {
            if (_disposed)
                return;
            _disposed = true;
        }

        await _disposing.CancelAsync();
        await _running;
        _disposing.Dispose();

        // _slots is not disposed: calls that failed just now still release theirs.
    }

    private (BatchStream<TCall, TCallBatch, TResult, TResultBatch> Stream, CompletionGroup? Group) GetStream()
    {
        lock (_lock)
        {
            ObjectDisposedException.ThrowIf(_disposed, this);
            if (_stream is not { IsClosed: false })
            {
                _group = _adapter.CompletesTogether ? new CompletionGroup() : null;
                var stream = _stream = new BatchStream<TCall, TCallBatch, TResult, TResultBatch>(_adapter, _group is null ? null : _group.Start);
                _running = Task.Run(() => RunAsync(stream), CancellationToken.None);
            }

            return (_stream, _group);
        }
    }

    /// <summary>Runs a stream. Its error is passed to the pending calls.</summary>
    private async Task RunAsync(BatchStream<TCall, TCallBatch, TResult, TResultBatch> stream)
    {
        // The stream outlives the request that happens to open it.
        Activity.Current = null;
        await stream.RunAsync(_open, _disposing.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    /// <summary>A call whose result is awaited. Holds its slot until the server has completed it.</summary>
    private sealed class AwaitedCall(
        BatchStream<TCall, TCallBatch, TResult, TResultBatch> stream, ulong id, SemaphoreSlim slots, CompletionGroup? group, Action<TResult>? progress)
        : PendingCall<TResult>
    {
        // Continuations must not run on the reading thread, nor on one that cancels.
        private readonly TaskCompletionSource<TResult> _result = new(group is null ? TaskCreationOptions.RunContinuationsAsynchronously : default);
        private volatile bool _hasEnded;

        public BatchStream<TCall, TCallBatch, TResult, TResultBatch> Stream => stream;

        public ulong Id => id;

        public Task<TResult> Result => _result.Task;

        public void Cancel(CancellationToken cancellationToken)
        {
            End(() => _result.TrySetCanceled(cancellationToken));
            stream.Cancel(id);
        }

        protected internal override void Complete(TResult result)
        {
            slots.Release();
            if (group is null)
                _result.TrySetResult(result);
            else if (!_hasEnded)
                group.Add(() => _result.TrySetResult(result));
        }

        protected internal override void Fail(RpcException error)
        {
            slots.Release();
            End(() => _result.TrySetException(error));
        }

        protected internal override void Report(TResult interim) => progress?.Invoke(interim);

        private void End(Action end)
        {
            if (group is null)
                end();
            else if (!Interlocked.Exchange(ref _hasEnded, true))
                ThreadPool.UnsafeQueueUserWorkItem(static end => end(), end, preferLocal: false);
        }
    }
}
