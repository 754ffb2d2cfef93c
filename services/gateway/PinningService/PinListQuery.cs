using System.Text.Json;
using Cluster.Contracts;
using Cluster.Contracts.V1;
using Cluster.Gateway.Http;
using Cluster.Model;
using Ipld;

namespace Cluster.Gateway.PinningService;

/// <summary>Reads the parameters of <c>GET /pins</c>; error texts are those of v1.1.6.</summary>
public static class PinListQuery
{
    private const int DefaultLimit = 10;
    private const int MaxLimit = 1000;
    private const int MaxCids = 1000;
    private const int MaxNameLength = 255;

    private static readonly string[] Names = ["cid", "name", "match", "status", "before", "after", "limit", "meta", "meta[KEY]"];

    /// <summary>Reads a query.</summary>
    /// <exception cref="FormatException">A parameter is malformed.</exception>
    public static ListPinningRequests Parse(GoQuery query)
    {
        ArgumentNullException.ThrowIfNull(query);
        if (query.Error is { } malformed) throw new FormatException($"could not read the query: {malformed}");
        var scalars = new GoQuery();
        foreach ((string name, string value) in query.Pairs.Where(pair => pair.Key is not ("cid" or "status") && GetMetaKey(pair.Key) is null))
            scalars.Add(name, value);
        if (ListParameters.FindError(scalars, Names) is { } wrong) throw new FormatException(wrong);
        var request = new ListPinningRequests
        {
            Name = query.Get("name"),
            Match = query.Get("match") switch
            {
                "iexact" => NameMatch.Iexact,
                "partial" => NameMatch.Partial,
                "ipartial" => NameMatch.Ipartial,
                "" or "exact" => NameMatch.Exact,
                _ => throw new FormatException("error decoding 'match' query param: expected exact, iexact, partial or ipartial"),
            },
            Before = ReadTime(query, "before"),
            After = ReadTime(query, "after"),
            Limit = ReadLimit(query.Get("limit")),
        };
        if (request.Name.EnumerateRunes().Count() > MaxNameLength) throw new FormatException("error in 'name' query param: longer than 255 chars");
        ReadCids(JoinValues(query, "cid"), request);
        ReadMeta(query.Get("meta"), request);
        ReadMetaEntries(query, request);
        ReadStates(JoinValues(query, "status"), request);

        // "When no filter is provided, only successful pins are returned." Times only choose the page, and pages must belong together.
        if (request is { States.Count: 0, Cids.Count: 0, Meta.Count: 0, Name.Length: 0 }) request.States.Add(PinningState.Pinned);
        return request;
    }

    /// <summary>Returns the items of a list with commas between them, also if the client repeats the parameter for each.</summary>
    private static string JoinValues(GoQuery query, string name) =>
        string.Join(',', query.Pairs.Where(pair => pair.Key == name && pair.Value.Length > 0).Select(pair => pair.Value));

    private static string? GetMetaKey(string name) => name.StartsWith("meta[", StringComparison.Ordinal) && name[^1] == ']' ? name[5..^1] : null;

    /// <summary>Reads <c>meta[key]=value</c>, which the official JavaScript client sends instead of the specification's JSON.</summary>
    private static void ReadMetaEntries(GoQuery query, ListPinningRequests request)
    {
        foreach ((string name, string value) in query.Pairs)
        {
            if (GetMetaKey(name) is { } key && !request.Meta.TryAdd(key, value) && request.Meta[key] != value)
                throw new FormatException($"error in 'meta' query param: {GoQuote.Quote(key)} has two values");
        }
    }

    private static uint ReadLimit(string text)
    {
        if (text.Length == 0) return DefaultLimit;
        if (!GoParse.TryUnsigned(text, out ulong limit, out string reason))
            throw new FormatException($"error parsing 'limit' query param: {text}: strconv.ParseUint: parsing {GoQuote.Quote(text)}: {reason}");
        return (uint)Math.Min(limit, MaxLimit);
    }

