using System.Globalization;
using Cluster.Contracts;
using Cluster.Model;
using Cluster.Pinset.Journal;
using Cluster.Pinset.SystemRecords;
using Event = Cluster.Contracts.Api.V1.Event;

namespace Cluster.Consensus.Events;

/// <summary>Turns the journal's changes of users, keys, sites and denials into events. Does no I/O.</summary>
internal static class AuditEvents
{
    /// <summary>Returns the event of an entry; null if its record has none, or this release cannot read it.</summary>
    public static Event? Create(in JournalEntry entry)
    {
        var change = AuditedChange.Parse(entry.Body.Span);
        if (Identify(change, siteOfVersion: entry.Reason) is not { } message)
            return null;
        message.Author = change.Author;
        var (before, after) = (ReadSettings(change.Before), ReadSettings(change.After));
        foreach (var name in before.Keys.Union(after.Keys).Where(name => before.GetValueOrDefault(name) != after.GetValueOrDefault(name)))
        {
            if (before.TryGetValue(name, out var previous))
                message.PreviousSettings[name] = previous;
            if (after.TryGetValue(name, out var value))
                message.Settings[name] = value;
        }

        return message;
    }

    private static Event? Identify(AuditedChange change, string siteOfVersion)
    {
        var record = (change.After ?? change.Before)!;
        if (AccessRecordCodec.ReadUser(record) is { } user)
            return new() { Type = Choose(AuditTypes.UserAdded, AuditTypes.UserChanged, AuditTypes.UserRemoved), User = user.Name };
        if (AccessRecordCodec.ReadKey(record) is { } key)
            return new() { Type = change.After is null ? AuditTypes.KeyRevoked : AuditTypes.KeyCreated, User = key.User, KeyId = key.Id };
        if (AccessRecordCodec.ReadSuspension(record) is { } suspension)
            return new() { Type = change.After is null ? AuditTypes.SuspensionEnded : AuditTypes.UserSuspended, User = suspension.User };
        if (change.After is not null && AccessRecordCodec.ReadHandover(record) is { } handover)
            return new() { Type = AuditTypes.HandedOver, User = handover.Receiver, Giver = handover.Giver };
        if (AccessRecordCodec.IsClosing(record))
            return new() { Type = change.After is null ? AuditTypes.ApisOpened : AuditTypes.ApisClosed };
        if (SiteRecordCodec.ReadSite(record) is { } site)
            return new() { Type = Choose(AuditTypes.SiteAdded, AuditTypes.SiteChanged, AuditTypes.SiteRemoved), Site = site.Name };
        if (SiteRecordCodec.ReadVersion(record) is { } version)
            return new() { Type = AuditTypes.VersionRemoved, Site = siteOfVersion, SiteVersion = version.Number, Cid = $"{version.Cid}" };
        return SiteRecordCodec.ReadDenial(record) is { } denial
            ? new() { Type = change.After is null ? AuditTypes.DenialRemoved : AuditTypes.DenialAdded, Cid = denial.Cid.ToString() }
            : null;

        string Choose(string added, string changed, string removed) =>
            change.Before is null ? added : change.After is null ? removed : changed;
    }

    /// <summary>Returns the settings of a record that have a value. The hash of a key is not among them.</summary>
    private static Dictionary<string, string> ReadSettings(Pin? record) =>
        (record is null ? [] : ListSettings(record)).Where(static setting => setting.Value.Length > 0).ToDictionary();

    private static (string Name, string Value)[] ListSettings(Pin record)
    {
        if (AccessRecordCodec.ReadUser(record) is { } user)
        {
            return
            [
                ("role", user.Role.ToString().ToLowerInvariant()),
                ("max_pins", Format(user.MaxPins)),
                ("max_bytes", Format(user.MaxBytes)),
                ("max_replication", Format(user.MaxReplication)),
                ("max_requests_per_second", Format(user.MaxRequestsPerSecond)),
                ("fetch_timeout_seconds", Format((long)user.FetchTimeout.TotalSeconds)),
            ];
        }

        if (SiteRecordCodec.ReadSite(record) is { } site)
        {
            return
            [
                ("hosts", string.Join(' ', site.Hosts)),
                ("owner", site.Owner),
                ("keep", Format(site.Keep)),
                ("replication_min", Format(site.Replication.Minimum)),
                ("replication_max", Format(site.Replication.Maximum)),
                ("ipns", site.HasIpns ? "true" : ""),
                ("follow", site.Follow),
                ("style", site.HasWebStyle ? "web" : "ipfs"),
                ("asset_fallback", site.HasAssetFallback ? "" : "false"),
            ];
        }

        if (AccessRecordCodec.ReadKey(record) is { } key)
        {
            var expiry = key.Expires?.ToString("u", CultureInfo.InvariantCulture) ?? "";
            return [("label", key.Label), ("expire_time", expiry), ("previous_key_id", key.PreviousId)];
        }

        return SiteRecordCodec.ReadDenial(record) is { } denial ? [("reason", denial.Reason)] : [];
    }

    private static string Format(long number) => number == 0 ? string.Empty : number.ToString(CultureInfo.InvariantCulture);
}
