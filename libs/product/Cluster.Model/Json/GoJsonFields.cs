using System.Globalization;
using System.Text.Json;

namespace Cluster.Model;

/// <summary>
/// Reads JSON values by the rules of Go: <c>null</c> leaves a field unchanged, a value of the wrong kind is reported at the end (only the
/// first one), and malformed text fails immediately. The error texts are those of Go.
/// </summary>
internal sealed class GoJsonFields(string goType)
{
    private readonly string _goType = goType;

    /// <summary>Error of the first value of the wrong kind.</summary>
    public string? Error { get; private set; }

    public void ThrowIfWrong()
    {
        if (Error is not null)
            throw new FormatException(Error);
    }

    /// <summary>Returns Go's name for the kind of a value.</summary>
    public static string KindOf(JsonElement value) => value.ValueKind switch
    {
        JsonValueKind.Object => "object",
        JsonValueKind.Array => "array",
        JsonValueKind.String => "string",
        JsonValueKind.Number => "number",
        JsonValueKind.True or JsonValueKind.False => "bool",
        _ => "null",
    };

    public void SetTypeError(string kind, string field, string goFieldType) =>
        Error ??= $"json: cannot unmarshal {kind} into Go struct field {_goType}.{field} of type {goFieldType}";

    public string Text(JsonElement value, string field, string current = "")
    {
        switch (value.ValueKind)
        {
            case JsonValueKind.Null:
                return current;
            case JsonValueKind.String:
                return GoJsonText.Of(value);
            default:
                SetTypeError(KindOf(value), field, "string");
                return current;
        }
    }

    public bool Boolean(JsonElement value, string field, bool current = false)
    {
        switch (value.ValueKind)
        {
            case JsonValueKind.Null: return current;
            case JsonValueKind.True: return true;
            case JsonValueKind.False: return false;
            default:
                SetTypeError(KindOf(value), field, "bool");
                return current;
        }
    }

    public long Integer(JsonElement value, string field, string goFieldType = "int", long current = 0)
    {
        if (value.ValueKind == JsonValueKind.Null)
            return current;
        if (value.ValueKind != JsonValueKind.Number)
        {
            SetTypeError(KindOf(value), field, goFieldType);
            return current;
        }

        if (value.TryGetInt64(out var number) && !NotInteger(value))
            return number;
        SetTypeError("number " + value.GetRawText(), field, goFieldType);
        return current;
    }

    public ulong Unsigned(JsonElement value, string field, ulong current = 0)
    {
        if (value.ValueKind == JsonValueKind.Null)
            return current;
        if (value.ValueKind != JsonValueKind.Number)
        {
            SetTypeError(KindOf(value), field, "uint64");
            return current;
        }

        if (ulong.TryParse(value.GetRawText(), NumberStyles.None, CultureInfo.InvariantCulture, out var number))
            return number;
        SetTypeError("number " + value.GetRawText(), field, "uint64");
        return current;
    }

    public double Float(JsonElement value, string field)
    {
        if (value.ValueKind == JsonValueKind.Number)
            return value.GetDouble();
        if (value.ValueKind != JsonValueKind.Null)
            SetTypeError(KindOf(value), field, "float64");
        return 0;
    }

    public static GoTime Time(JsonElement value, GoTime current = default)
    {
        if (value.ValueKind == JsonValueKind.Null)
            return current;
        if (value.ValueKind != JsonValueKind.String)
            throw new FormatException("Time.UnmarshalJSON: input is not a JSON string");
        return GoTime.TryParseStrict(GoJsonText.Of(value), out var time, out var error) ? time : throw new FormatException(error);
    }

    /// <summary>Returns the items of an array. Null for <c>null</c> and for other values, which are reported as errors.</summary>
    public List<T>? List<T>(JsonElement value, string field, string goFieldType, Func<JsonElement, T> read)
    {
        switch (value.ValueKind)
        {
            case JsonValueKind.Null:
                return null;
            case JsonValueKind.Array:
                var list = new List<T>(value.GetArrayLength());
                foreach (var item in value.EnumerateArray())
                    list.Add(read(item));
                return list;
            default:
                SetTypeError(KindOf(value), field, goFieldType);
                return null;
        }
    }

    /// <summary>Returns the members of an object. Null for <c>null</c> and for other values, which are reported as errors.</summary>
    public List<KeyValuePair<string, T>>? Map<T>(JsonElement value, string field, string goFieldType, Func<JsonElement, T> read)
    {
        switch (value.ValueKind)
        {
            case JsonValueKind.Null:
                return null;
            case JsonValueKind.Object:
                var entries = new List<KeyValuePair<string, T>>();
                foreach (var member in value.EnumerateObject())
                    entries.Add(new(GoJsonText.NameOf(member), read(member.Value)));
                return entries;
            default:
                SetTypeError(KindOf(value), field, goFieldType);
                return null;
        }
    }

    private static bool NotInteger(JsonElement value) => value.GetRawText().AsSpan().IndexOfAny('.', 'e', 'E') >= 0;
}