    private static Time? ReadTime(GoQuery query, string name)
    {
        string text = query.Get(name);
        if (text.Length == 0) return null;
        return GoTime.TryParse(text, out GoTime time, out string error) ? time.ToMessage() : throw new FormatException($"error decoding '{name}' query param: {text}: {error}");
    }

    private static void ReadCids(string text, ListPinningRequests request)
    {
        if (text.Length == 0) return;
        foreach (string part in text.Split(','))
        {
            if (!Cid.TryParse(part, out Cid cid, out string error)) throw new FormatException($"error decoding cid {part}: {error}");
            request.Cids.Add(cid.ToByteString());
        }

        if (request.Cids.Count > MaxCids) throw new FormatException($"error in 'cid' query param: more than {MaxCids} CIDs");
    }

    private static void ReadStates(string text, ListPinningRequests request)
    {
        if (text.Length == 0) return;
        string? unknown = null;
        foreach (string part in text.Replace(" ", "", StringComparison.Ordinal).Split(',', StringSplitOptions.RemoveEmptyEntries))
        {
            PinningState state = part switch
            {
                "queued" => PinningState.Queued,
                "pinning" => PinningState.Pinning,
                "pinned" => PinningState.Pinned,
                "failed" => PinningState.Failed,
                _ => PinningState.Unspecified,
            };
            if (state == PinningState.Unspecified) unknown = part;
            else if (!request.States.Contains(state)) request.States.Add(state);
        }

        if (request.States.Count == 0) throw new FormatException("error decoding 'status' query param: no valid filter");
        if (unknown is not null)
            throw new FormatException($"error decoding 'status' query param: {GoQuote.Quote(unknown)} is not queued, pinning, pinned or failed");
    }

    private static void ReadMeta(string text, ListPinningRequests request)
    {
        if (text.Length == 0) return;
        if (text.StartsWith("map[", StringComparison.Ordinal) && text[^1] == ']')
        {
            ReadPrintedMap(text[4..^1], request);
            return;
        }

        try
        {
            using JsonDocument document = GoJsonSyntax.Parse(System.Text.Encoding.UTF8.GetBytes(text));
            JsonElement root = document.RootElement;
            if (root.ValueKind == JsonValueKind.Null) return;
            if (root.ValueKind != JsonValueKind.Object) throw new FormatException($"json: cannot unmarshal {KindOf(root)} into Go value of type map[string]string");
            foreach (JsonProperty member in root.EnumerateObject())
            {
                if (member.Value.ValueKind is not (JsonValueKind.String or JsonValueKind.Null))
                    throw new FormatException($"json: cannot unmarshal {KindOf(member.Value)} into Go value of type string");
                request.Meta[member.Name] = member.Value.GetString() ?? "";
            }
        }
        catch (Exception error) when (error is FormatException or InvalidOperationException)
        {
            throw new FormatException($"error unmarshalling 'meta' query param: {text}: {error.Message}", error);
        }
    }

    /// <summary>
    /// Reads <c>map[key:value key:value]</c>, which is how boxo's Go client prints the filter. It escapes nothing, so the text is accepted
    /// only if each colon ends a key and each space ends a value. Go sorts the keys, so any other order means that a value has both.
    /// </summary>
    private static void ReadPrintedMap(string entries, ListPinningRequests request)
    {
        string? previous = null;
        foreach (string entry in entries.Length == 0 ? [] : entries.AsSpan().Count(':') == 1 ? [entries] : entries.Split(' '))
        {
            if (entry.Split(':') is not [{ Length: > 0 } key, var value] || string.CompareOrdinal(previous, key) >= 0)
            {
                throw new FormatException("error in 'meta' query param: map[...] is ambiguous if a key or a value has a colon, or if one "
                    + "of several has a space; send a JSON object instead");
            }

            request.Meta[previous = key] = value;
        }
    }

    private static string KindOf(JsonElement value) => value.ValueKind switch
    {
        JsonValueKind.Object => "object",
        JsonValueKind.Array => "array",
        JsonValueKind.Number => "number",
        JsonValueKind.String => "string",
        _ => "bool",
    };
}
