using Cluster.Hosting.Clients;
using Microsoft.Extensions.Logging;

namespace Cluster.Hosting.Workers;

/// <summary>
/// A worker that keeps a stream to another service open. Messages are handled as they arrive, without a step. The steps only follow the
/// state of the stream, so the worker is idle while the stream is open and fails while the service stays unavailable.
/// </summary>
/// <param name="name">The <see cref="IWorker.Name"/>.</param>
/// <param name="service">The service at the other end.</param>
/// <param name="stream">Runs one stream to its end, and calls its first argument whenever the service has responded.</param>
/// <param name="time">The clock for the delays between attempts.</param>
/// <param name="logger">Receives one warning for each outage.</param>
public sealed partial class StreamWorker(
    string name, ServiceName service, Func<Action, CancellationToken, Task> stream, TimeProvider time, ILogger logger) : IWorker
{
    private readonly Signal _changed = new();
    private Task? _streaming;
    private volatile string? _outage;

    /// <inheritdoc/>
    public string Name => name;

    /// <inheritdoc/>
    public bool NeedsReadiness => false;

    /// <summary>The pause is short, because a step waits for the end of an outage by itself.</summary>
    public TimeSpan RetryDelay => TimeSpan.FromSeconds(1);

    /// <inheritdoc/>
    public async Task<Pace> StepAsync(CancellationToken cancellationToken)
    {
        _changed.Reset();
        var streaming = _streaming ??= StreamReconnector.RunAsync(RunOnceAsync, BeginOutage, time, cancellationToken);
        if (_outage is not null)
            await Pace.IdleFor(IWorker.DefaultRetryDelay).WaitAsync(this, time, cancellationToken);

        // The reconnector ends with a bug in the handling of a message. The runner logs that, and the next step starts it again.
        if (streaming.IsCompleted)
        {
            _streaming = null;
            await streaming;
        }

        return _outage is { } reason ? throw new IOException($"the {service} service is unavailable: {reason}") : Pace.Idle;
    }

    /// <summary>Completes when the state of the stream changes. At a stop it waits until the stream has ended.</summary>
    public Task WaitAsync(CancellationToken cancellationToken) => Task.WhenAny(_changed.WhenSet, _streaming ?? Task.CompletedTask);

    [LoggerMessage(1031, LogLevel.Warning, "{Service} is unavailable, retrying: {Error}")]
    private static partial void ServiceAway(ILogger logger, ServiceName service, string error);

    private Task RunOnceAsync(Action responded, CancellationToken cancellationToken) => stream(
        () =>
        {
            responded();
            if (_outage is not null)
                SetOutage(null);
        },
        cancellationToken);

    private void BeginOutage(string reason)
    {
        ServiceAway(logger, service, reason);
        SetOutage(reason);
    }

    private void SetOutage(string? reason)
    {
        _outage = reason;
        _changed.Set();
    }
}
