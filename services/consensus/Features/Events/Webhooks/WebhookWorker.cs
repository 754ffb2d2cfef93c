using Cluster.Contracts;
using Cluster.Contracts.Api.V1;
using Cluster.Hosting.Workers;
using Cluster.Pinset.Journal;
using Google.Protobuf.WellKnownTypes;
using Retries;

namespace Cluster.Consensus.Events;

/// <summary>
/// Delivers the events of one webhook. Each has its own backoff, so one that is rejected holds up no other. As Standard Webhooks asks,
/// the status 429 or <c>Retry-After</c> pauses all of them, and the status 410 ends the deliveries.
/// </summary>
internal sealed class WebhookWorker(Webhook webhook, WebhookDependencies dependencies) : IWorker, IDisposable
{
    /// <summary>About three days with the backoff.</summary>
    internal const int MaxAttempts = 82;

    /// <summary>Further events wait in the journal.</summary>
    private const int MaxQueued = 10_000;

    private const int MaxRunning = 8;

    private static readonly Backoff RetryDelays = new(TimeSpan.FromSeconds(5), TimeSpan.FromHours(1));
    private static readonly TimeSpan MaxPause = TimeSpan.FromDays(1);

    private readonly WebhookStore _store = new(dependencies.State.Database, webhook.Name);
    private readonly EventFilter _filter = new(EventTypes.Select(webhook.Types_)) { PeerNames = dependencies.Metrics };
    private readonly ILogger _logger = dependencies.Loggers.CreateLogger("cluster");
    private readonly Queue<string> _new = new();
    private readonly PriorityQueue<(string Id, int Failures), DateTimeOffset> _retries = new();
    private readonly List<(Task<WebhookFailure?> Error, Event Event, int Failures)> _running = [];
    private Webhook _webhook = webhook;
    private JournalPosition _position;
    private IDisposable? _interest;
    private bool _isLoaded;

    public string Name { get; } = $"webhook-{webhook.Name}";

    public TimeSpan RetryDelay => RetryDelays.First;

    private bool CanRead => !_webhook.Disabled && _new.Count == 0 && _webhook.QueuedCount < MaxQueued;

    private DateTimeOffset ResumeTime => _webhook.ResumeTime?.ToDateTimeOffset() ?? DateTimeOffset.MinValue;

    /// <summary>Half of the requests are kept for new events, in case the receiver hangs on the repeated ones.</summary>
    private bool CanRetry => _running.Count < MaxRunning && _running.Count(attempt => attempt.Failures > 0) < MaxRunning / 2;

    /// <summary>Has copies counted until the disposal, if the webhook's events need that.</summary>
    public void RegisterInterest() => _interest = _filter.NeedsCopies && !_webhook.Disabled ? dependencies.Demand.Register() : null;

    public void Dispose() => Interlocked.Exchange(ref _interest, null)?.Dispose();

    /// <summary>Records the responses that have come, and starts the attempts that are due. Those go on between the steps.</summary>
    public async Task<Pace> StepAsync(CancellationToken cancellationToken)
    {
        if (!_isLoaded)
        {
            // The attempts of a failed step are still in the stored queue, whatever their result.
            await Task.WhenAll(_running.Select(Task (attempt) => attempt.Error)).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            Load();
        }

        // A step that throws can leave the memory and the store different.
        _isLoaded = false;
        Collect();
        Read();
        Send(cancellationToken);
        _isLoaded = true;
        if (GetNextAttempt() is not { } due)
            return Pace.Idle;
        return Pace.IdleFor(TimeSpan.FromMilliseconds(Math.Max((due - dependencies.Time.GetUtcNow()).TotalMilliseconds, 1)));
    }

    /// <summary>Waits for a response or a new event.</summary>
    public async Task WaitAsync(CancellationToken cancellationToken)
    {
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        var news = CanRead ? dependencies.State.Journal.WaitAsync(_position, ended.Token) : Task.Delay(Timeout.Infinite, ended.Token);
        await Task.WhenAny([news, .. _running.Select(attempt => attempt.Error)]);
        await ended.CancelAsync();
    }

