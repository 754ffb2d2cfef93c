using System.Buffers.Text;
using Cluster.Contracts.V1;
using Google.Protobuf;

namespace Cluster.Consensus.Links;

/// <summary>The text that stands for a signed link in its URL.</summary>
internal static class LinkToken
{
    private static readonly MessageParser<SignedUpload> Parser = SignedUpload.Parser.WithDiscardUnknownFields(true);

    public static string Format(SignedUpload link) => Base64Url.EncodeToString(link.ToByteArray());

    /// <summary>Returns null for any text that <see cref="Format"/> would not have written.</summary>
    public static SignedUpload? Parse(string token)
    {
        try
        {
            var link = Parser.ParseFrom(Base64Url.DecodeFromChars(token));
            return Format(link) == token ? link : null;
        }
        catch (Exception error) when (error is FormatException or InvalidProtocolBufferException)
        {
            return null;
        }
    }
}
