using Cluster.CommandLine;
using Cluster.Contracts.Api.V1;
using Cluster.Model;

namespace Cluster.Ctl.Output;

/// <summary>Users, their keys and their unfinished uploads as tables.</summary>
internal static class UserOutput
{
    public static string Format(IEnumerable<User> users) =>
        FormatTable([["USER", "ROLE", "PINS", "BYTES", "MAX COPIES", "RATE", "FETCH TIMEOUT"], .. users.Select(GetCells)]);

    public static string Format(IEnumerable<Key> keys, DateTimeOffset now) =>
        FormatTable([["ID", "USER", "CREATED", "EXPIRES", "LAST USED", "LABEL"], .. keys.Select(key => GetCells(key, now))]);

    public static string Format(IEnumerable<PendingUpload> uploads) =>
        FormatTable([["ID", "USER", "PIECES", "BYTES", "UPDATED"], .. uploads.Select(GetCells)]);

    public static string Format(IEnumerable<ExpiringPin> pins) => FormatTable([["EXPIRES", "CID", "NAME"], .. pins.Select(GetCells)]);

    /// <summary>Returns the role of a user, or the word for a removed one who still has pins.</summary>
    public static string FormatRole(User user) => user.Role == UserRole.Unspecified ? "removed" : user.Role.ToString().ToLowerInvariant();

    /// <summary>Returns the number of a user's pins, with its limit if there is one.</summary>
    public static string FormatPins(User user) => $"{user.UsedPins}" + (user.Limits.MaxPins > 0 ? $" of {user.Limits.MaxPins}" : "");

    /// <summary>Returns the size of a user's content, with its limit if there is one.</summary>
    public static string FormatUsedBytes(User user) =>
        FormatBytes(user.UsedBytes) + (user.Limits.MaxBytes > 0 ? $" of {FormatBytes(user.Limits.MaxBytes)}" : "");

    private static string[] GetCells(ExpiringPin pin) =>
        [HumanReadable.Time(pin.ExpireTime), TerminalText.Escape(pin.Cid), TerminalText.Escape(pin.Name)];

    private static string[] GetCells(PendingUpload upload) =>
    [
        TerminalText.Escape(upload.Id),
        upload.Owner.Length > 0 ? TerminalText.Escape(upload.Owner) : "-",
        $"{upload.PieceCount}",
        FormatBytes(upload.SizeBytes),
        HumanReadable.Time(upload.UpdateTime),
    ];

    private static string[] GetCells(User user) =>
    [
        TerminalText.Escape(user.Name),
        FormatRole(user) + (user.SuspendTime is null ? "" : " (suspended)"),
        FormatPins(user),
        FormatUsedBytes(user),
        user.Limits.MaxReplication > 0 ? $"{user.Limits.MaxReplication}" : "-",
        user.Limits.MaxRequestsPerSecond > 0 ? $"{user.Limits.MaxRequestsPerSecond}/s" : "-",
        user.Limits.FetchTimeout is { Seconds: > 0 } timeout ? GoDuration.FromTimeSpan(timeout.ToTimeSpan()).ToString() : "-",
    ];

    private static string[] GetCells(Key key, DateTimeOffset now) =>
    [
        TerminalText.Escape(key.Id),
        TerminalText.Escape(key.User),
        HumanReadable.Time(key.CreateTime),
        key.ExpireTime is not { } end ? "never" : end.ToDateTimeOffset() <= now ? "expired" : HumanReadable.Time(end),
        key.LastUseTime is { } used ? HumanReadable.Time(used) : "-",
        TerminalText.Escape(key.Label),
    ];

    private static string FormatBytes(long bytes) => HumanReadable.Bytes((ulong)bytes);

    private static string FormatTable(string[][] rows)
    {
        var widths = rows[0].Select((_, column) => rows.Max(row => row[column].Length)).ToArray();
        return string.Concat(rows.Select(row => string.Join("  ", row.Select((cell, i) => cell.PadRight(widths[i]))).TrimEnd() + "\n"));
    }
}
