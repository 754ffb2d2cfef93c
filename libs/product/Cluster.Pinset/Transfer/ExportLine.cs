using System.Buffers;
using System.Text.Json;
using Cluster.Model;

namespace Cluster.Pinset.Transfer;

/// <summary>
/// One line of an export: the pin as the pinset shows it. If requests have raised it above the administrator's claim, that claim follows
/// in the field <c>own_claim</c>. Older versions ignore the field and import the stronger pin.
/// </summary>
internal static class ExportLine
{
    private const string OwnField = "own_claim";

    public static void Write(IBufferWriter<byte> output, Pin pin)
    {
        if (pin.Basis?.Own is { } own)
        {
            var shown = new ArrayBufferWriter<byte>();
            ApiJsonWriter.Write(shown, pin);
            output.Write(shown.WrittenSpan[..^1]);
            output.Write(System.Text.Encoding.UTF8.GetBytes($",\"{OwnField}\":"));
            ApiJsonWriter.Write(output, own);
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
        var shown = ApiJsonReader.ReadPin(entry);
        return entry.ValueKind == JsonValueKind.Object && entry.TryGetProperty(OwnField, out var own)
            && own.ValueKind == JsonValueKind.Object
            ? ApiJsonReader.ReadPin(own) with { Cid = shown.Cid, Allocations = shown.Allocations }
            : shown;
    }
}
