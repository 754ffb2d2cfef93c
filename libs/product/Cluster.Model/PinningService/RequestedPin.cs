using System.Text;
using System.Text.Json;
using Ipld;
using Libp2p;

namespace Cluster.Model.PinningService;

/// <summary>The <c>Pin</c> object of the Pinning Service API, as a client sends it.</summary>
public sealed record RequestedPin
{
    private const int MaxNameLength = 255;

    /// <summary>The content.</summary>
    public Cid Cid { get; private init; }

    /// <summary>The name; empty when there is none.</summary>
    public string Name { get; private init; } = string.Empty;

    /// <summary>Addresses that provide the content.</summary>
    public IReadOnlyList<Multiaddr> Origins { get; private init; } = [];

    /// <summary>The user's metadata.</summary>
    public Metadata Meta { get; private init; } = Metadata.Empty;

    /// <summary>Reads the body of a request. What follows the JSON document is ignored, as v1.1.6 does.</summary>
    /// <exception cref="FormatException">The text says what is wrong, in the words of v1.1.6 where it refuses the same.</exception>
    public static RequestedPin Parse(ReadOnlySpan<byte> body)
    {
        using var document = ReadDocument(body);
        var root = document.RootElement;
        if (root.ValueKind is not (JsonValueKind.Object or JsonValueKind.Null))
            throw new FormatException($"json: cannot unmarshal {GoJsonFields.KindOf(root)} into Go value of type pinsvc.Pin");
        var pin = new RequestedPin();
        var fields = new GoJsonFields("Pin");
        if (root.ValueKind == JsonValueKind.Object)
        {
            foreach (var member in root.EnumerateObject())
                pin = pin.With(fields, GoJsonText.NameOf(member).ToLowerInvariant(), member.Value);
        }

        fields.ThrowIfWrong();
        return pin.Cid.IsDefined ? pin : throw new FormatException("the pin object has no \"cid\"");
    }

    private static JsonDocument ReadDocument(ReadOnlySpan<byte> body)
    {
        // Bytes that are no UTF-8 become U+FFFD, as in Go.
        var text = System.Text.Unicode.Utf8.IsValid(body) ? body : Encoding.UTF8.GetBytes(Encoding.UTF8.GetString(body));
        if (text.TrimStart(" \t\r\n"u8).IsEmpty)
            throw new FormatException("EOF");
        try
        {
            var reader = new Utf8JsonReader(text);
            return JsonDocument.ParseValue(ref reader);
        }
        catch (JsonException)
        {
            var complaint = GoJsonSyntax.GetError(text);
            throw new FormatException(complaint is null or "unexpected end of JSON input" ? "unexpected EOF" : complaint);
        }
    }

    private RequestedPin With(GoJsonFields fields, string name, JsonElement value)
    {
        switch (name)
        {
            case "cid" when value.ValueKind != JsonValueKind.Null:
                var text = fields.Text(value, name);
                if (value.ValueKind != JsonValueKind.String)
                    return this;
                return Cid.TryParse(text, out var cid, out var error) ? this with { Cid = cid } : throw new FormatException(error);
            case "name":
                var given = fields.Text(value, name, Name);
                return given.EnumerateRunes().Count() <= MaxNameLength ? this with { Name = given } : throw new FormatException("pin name is over 255 chars");
            case "origins":
                return this with { Origins = fields.List(value, name, "[]api.Multiaddr", item => ReadAddress(fields.Text(item, name))) ?? [] };
            case "meta":
                var entries = fields.Map(value, name, "map[string]string", item =>
                {
                    if (item.ValueKind is not (JsonValueKind.String or JsonValueKind.Null))
                        fields.SetTypeError(GoJsonFields.KindOf(item), name, "string");
                    return item.ValueKind == JsonValueKind.String ? GoJsonText.Of(item) : string.Empty;
                });
                return this with { Meta = entries is null ? Metadata.Empty : Metadata.From(entries) };
            default:
                return this;
        }
    }

    private static Multiaddr ReadAddress(string text) =>
        GoAddressParser.TryParseMultiaddr(text, out var address, out var error) ? address : throw new FormatException(error);
}