    private void Load()
    {
        _new.Clear();
        _retries.Clear();
        _running.Clear();
        _webhook = _store.Read();
        _position = dependencies.Feed.Locate(_store.ReadCursor());
        foreach (var queued in _store.ListQueued())
        {
            if (queued.Failures == 0)
                _new.Enqueue(queued.Id);
            else
                _retries.Enqueue(queued, dependencies.Time.GetUtcNow());
        }
    }

    private void Read()
    {
        if (!CanRead || dependencies.Feed.Read(_position, _filter) is var page && page.Position == _position)
            return;
        _webhook.QueuedCount += page.Items.Count;
        _store.Enqueue(_webhook, page);
        _position = page.Position;
        page.Items.ForEach(item => _new.Enqueue(item.Event.Id));
    }

    private void Send(CancellationToken cancellationToken)
    {
        if (ResumeTime > dependencies.Time.GetUtcNow())
            return;
        while (CanRetry && _retries.TryPeek(out var retry, out var due) && due <= dependencies.Time.GetUtcNow())
            Begin(_retries.Dequeue().Id, retry.Failures);
        while (_running.Count < MaxRunning && _new.TryDequeue(out var id))
            Begin(id, 0);

        void Begin(string id, int failures)
        {
            var message = _store.ReadQueued(id);
            _running.Add((dependencies.Sender.SendAsync(_webhook, message, cancellationToken), message, failures));
        }
    }

    private void Collect()
    {
        foreach (var attempt in _running.FindAll(attempt => attempt.Error.IsCompleted))
        {
            _running.Remove(attempt);
            var error = attempt.Error.GetAwaiter().GetResult();
            var failures = attempt.Failures + 1;
            if (error is { IsGone: true } || _webhook.Disabled)
            {
                Disable();
                continue;
            }

            var backoff = RetryDelays.After(attempt.Failures);
            if (error is { IsBusy: true })
                Pause(error.RetryAfter ?? backoff);
            var isRepeated = error is not null && failures < MaxAttempts;
            if (error is null)
            {
                _webhook.DeliveredCount++;
            }
            else if (isRepeated)
            {
                var due = dependencies.Time.GetUtcNow() + (backoff * (1 + (dependencies.Random.NextDouble() / 10)));
                _retries.Enqueue((attempt.Event.Id, failures), due);
                if (_webhook.LastError.Length == 0)
                    EventsLog.DeliveryFailed(_logger, _webhook.Name, error.Reason);
            }
            else
            {
                _webhook.AbandonedCount++;
                EventsLog.DeliveryAbandoned(_logger, attempt.Event.Id, _webhook.Name, error.Reason);
            }

            _webhook.QueuedCount -= isRepeated ? 0 : 1;
            _webhook.LastError = error?.Reason ?? (_webhook.QueuedCount == 0 ? string.Empty : _webhook.LastError);
            _store.Update(_webhook, attempt.Event, isRepeated ? failures : null);
        }
    }

    private void Pause(TimeSpan pause)
    {
        var end = dependencies.Time.GetUtcNow() + (pause < MaxPause ? pause : MaxPause);
        if (end > ResumeTime)
            _webhook.ResumeTime = end.ToTimestamp();
    }

    private void Disable()
    {
        if (_webhook.Disabled)
            return;
        _new.Clear();
        _retries.Clear();
        _webhook.Disabled = true;
        _webhook.LastError = "the receiver responded with status 410, so it gets no further events. Remove the webhook and add it again";
        _webhook.AbandonedCount = _webhook.AbandonedCount + _webhook.QueuedCount;
        _webhook.QueuedCount = 0;
        _store.Disable(_webhook);
        Interlocked.Exchange(ref _interest, null)?.Dispose();
        EventsLog.WebhookDisabled(_logger, _webhook.Name, _webhook.LastError);
    }

    /// <summary>Returns the time at which <see cref="Send"/> has work; null if only a response or a new event can bring that.</summary>
    private DateTimeOffset? GetNextAttempt()
    {
        if (_new.Count > 0 && _running.Count < MaxRunning)
            return ResumeTime;
        return CanRetry && _retries.TryPeek(out _, out var due) ? (due > ResumeTime ? due : ResumeTime) : null;
    }
}
