using System.Globalization;
using Cluster.Contracts.Api.V1;
using Cluster.Model;
using Google.Protobuf.WellKnownTypes;

namespace Cluster.Contracts;

/// <summary>
/// The other forms of <see cref="ExistingPin"/>: sentences for people, and a header for the APIs whose bodies must stay those of v1.1.6.
/// </summary>
public static class ExistingPins
{
    /// <summary>The header or trailer. Its value has the form of a query, and it is repeated for several pins.</summary>
    public const string Header = "X-Existing-Pin";

    /// <summary>The most pins that one response reports in headers. Proxies limit the size of all headers, nginx to 4 KB.</summary>
    public const int MaxHeaders = 4;

    /// <summary>The most dropped keys of metadata that are listed.</summary>
    public const int MaxKeys = 16;

    private const int MaxHeaderText = 200;
    private const long MaxSeconds = 253_402_300_799;

    private static readonly Dictionary<PinTerm, string> TermNames = new()
    {
        [PinTerm.Expiry] = "expiry",
        [PinTerm.Copies] = "copies",
        [PinTerm.Rule] = "rule",
        [PinTerm.Name] = "name",
        [PinTerm.Metadata] = "metadata",
    };

    /// <summary>Returns the values of the header for some pins. Those that differ from the request come first.</summary>
    public static string[] ToHeaders(IEnumerable<ExistingPin> pins) =>
        [.. pins.OrderBy(static pin => pin.Kept.Count + pin.Dropped.Count == 0).Take(MaxHeaders).Select(ToHeader)];

    /// <summary>Reads values of the header, which a proxy may have joined with commas. It skips what it does not understand.</summary>
    public static IEnumerable<ExistingPin> FromHeaders(IEnumerable<string> values) => values
        .SelectMany(static value => value.Split(',', StringSplitOptions.TrimEntries))
        .Select(static value => FromQuery(GoQuery.Parse(value)))
        .Where(static pin => pin.Cid.Length > 0);

    /// <summary>Lists what a person should know about a write. It is empty if the write has changed nothing against expectation.</summary>
    public static IEnumerable<string> Describe(ExistingPin? pin)
    {
        if (pin is { Kept.Count: > 0 })
        {
            yield return $"{pin.Cid} was pinned already, and keeps {Join(pin.Kept.Select(term => Describe(pin, term, isKept: true)))}. "
                + "Equal content has one pin, whose options \"pin add CID\" replaces.";
        }

        if (pin is { Dropped.Count: > 0 })
        {
            var dropped = Join(pin.Dropped.Select(term => Describe(pin, term, isKept: false)));
            yield return $"{pin.Cid} was pinned already, and has lost {dropped}. Equal content has one pin.";
        }
    }

    private static string Describe(ExistingPin pin, PinTerm term, bool isKept) => term switch
    {
        PinTerm.Expiry when pin.ExpireTime is { Seconds: >= 0 and <= MaxSeconds } time =>
            $"its expiry at {GoTime.FromUnix(time.Seconds)}",
        PinTerm.Expiry => "its life without an expiry",
        PinTerm.Copies when pin.MinCopies < 0 => "its copies on all peers",
        PinTerm.Copies when pin.MinCopies == pin.MaxCopies => $"its replication factor {pin.MinCopies}",
        PinTerm.Copies => $"its replication factors {pin.MinCopies} to {pin.MaxCopies}",
        PinTerm.Rule => $"its rule {pin.Rule}",
        PinTerm.Name => pin.Name.Length > 0 ? $"its name \"{pin.Name}\"" : "its empty name",
        PinTerm.Metadata when !isKept && pin.DroppedKeys.Count > 0 => $"its metadata {string.Join(", ", pin.DroppedKeys)}",
        PinTerm.Metadata => "its metadata",
        _ => "an option that this program does not know",
    };

    private static string Join(IEnumerable<string> parts) =>
        parts.ToArray() is [_, .., var last] all ? $"{string.Join(", ", all[..^1])} and {last}" : string.Concat(parts);

    private static string ToHeader(ExistingPin pin)
    {
        var query = new GoQuery().Add("cid", pin.Cid);
        Add("name", pin.Name);
        Add("replication-min", pin.MinCopies.ToString(CultureInfo.InvariantCulture));
        Add("replication-max", pin.MaxCopies.ToString(CultureInfo.InvariantCulture));
        Add("expire-at", pin.ExpireTime?.Seconds.ToString(CultureInfo.InvariantCulture) ?? "");
        Add("rule", pin.Rule);
        Add("dropped-keys", string.Join(',', pin.DroppedKeys));
        foreach (var term in pin.Kept)
            Add("kept", TermNames.GetValueOrDefault(term, ""));
        foreach (var term in pin.Dropped)
            Add("dropped", TermNames.GetValueOrDefault(term, ""));
        foreach (var term in pin.Raised)
            Add("raised", TermNames.GetValueOrDefault(term, ""));
        return $"{query}";

        void Add(string name, string value)
        {
            if (value.Length > 0)
                query.Add(name, Shorten(value));
        }
    }

    private static string Shorten(string text)
    {
        var length = 0;
        return string.Concat(text.EnumerateRunes().TakeWhile(rune => (length += GoQuery.Escape($"{rune}").Length) <= MaxHeaderText));
    }

    private static ExistingPin FromQuery(GoQuery query)
    {
        var dropped = ReadTerms("dropped").ToList();
        return new()
        {
            Cid = query.Get("cid"),
            Name = query.Get("name"),
            MinCopies = int.TryParse(query.Get("replication-min"), CultureInfo.InvariantCulture, out var minimum) ? minimum : 0,
            MaxCopies = int.TryParse(query.Get("replication-max"), CultureInfo.InvariantCulture, out var maximum) ? maximum : 0,
            ExpireTime = long.TryParse(query.Get("expire-at"), CultureInfo.InvariantCulture, out var seconds)
                ? new Timestamp { Seconds = seconds }
                : null,
            Rule = query.Get("rule"),
            Kept = { ReadTerms("kept") },
            Dropped = { dropped },
            Raised = { ReadTerms("raised") },
            DroppedKeys = { query.Get("dropped-keys").Split(',', StringSplitOptions.RemoveEmptyEntries) },
            ReplacedName = dropped.Contains(PinTerm.Name) ? query.Get("name") : "",
        };

        IEnumerable<PinTerm> ReadTerms(string name) =>
            TermNames.Where(term => query.Pairs.Contains(KeyValuePair.Create(name, term.Value))).Select(static term => term.Key);
    }
}
