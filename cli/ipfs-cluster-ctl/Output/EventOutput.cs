using System.Globalization;
using Cluster.CommandLine;
using Cluster.Contracts.Api.V1;
using Google.Protobuf.Collections;

namespace Cluster.Ctl.Output;

/// <summary>Events and webhooks as lines of text.</summary>
internal static class EventOutput
{
    public static string Format(Event message) => Join(
        message.EventTime.ToDateTime().ToString("u", CultureInfo.InvariantCulture),
        message.Type,
        message.Job,
        message.SiteVersion > 0 ? $"{message.Site} version {message.SiteVersion}" : message.Site,
        message.Giver.Length > 0 ? $"from {message.Giver} to" : "",
        message.KeyId.Length > 0 ? $"{message.KeyId} of {message.User}" : message.User,
        message.Cid,
        message.Name,
        message.Change switch { "" or "new" => "", "options" or "allocations" => $"changed {message.Change}", var cause => cause },
        FormatPeers("from", message.SourcePeers),
        FormatPeers("to", message.TargetPeers),
        message.NeededCopies > 0 ? CopyOutput.FormatCount(message.GoodCopies, message.NeededCopies) : "",
        message.PeerName.Length > 0 ? message.PeerName : message.Peer,
        message is { PinCount: > 0, Job.Length: 0 } ? HumanReadable.Count(message.PinCount, "pin") : "",
        message.EndTime is { } end ? $"until {end.ToDateTime().ToString("u", CultureInfo.InvariantCulture)}" : "",
        message.LastSeenTime is { } seen ? $"last seen {seen.ToDateTime().ToString("u", CultureInfo.InvariantCulture)}" : "",
        FormatSettings(message),
        message.Owner.Length > 0 && message.Owner != message.Author ? $"of {message.Owner}" : "",
        message.Author.Length > 0 ? $"by {message.Author}" : "",
        message.AuthorKeyId.Length > 0 ? $"with the key {message.AuthorKeyId}" : "",
        message.Reason);

    public static string Format(Webhook webhook) => Join(
        webhook.Name,
        webhook.Url,
        webhook.Types_.Count > 0 ? string.Join(',', webhook.Types_) : "all events",
        $"{webhook.DeliveredCount} delivered, {webhook.QueuedCount} queued, {webhook.AbandonedCount} given up",
        webhook.LastError);

    private static string FormatPeers(string preposition, RepeatedField<PeerName> peers) =>
        peers.Count == 0 ? "" : $"{preposition} {string.Join(", ", peers.Select(peer => peer.Name.Length > 0 ? peer.Name : peer.Id))}";

    private static string FormatSettings(Event message) => string.Join(
        ", ",
        message.Settings.Keys.Union(message.PreviousSettings.Keys).Order(StringComparer.Ordinal).Select(name =>
            (message.Settings.GetValueOrDefault(name), message.PreviousSettings.GetValueOrDefault(name)) switch
            {
                (var value, null) => $"{name}: {value}",
                (null, var previous) => $"{name} was {previous}",
                var (value, previous) => $"{name}: {value} (was {previous})",
            }));

    private static string Join(params string[] fields) => TerminalText.Escape(string.Join(" | ", fields.Where(field => field.Length > 0)));
}
