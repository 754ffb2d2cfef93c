using System.Text.Json;
using Ipld;

namespace Cluster.Backup;

/// <summary>Judges blocks whose links only the IPFS daemon can list, so that an empty list is never taken on trust.</summary>
internal static class OtherCodecs
{
    private const ulong Cbor = 0x51;
    private const ulong Git = 0x78;
    private const ulong Json = 0x0200;

    /// <summary>Returns whether a block links any other; null if its bytes do not tell us.</summary>
    public static bool? HasLinks(ulong codec, ReadOnlySpan<byte> data) => codec switch
    {
        Cbor or Json => false,
        Git when data.StartsWith("blob "u8) || data.SequenceEqual("tree 0\0"u8) => false,
        Multicodec.DagJson => HasJsonLink(data),
        _ => null,
    };

    /// <summary>Looks for an object of the form <c>{"/": "CID"}</c>.</summary>
    private static bool? HasJsonLink(ReadOnlySpan<byte> data)
    {
        var json = new Utf8JsonReader(data, new JsonReaderOptions { MaxDepth = int.MaxValue });
        try
        {
            while (json.Read())
            {
                var ahead = json;
                if (json.TokenType == JsonTokenType.StartObject
                    && ahead.Read() && ahead.TokenType == JsonTokenType.PropertyName && ahead.ValueTextEquals("/"u8)
                    && ahead.Read() && ahead.TokenType == JsonTokenType.String)
                {
                    return ahead.Read() && ahead.TokenType == JsonTokenType.EndObject ? true : null;
                }
            }

            return false;
        }
        catch (Exception error) when (error is JsonException or InvalidOperationException)
        {
            return null;
        }
    }
}
