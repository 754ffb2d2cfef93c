using System.Globalization;
using Cluster.Model;
using Ipld;

namespace Cluster.Pinset.SystemRecords;

/// <summary>Writes and reads the fields of a system record, which is a meta-pin with the fields as its metadata.</summary>
internal static class SystemRecordCodec
{
    /// <summary>The last Unix time that a <see cref="DateTimeOffset"/> can hold.</summary>
    public const long MaxMilliseconds = 253_402_300_799_999;

    public static Pin Create(Cid cid, string name, GoTime timestamp, params (string Key, IConvertible Value)[] fields) => new()
    {
        Cid = cid,
        Type = PinType.Meta,
        Allocations = [],
        MaxDepth = PinDepth.Recursive,
        Timestamp = timestamp,
        Options = new PinOptions
        {
            Replication = ReplicationFactors.AllPeers,
            Name = name,
            Metadata = Metadata.From(
                fields.Select(static field => KeyValuePair.Create(field.Key, field.Value.ToString(CultureInfo.InvariantCulture)))),
        },
    };

    /// <summary>Creates a record with the further field <c>since</c>, because the timestamp of a pin keeps only whole seconds.</summary>
    public static Pin CreateSince(Cid cid, string name, DateTimeOffset since, params (string Key, IConvertible Value)[] fields) =>
        Create(cid, name, GoTime.FromUnix(since.ToUnixTimeSeconds()), [.. fields, ("since", since.ToUnixTimeMilliseconds())]);

    /// <summary>Returns an empty text for a missing field.</summary>
    public static string ReadText(Pin pin, string key) => pin.Options.Metadata?.GetValueOrDefault(key) ?? string.Empty;

    /// <summary>Returns null unless the field is a number within the range.</summary>
    public static long? ReadNumber(Pin pin, string key, long min = 0, long max = long.MaxValue)
    {
        var style = min < 0 ? NumberStyles.AllowLeadingSign : NumberStyles.None;
        return long.TryParse(ReadText(pin, key), style, CultureInfo.InvariantCulture, out var number) && number >= min && number <= max
            ? number
            : null;
    }

    /// <summary>Returns null unless the field is a Unix time in milliseconds.</summary>
    public static DateTimeOffset? ReadTime(Pin pin, string key) =>
        ReadNumber(pin, key, max: MaxMilliseconds) is { } milliseconds ? DateTimeOffset.FromUnixTimeMilliseconds(milliseconds) : null;
}
