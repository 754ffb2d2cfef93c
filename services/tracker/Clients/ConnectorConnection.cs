using System.Globalization;
using Cluster.Contracts;
using Cluster.Contracts.V1;
using Cluster.Hosting.Clients;
using Grpc.Core;
using Ipld;

namespace Cluster.Tracker.Clients;

/// <summary>
/// Keeps a stream of calls to the connector open. When it breaks, running operations wait and the next stream resumes them.
/// Knows whether the IPFS daemon is available, too.
/// </summary>
public sealed class ConnectorConnection(
    PinTracker tracker, Connector.ConnectorClient client, TimeProvider time, ILogger logger)
{
    private volatile ConnectorSession? _session;
    private volatile DaemonHealth? _health;

    /// <summary>Looks at the store of an IPFS daemon that may be a new one. No pin starts before that, because it would add blocks.</summary>
    public Func<CancellationToken, Task> InspectStoreAsync { get; init; } = static _ => Task.CompletedTask;

    /// <summary>Is told with each report whether the IPFS daemon collects garbage.</summary>
    public Action<bool> NoteCollection { get; init; } = static _ => { };

    /// <summary>The last word on the daemon's health; null when nothing is known.</summary>
    public DaemonHealth? Health => _health;

    /// <summary>
    /// Returns the error of a request (command and query) to an IPFS daemon that is known to be away, with the time since when; null if it is not.
    /// </summary>
    public string? ErrorOf(string request) => _health is { Up: false } health
        ? WithTime(health.RequestError.Length > 0 ? health.RequestError.Replace("{request}", request, StringComparison.Ordinal) : health.Error, health)
        : null;

    /// <summary>Adds to an error since when the IPFS daemon has been away.</summary>
    public string WithTime(string error) => WithTime(error, _health);

    /// <summary>Text form of the daemon's peer id; empty as long as it was never seen.</summary>
    public string DaemonId { get; private set; } = string.Empty;

    /// <summary>Grows with each <see cref="IpfsAvailable"/>, before <see cref="Health"/> changes.</summary>
    public int IpfsRun { get => Volatile.Read(ref field); private set => Volatile.Write(ref field, value); }

    /// <summary>The daemon was down, unknown or another one, and answers now. Raised on the thread of <see cref="WatchHealthAsync"/>.</summary>
    public event Action? IpfsAvailable;

    /// <summary>Asks the daemon about one CID.</summary>
    /// <exception cref="RpcException">UNAVAILABLE: the connector is not there.</exception>
    public Task<PinCheckResult> CallAsync(Cid cid, int maxDepth, CancellationToken cancellation) =>
        (_session ?? throw new RpcException(new Status(StatusCode.Unavailable, "the connector is restarting")))
        .CheckAsync(cid, maxDepth, cancellation);

    /// <summary>The daemon's own pins, recursive and direct.</summary>
    public AsyncServerStreamingCall<ListPinsResponse> ListPins(CancellationToken cancellation) =>
        client.ListPins(new ListPinsRequest { Recursive = true, Direct = true }, cancellationToken: cancellation);

    /// <summary>Keeps the stream of operations.</summary>
    public Task RunAsync(CancellationToken cancellationToken) => StreamReconnector.RunAsync(async (connected, cancellation) =>
    {
        using var call = client.Calls(cancellationToken: cancellation);
        // Says nothing, but succeeds only when the connector is there; until then no operation counts as begun.
        await call.RequestStream.WriteAsync(new ConnectorCallBatch(), cancellation);
        await InspectStoreAsync(cancellation);
        var session = new ConnectorSession(tracker);
        connected();
        TrackerLog.ConnectorHere(logger);
        tracker.Connect(session);
        _session = session;
        try
        {
            await session.RunAsync(call, cancellation);
        }
        finally
        {
            _session = null;
            tracker.Disconnect();
        }
    }, e => TrackerLog.ConnectorGone(logger, e), time, cancellationToken);

    /// <summary>Follows the daemon's health.</summary>
    public Task WatchHealthAsync(CancellationToken cancellationToken) => StreamReconnector.RunAsync(async (connected, cancellation) =>
    {
        using var call = client.WatchHealth(new Empty(), cancellationToken: cancellation);
        try
        {
            while (await call.ResponseStream.MoveNext(cancellation))
            {
                connected();
                var before = _health;
                var now = call.ResponseStream.Current;
                var hasReturned = now.Up && (before is not { Up: true } || before.Id?.Id != now.Id?.Id);
                if (hasReturned)
                {
                    await InspectStoreAsync(cancellation);
                    IpfsRun++;
                }
                if (hasReturned || (now.Up && !Equals(before?.Since, now.Since)))
                    tracker.BeginLife(now.Id?.Id ?? string.Empty);
                _health = now;
                // The daemon keeps its name while it is away.
                DaemonId = now.Id is { Id.Length: > 0 } id ? id.Id : DaemonId;
                tracker.ReportGarbageCollection(now.CollectingGarbage);
                NoteCollection(now.CollectingGarbage);
                if (hasReturned)
                {
                    TrackerLog.DaemonUp(logger);
                    tracker.ReportDaemonReturned();
                    IpfsAvailable?.Invoke();
                }
                else if (!now.Up && before is not { Up: false })
                {
                    TrackerLog.DaemonDown(logger, now.Error);
                    tracker.ReportDaemonLost();
                }
            }
        }
        finally
        {
            _health = null;
        }
    }, static _ => { }, time, cancellationToken);

    private string WithTime(string error, DaemonHealth? health)
    {
        var since = health is { Up: false, Since: { } known } ? known.ToDateTimeOffset() : time.GetUtcNow();
        return string.Create(CultureInfo.InvariantCulture, $"{error} (the IPFS daemon is away since {since:yyyy-MM-ddTHH:mm:ssZ})");
    }
}
