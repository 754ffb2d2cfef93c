using System.Threading.Channels;
using Cluster.Contracts;
using Grpc.Core;

namespace Cluster.Simulation.Tests.Clusters;

/// <summary>Carries the calls of generated gRPC clients to handlers in this process, with deadlines in simulated time.</summary>
internal sealed class InProcessChannel(Func<IMethod, CallHandler> route, Func<Exception, Status> getStatus, TimeProvider timeProvider)
    : CallInvoker
{
    /// <summary>Ends all calls with the status UNAVAILABLE.</summary>
    public CancellationToken Closed { get; init; }

    /// <summary>Returns the time for which a response is held back.</summary>
    public Func<TimeSpan> GetLatency { get; init; } = static () => TimeSpan.Zero;

    /// <summary>The clock by which the callers state their deadlines. Most use the real one, as gRPC expects.</summary>
    public TimeProvider DeadlineClock { get; init; } = TimeProvider.System;

    private Func<IMethod, CallHandler> Route => route;

    private Func<Exception, Status> GetStatus => getStatus;

    private TimeProvider Time => timeProvider;

    public override TOut BlockingUnaryCall<TIn, TOut>(Method<TIn, TOut> method, string? host, CallOptions options, TIn request) =>
        throw new NotSupportedException("a blocking call would stop the only thread");

    public override AsyncUnaryCall<TOut> AsyncUnaryCall<TIn, TOut>(Method<TIn, TOut> method, string? host, CallOptions options, TIn request)
    {
        var call = new Call<TIn, TOut>(this, method, options, request);
        return new(call.ReadSingleAsync(), Task.FromResult(Metadata.Empty), call.GetStatus, static () => [], call.Dispose);
    }

    public override AsyncServerStreamingCall<TOut> AsyncServerStreamingCall<TIn, TOut>(
        Method<TIn, TOut> method, string? host, CallOptions options, TIn request)
    {
        var call = new Call<TIn, TOut>(this, method, options, request);
        return new(call, Task.FromResult(Metadata.Empty), call.GetStatus, static () => [], call.Dispose);
    }

    public override AsyncClientStreamingCall<TIn, TOut> AsyncClientStreamingCall<TIn, TOut>(
        Method<TIn, TOut> method, string? host, CallOptions options)
    {
        var call = new Call<TIn, TOut>(this, method, options, null);
        return new(call, call.ReadSingleAsync(), Task.FromResult(Metadata.Empty), call.GetStatus, static () => [], call.Dispose);
    }

    public override AsyncDuplexStreamingCall<TIn, TOut> AsyncDuplexStreamingCall<TIn, TOut>(
        Method<TIn, TOut> method, string? host, CallOptions options)
    {
        var call = new Call<TIn, TOut>(this, method, options, null);
        return new(call, call, Task.FromResult(Metadata.Empty), call.GetStatus, static () => [], call.Dispose);
    }

    /// <summary>Converts a deadline. It is rounded up so that the real time since it was set does not count.</summary>
    private TimeSpan ToTimeout(DateTime deadline) =>
        TimeSpan.FromSeconds(5 * Math.Max(1, Math.Ceiling((deadline - DeadlineClock.GetUtcNow().UtcDateTime).TotalSeconds / 5)));

    /// <summary>One call. It is the context of the handler and the two streams of the client.</summary>
    private sealed class Call<TIn, TOut> : ServerCallContext, IAsyncStreamReader<TOut>, IClientStreamWriter<TIn>, IDisposable
        where TIn : class
        where TOut : class
    {
        private readonly InProcessChannel _channel;
        private readonly Method<TIn, TOut> _method;
        private readonly CallOptions _options;
        private readonly Channel<byte[]> _requests = Channel.CreateUnbounded<byte[]>();
        private readonly Channel<byte[]> _responses = Channel.CreateUnbounded<byte[]>();
        private readonly CancellationTokenSource _aborted = new();
        private readonly CancellationTokenRegistration _onCancel;
        private readonly CancellationTokenRegistration _onClose;
        private readonly ITimer? _deadline;
        private Status? _outcome;
        private ErrorCause _cause;

        public Call(InProcessChannel channel, Method<TIn, TOut> method, CallOptions options, TIn? request)
        {
            (_channel, _method, _options) = (channel, method, options);
            if (request is not null)
                _requests.Writer.TryWrite(method.RequestMarshaller.Encode(request));
            _onCancel = options.CancellationToken.Register(Dispose);
            _onClose = channel.Closed.Register(() => Abort(StatusCode.Unavailable));
            if (_outcome is not null)
                return;
            if (options.Deadline is { } deadline && deadline != DateTime.MaxValue)
            {
                _deadline = channel.Time.CreateTimer(
                    _ => Abort(StatusCode.DeadlineExceeded), null, channel.ToTimeout(deadline), Timeout.InfiniteTimeSpan);
            }

            _ = ServeAsync();
        }

        public TOut Current { get; private set; } = null!;

        protected override string MethodCore => _method.FullName;

        protected override string HostCore => "localhost";

        protected override string PeerCore => "simulation";

        protected override DateTime DeadlineCore => _options.Deadline ?? DateTime.MaxValue;

        protected override Metadata RequestHeadersCore => _options.Headers ?? Metadata.Empty;

        protected override CancellationToken CancellationTokenCore => _aborted.Token;

        protected override Metadata ResponseTrailersCore => field ??= [];

        protected override Status StatusCore { get; set; }

        protected override WriteOptions? WriteOptionsCore { get; set; }

        protected override AuthContext AuthContextCore => new(null, []);

        public Status GetStatus() => _outcome ?? throw new InvalidOperationException("the call has not ended");

        public async Task<TOut> ReadSingleAsync()
        {
            await MoveNext(CancellationToken.None);
            return Current;
        }

        public async Task<bool> MoveNext(CancellationToken cancellationToken)
        {
            using var onCancel = cancellationToken.Register(Dispose);
            if (await _responses.Reader.WaitToReadAsync(CancellationToken.None)
                && !_aborted.IsCancellationRequested && _responses.Reader.TryRead(out var response))
            {
                Current = _method.ResponseMarshaller.Decode(response);
                return true;
            }

            return GetStatus().StatusCode == StatusCode.OK ? false : throw GetStatus().ToException(_cause);
        }

        public Task WriteAsync(TIn message) => _requests.Writer.TryWrite(_method.RequestMarshaller.Encode(message))
            ? Task.CompletedTask
            : Task.FromException(new RpcException(GetStatus()));

        public Task WriteAsync(TIn message, CancellationToken cancellationToken) => WriteAsync(message);

        public Task CompleteAsync() => Task.FromResult(_requests.Writer.TryComplete());

        public void Dispose() => Abort(StatusCode.Cancelled);

        protected override Task WriteResponseHeadersAsyncCore(Metadata responseHeaders) => Task.CompletedTask;

        protected override ContextPropagationToken CreatePropagationTokenCore(ContextPropagationOptions? options) =>
            throw new NotSupportedException();

        private async Task ServeAsync()
        {
            // The caller may hold a lock, and another process could not see its state either.
            await Task.Yield();
            try
            {
                if (_outcome is null)
                    await _channel.Route(_method)(_requests.Reader, SendAsync, this);
                End(Status.DefaultSuccess);
            }
            catch (Exception error)
            {
                if (_outcome is null)
                    _cause = error.GetCause();

                // The exception stays on the server. A client would take it for a broken connection, and send the call again.
                var status = _outcome ?? _channel.GetStatus(error);
                End(new(status.StatusCode, status.Detail));
            }
        }

        private async Task SendAsync(byte[] response)
        {
            await Task.Delay(_channel.GetLatency(), _channel.Time, _aborted.Token);
            _responses.Writer.TryWrite(response);
        }

        private void Abort(StatusCode code)
        {
            if (_outcome is not null)
                return;
            _ = _aborted.CancelAsync();
            _requests.Writer.TryComplete(new OperationCanceledException(_aborted.Token));
            End(new Status(code, $"the call ended with {code}"));
        }

        private void End(Status outcome)
        {
            _outcome ??= outcome;
            _onCancel.Unregister();
            _onClose.Unregister();
            _deadline?.Dispose();
            _requests.Writer.TryComplete();
            _responses.Writer.TryComplete();
        }
    }
}
