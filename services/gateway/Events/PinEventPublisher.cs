using Cluster.Contracts;
using Cluster.Contracts.V1;
using Dapr;
using Dapr.Client;
using Google.Protobuf;
using Grpc.Core;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Retries;

namespace Cluster.Gateway.Events;

/// <summary>
/// Publishes the events of the journal through a Dapr sidecar, as CloudEvents. An event may be repeated but is not lost: the position is stored together with
/// the events that the sidecar has not accepted yet. Where the journal has a gap, the pinset's own changes fill it.
/// </summary>
internal sealed class PinEventPublisher(
    JournalService.JournalServiceClient journal, State.StateClient state, DaprClient dapr, PinEventOptions options, TimeProvider clock, ILogger logger)
    : BackgroundService
{
    private static readonly Backoff Delays = new(TimeSpan.FromMilliseconds(200), TimeSpan.FromSeconds(30));

    private readonly DaprOutbox _outbox = new(dapr, options, clock, logger);

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        var delay = Delays.First;
        try
        {
            while (true)
            {
                try
                {
                    await PublishAsync(() => delay = Delays.First, stoppingToken);
                }
                catch (Exception error) when (error is RpcException or DaprException or IOException && !stoppingToken.IsCancellationRequested)
                {
                    PinEventLog.Interrupted(logger, delay.TotalSeconds, error.Message);
                }

                await Task.Delay(delay, clock, stoppingToken);
                delay = Delays.Next(delay);
            }
        }
        catch (Exception) when (stoppingToken.IsCancellationRequested)
        {
            // The service stops.
        }
    }

    private async Task PublishAsync(Action progressed, CancellationToken cancellationToken)
    {
        (var position, _outbox.Rejected) = await PinEventPosition.ReadAsync(options.PositionPath, cancellationToken);
        using var watch = journal.WatchJournal(
            new WatchJournalRequest { Cursor = position?.Cursor ?? string.Empty, Types_ = { options.Types } }, cancellationToken: cancellationToken);
        Task? retry = null;
        for (var next = watch.ResponseStream.MoveNext(cancellationToken); ; progressed())
        {
            retry ??= _outbox.Rejected.Count > 0 ? _outbox.DelayAsync(cancellationToken) : null;
            if (position is not null && retry is not null && await Task.WhenAny(retry, next) == retry)
            {
                await _outbox.RetryAsync(cancellationToken);
                retry = null;
            }
            else
            {
                if (!await next)
                    return;
                position = await PublishAsync(watch.ResponseStream.Current, position, cancellationToken);
                next = watch.ResponseStream.MoveNext(cancellationToken);
            }

            position.Write(options.PositionPath, _outbox.Rejected);
        }
    }

    private async Task<PinEventPosition> PublishAsync(WatchJournalResponse response, PinEventPosition? position, CancellationToken cancellationToken)
    {
        if (position is null)
        {
            // The first start begins with what happens from now on.
            var info = await state.InfoAsync(new Empty(), cancellationToken: cancellationToken);
            position = new PinEventPosition(info.Sequence, Convert.ToHexStringLower(info.Epoch.Span), response.Cursor);
        }
        else if (position.Cursor.Length == 0)
        {
            position = await CatchUpAsync(position, isAnnounced: false, cancellationToken);
        }

        var messages = new List<CloudEventMessage>();
        foreach (var item in response.Items)
        {
            if (item.Change is null)
            {
                messages.Add(CloudEventMessage.FromEvent(item.Event, options.Source));
            }
            else if (item.Change.Sequence > position.Sequence)
            {
                messages.Add(CloudEventMessage.FromChange(item.Change, position.Epoch, item.Event.EventTime.ToDateTimeOffset(), options.Source));
                position = position with { Sequence = item.Change.Sequence };
            }

            if (item.Event.Type != EventTypes.Reset)
                continue;
            await _outbox.SendAsync(messages, cancellationToken);
            messages.Clear();
            position = await CatchUpAsync(position, isAnnounced: true, cancellationToken);
        }

        await _outbox.SendAsync(messages, cancellationToken);
        return position with { Cursor = response.Cursor };
    }

    /// <summary>Publishes the changes of the pinset up to now, or the whole pinset if they are not known.</summary>
    private async Task<PinEventPosition> CatchUpAsync(PinEventPosition position, bool isAnnounced, CancellationToken cancellationToken)
    {
        var info = await state.InfoAsync(new Empty(), cancellationToken: cancellationToken);
        using var watch = state.Watch(
            new StateWatchRequest { After = position.Sequence, Epoch = ByteString.CopyFrom(Convert.FromHexString(position.Epoch)) },
            cancellationToken: cancellationToken);
        var isSnapshot = false;
        await foreach (var message in watch.ResponseStream.ReadAllAsync(cancellationToken))
        {
            var (epoch, now) = (Convert.ToHexStringLower(message.Epoch.Span), clock.GetUtcNow());
            if (message.Reset && !isAnnounced)
            {
                var reset = new Contracts.Api.V1.Event
                {
                    Id = $"{epoch}-{info.Sequence}",
                    Type = EventTypes.Reset,
                    EventTime = Google.Protobuf.WellKnownTypes.Timestamp.FromDateTimeOffset(now),
                    Reason = "the changes since the last event are no longer known",
                };
                await _outbox.SendAsync([CloudEventMessage.FromEvent(reset, options.Source)], cancellationToken);
            }

            var wanted = message.Changes.Where(change => options.Types.Contains(change.Put is null ? EventTypes.PinRemoved : EventTypes.PinAdded));
            await _outbox.SendAsync(wanted.Select(change => CloudEventMessage.FromChange(change, epoch, now, options.Source)), cancellationToken);
            isSnapshot = (isSnapshot || message.Reset) && !message.SnapshotDone;
            if (!isSnapshot && message.Sequence >= info.Sequence)
                return position with { Sequence = message.Sequence, Epoch = epoch };
        }

        throw new IOException("consensus has ended the watch of the pinset");
    }
}

/// <summary>Destination of the events.</summary>
/// <param name="PubSub">Name of the sidecar's pub/sub component.</param>
/// <param name="Topic">The topic.</param>
/// <param name="Source">The peer, as a URI reference.</param>
/// <param name="PositionPath">The file with the position.</param>
/// <param name="Types">The types of the events to publish.</param>
internal sealed record PinEventOptions(string PubSub, string Topic, string Source, string PositionPath, IReadOnlySet<string> Types);

internal static partial class PinEventLog
{
    [LoggerMessage(EventId = 7901, Level = LogLevel.Warning, Message = "could not publish pin events through Dapr, retrying in {Seconds} s: {Reason}")]
    public static partial void Interrupted(ILogger logger, double seconds, string reason);

    [LoggerMessage(EventId = 3540, Level = LogLevel.Warning, Message = "Dapr rejected an event of {Length} characters for {Cid}, and got it without the pin's options")]
    public static partial void Truncated(ILogger logger, string cid, int length);
}
