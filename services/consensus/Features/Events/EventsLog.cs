namespace Cluster.Consensus.Events;

/// <summary>Log messages of events and webhooks, in the facility <c>cluster</c>. Event ids 3500 to 3549.</summary>
internal static partial class EventsLog
{
    [LoggerMessage(3501, LogLevel.Warning, "could not deliver events to the webhook {Name}, retrying: {Reason}")]
    internal static partial void DeliveryFailed(ILogger logger, string name, string reason);

    [LoggerMessage(3520, LogLevel.Warning, "disabled the webhook {Name}: {Reason}")]
    internal static partial void WebhookDisabled(ILogger logger, string name, string reason);

    [LoggerMessage(3502, LogLevel.Error, "gave up the event {Id} for the webhook {Name}: {Reason}")]
    internal static partial void DeliveryAbandoned(ILogger logger, string id, string name, string reason);

    [LoggerMessage(3504, LogLevel.Warning, "pins came faster than their copies were counted, so some get no event pin.replicated")]
    internal static partial void CopiesSkipped(ILogger logger);

    [LoggerMessage(3503, LogLevel.Error, "could not record an event of the type {Type}: {Reason}")]
    internal static partial void EventLost(ILogger logger, string type, string reason);

    [LoggerMessage(3505, LogLevel.Warning, "webhooks are sent directly: {Reason}")]
    internal static partial void ProxyNotUsed(ILogger logger, string reason);
}
