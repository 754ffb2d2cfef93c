using System.Buffers;
using System.Runtime.InteropServices;
using System.Text;
using System.Text.Json;
using Cluster.Model;
using Ipld;

namespace Cluster.Pinset.Transfer;

/// <summary>
/// One line of an export: the pin as the pinset shows it. If requests have raised it above the administrator's claim, that claim follows
/// in the field <c>own_claim</c>, and a version has its <see cref="PinAncestry"/> in the field <c>ancestry</c>. Older versions ignore both
/// fields, and import the stronger pin without its chain.
/// </summary>
internal static class ExportLine
{
    private const string OwnField = "own_claim";
    private const string AncestryField = "ancestry";

    public static void Write(IBufferWriter<byte> output, Pin pin)
    {
        if (pin is { Basis.Own: not null } or { Ancestry: not null })
        {
            var shown = new ArrayBufferWriter<byte>();
            ApiJsonWriter.Write(shown, pin);
            output.Write(shown.WrittenSpan[..^1]);
            if (pin.Basis?.Own is { } own)
            {
                Encoding.UTF8.GetBytes($",\"{OwnField}\":", output);
                ApiJsonWriter.Write(output, own);
            }

            if ((pin.Ancestry ?? pin.Basis?.Own?.Ancestry) is var (first, parent, number))
            {
                var members = $"\"first\":\"{first}\",\"parent\":\"{parent}\",\"number\":{number}";
                Encoding.UTF8.GetBytes($",\"{AncestryField}\":{{{members}}}", output);
            }

            output.Write("}"u8);
        }
        else
        {
            ApiJsonWriter.Write(output, pin);
        }

        output.Write("\n"u8);
    }

    /// <summary>Returns the plain pin to import. The requests of the export raise it again.</summary>
    /// <exception cref="FormatException">The entry is not a pin.</exception>
    public static Pin Read(JsonElement entry)
    {
        var pin = ApiJsonReader.ReadPin(entry);
        if (GetMember(entry, OwnField) is { ValueKind: JsonValueKind.Object } own)
            pin = ApiJsonReader.ReadPin(own) with { Cid = pin.Cid, Allocations = pin.Allocations };
        return GetMember(entry, AncestryField) is { ValueKind: not (JsonValueKind.Undefined or JsonValueKind.Null) } ancestry
            ? pin with { Ancestry = ReadAncestry(ancestry) }
            : pin;
    }

    private static PinAncestry ReadAncestry(JsonElement ancestry) =>
        TryReadCid(GetMember(ancestry, "first"), out var first) && TryReadCid(GetMember(ancestry, "parent"), out var parent)
        && GetMember(ancestry, "number") is { ValueKind: JsonValueKind.Number } member && member.TryGetUInt64(out var number)
            ? new(first, parent, number)
            : throw new FormatException($"the field {AncestryField} needs the CIDs first and parent, and a number: correct or remove it");

    // The raw text is used because GetString throws for invalid UTF-8, and no CID needs an escape.
    private static bool TryReadCid(JsonElement value, out Cid cid)
    {
        cid = default;
        return value.ValueKind == JsonValueKind.String
            && Cid.TryParse(Encoding.UTF8.GetString(JsonMarshal.GetRawUtf8Value(value)[1..^1]), out cid, out _);
    }

    private static JsonElement GetMember(JsonElement value, string name) =>
        value.ValueKind == JsonValueKind.Object && value.TryGetProperty(name, out var member) ? member : default;
}
