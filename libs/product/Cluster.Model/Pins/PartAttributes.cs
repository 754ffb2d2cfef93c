using System.Globalization;
using Ipld;

namespace Cluster.Model;

/// <summary>Writes and reads the mode and the time of an upload as Kubo does, in a field name such as <c>file?mode=0644</c>.</summary>
public static class PartAttributes
{
    /// <summary>
    /// The value of <c>format</c> with which an add stores them. An older peer rejects it, whereas it would ignore a new parameter and
    /// return another CID.
    /// </summary>
    public const string Format = "unixfs-1.5";

    private const uint Permissions = 0xfff;
    private const int MaxModeDigits = 7;
    private const uint NanosecondsPerSecond = 1_000_000_000;

    public static string ToFieldName(EntryAttributes attributes)
    {
        if (attributes.IsEmpty)
            return "file";
        var query = new GoQuery();
        if (attributes.Mode is { } mode)
            query.Add("mode", "0" + Convert.ToString(mode, 8));
        if (attributes.Mtime is { } time)
            query.Add("mtime", time.Seconds.ToString(CultureInfo.InvariantCulture));
        if (attributes.Mtime?.Nanoseconds is { } nanoseconds)
            query.Add("mtime-nsecs", nanoseconds.ToString(CultureInfo.InvariantCulture));
        return $"file?{query}";
    }

    /// <summary>Returns false if a value is malformed.</summary>
    public static bool TryParse(string fieldName, out EntryAttributes attributes)
    {
        ArgumentNullException.ThrowIfNull(fieldName);
        attributes = default;
        var query = GoQuery.Parse(fieldName.Split('?', 2).ElementAtOrDefault(1) ?? "");
        if (query.Get("mode") is { Length: > 0 } mode)
        {
            if (mode.Length > MaxModeDigits || mode.AsSpan().ContainsAnyExceptInRange('0', '7'))
                return false;
            attributes = attributes with { Mode = Convert.ToUInt32(mode, 8) & Permissions };
        }

        if (query.Get("mtime") is not { Length: > 0 } text)
            return query.Error is null;
        var fraction = query.Get("mtime-nsecs") is { Length: > 0 } given ? given : "0";
        if (!long.TryParse(text, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out var seconds)
            || !uint.TryParse(fraction, NumberStyles.None, CultureInfo.InvariantCulture, out var nanoseconds))
        {
            return false;
        }

        attributes = attributes with { Mtime = EntryAttributes.CreateTime(seconds, nanoseconds) };
        return query.Error is null && nanoseconds < NanosecondsPerSecond;
    }
}
