using System.Text;
using Cluster.Hosting.Workers;
using Dapr;
using Dapr.Client;
using Microsoft.Extensions.Logging;
using Retries;

namespace Cluster.Gateway.Events;

/// <summary>
/// Sends events to the sidecar and keeps those that it rejects. They hold up only the later events of their subject. Not thread-safe.
/// </summary>
internal sealed class DaprOutbox(DaprClient dapr, PinEventOptions options, TimeProvider timeProvider, ILogger logger)
{
    private const int MaxRejected = 4096;
    private const int MaxRejectedLength = 8 << 20;

    /// <summary>Below what common brokers take.</summary>
    private const int MinOversizedLength = 32 << 10;

    private static readonly TimeSpan PublishTimeout = TimeSpan.FromSeconds(10);
    private static readonly Backoff Delays = new(TimeSpan.FromMilliseconds(200), TimeSpan.FromSeconds(30));

    private TimeSpan _backoff = Delays.First;
    private volatile string _lastError = string.Empty;

    /// <summary>The events to repeat, those of one subject in their order.</summary>
    public List<CloudEventMessage> Rejected { get; set; } = [];

    /// <summary>Makes a first attempt for new events. Waits first while too many are rejected, as when the broker is away.</summary>
    public async Task SendAsync(IEnumerable<CloudEventMessage> messages, CancellationToken cancellationToken)
    {
        while (Rejected.Count >= MaxRejected || Rejected.Sum(message => (long)message.Json.Length) >= MaxRejectedLength)
        {
            await DelayAsync(cancellationToken);
            await RetryAsync(cancellationToken);
        }

        var blocked = Rejected.Select(message => message.Subject).ToHashSet();
        var byBlock = messages.ToLookup(message => blocked.Contains(message.Subject));
        Rejected.AddRange([.. byBlock[true], .. await PublishAsync(byBlock[false], mayTruncate: false, cancellationToken)]);
    }

    /// <summary>Waits for the time of the next retry.</summary>
    public Task DelayAsync(CancellationToken cancellationToken) => Task.Delay(_backoff, timeProvider, cancellationToken);

    public async Task RetryAsync(CancellationToken cancellationToken)
    {
        Rejected = await PublishAsync(Rejected, mayTruncate: true, cancellationToken);
        _backoff = Rejected.Count == 0 ? Delays.First : Delays.Next(_backoff);
        if (Rejected.Count > 0)
            PinEventLog.Interrupted(logger, _backoff.TotalSeconds, _lastError);
    }

    /// <summary>Returns the events that are left.</summary>
    private async Task<List<CloudEventMessage>> PublishAsync(
        IEnumerable<CloudEventMessage> messages, bool mayTruncate, CancellationToken cancellationToken)
    {
        var left = await Task.WhenAll(messages.GroupBy(message => message.Subject).Select(async subject =>
        {
            var queue = new Queue<CloudEventMessage>(subject);
            for (; queue.TryPeek(out var message); queue.Dequeue())
            {
                if (await TryPublishAsync(message, cancellationToken))
                    continue;

                // Dapr reports an absent broker and an oversized event alike, so only a smaller event tells them apart.
                if (!mayTruncate || message.Json.Length < MinOversizedLength)
                    break;
                if (!await TryPublishAsync(message.Truncate(), cancellationToken))
                    break;
                PinEventLog.Truncated(logger, message.Subject, message.Json.Length);
            }

            return queue;
        }));
        return [.. left.SelectMany(queue => queue)];
    }

    private async Task<bool> TryPublishAsync(CloudEventMessage message, CancellationToken cancellationToken)
    {
        using var deadline = new Deadline(PublishTimeout, timeProvider, cancellationToken);
        Dictionary<string, string> metadata = message.Subject.Length > 0 ? new() { ["partitionKey"] = message.Subject } : [];
        try
        {
            await dapr.PublishByteEventAsync(
                options.PubSub, options.Topic, Encoding.UTF8.GetBytes(message.Json), "application/cloudevents+json", metadata,
                deadline.Token);
            return true;
        }
        catch (Exception error) when (error is DaprException or OperationCanceledException && !cancellationToken.IsCancellationRequested)
        {
            _lastError = deadline.HasExpired
                ? $"no response within {PublishTimeout.Seconds} s"
                : error.GetBaseException().Message;
            return false;
        }
    }
}
