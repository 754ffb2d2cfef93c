using Cluster.Contracts;
using Cluster.Contracts.Api.V1;
using Cluster.Gateway.Clients;
using Cluster.Hosting.PublicApi;
using Cluster.Hosting.Workers;
using Grpc.Core;

namespace Cluster.Gateway.PublicApi.Events;

/// <summary>Relays the stream of <c>WatchEvents</c> from consensus, which selects what the caller may see.</summary>
internal sealed class EventApi(ServiceClients peer) : EventService.EventServiceBase
{
    private const int MaxWatchesPerUser = 256;

    // Each watch takes one of the streams of the connection to consensus, which other calls need too.
    private const int MaxWatches = 8192;

    private static readonly TimeSpan ReconnectDelay = TimeSpan.FromMilliseconds(200);

    /// <summary>The events of a client that takes longer for a message wait in the journal, not in the buffers of the gateway.</summary>
    private static readonly TimeSpan WriteTimeout = TimeSpan.FromSeconds(1);

    private readonly Lock _lock = new();
    private readonly Dictionary<string, int> _watches = [];
    private int _allWatches;

    public ApiService Service => new(EventService.Descriptor, binder => EventService.BindService(binder, this));

    public override async Task WatchEvents(
        WatchEventsRequest request, IServerStreamWriter<WatchEventsResponse> responseStream, ServerCallContext context)
    {
        var user = CurrentCaller.Value?.User ?? string.Empty;
        try
        {
            if (Count(user, 1) > MaxWatchesPerUser)
                throw ApiStatus.Create(
                    StatusCode.ResourceExhausted, ErrorCause.TooManyWatches, $"a user has at most {MaxWatchesPerUser} watches");
            if (Volatile.Read(ref _allWatches) > MaxWatches)
                throw ApiStatus.Create(
                    StatusCode.ResourceExhausted, ErrorCause.TooManyWatches, $"a peer serves at most {MaxWatches} watches");
            for (; ; await Task.Delay(ReconnectDelay, peer.Time, context.CancellationToken))
                await RelayAsync(request, responseStream, context.CancellationToken);
        }
        finally
        {
            Count(user, -1);
        }
    }

    /// <summary>Relays one call and moves the request's cursor. Returns if another call can continue there.</summary>
    private async Task RelayAsync(
        WatchEventsRequest request, IServerStreamWriter<WatchEventsResponse> responses, CancellationToken cancellationToken)
    {
        using var deadline = new Deadline(Timeout.InfiniteTimeSpan, peer.Time, cancellationToken);
        var (call, hasMessage) = await peer.OpenListAsync(
            nameof(WatchEvents), options => peer.Events.WatchEvents(request, options), deadline.Token);
        using (call)
        {
            while (hasMessage)
            {
                var message = call.ResponseStream.Current;
                request.Cursor = message.Cursor;
                deadline.Restart(WriteTimeout);
                await responses.WriteAsync(message, cancellationToken);
                deadline.Suspend();
                try
                {
                    hasMessage = await call.ResponseStream.MoveNext(deadline.Token);
                }
                catch (Exception error)
                    when (deadline.Token.IsCancellationRequested || (error is RpcException status && IsInterruption(status)))
                {
                    return;
                }
            }
        }

        static bool IsInterruption(RpcException error) =>
            error.StatusCode is StatusCode.Unavailable or StatusCode.DeadlineExceeded || ServiceClients.IsConnectionError(error);
    }

    private int Count(string user, int change)
    {
        lock (_lock)
        {
            _allWatches += change;
            _watches.Remove(user, out var count);
            return count + change == 0 ? 0 : _watches[user] = count + change;
        }
    }
}
