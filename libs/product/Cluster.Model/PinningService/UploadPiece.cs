using System.Globalization;
using System.Security.Cryptography;
using System.Text;
using Ipld;

namespace Cluster.Model.PinningService;

/// <summary>
/// Recognizes the pieces of unfinished uploads. A hidden request keeps each of them. Its parent names the sender and the upload, and the
/// pin has a mark by which lists and events leave it out.
/// </summary>
public static class UploadPiece
{
    /// <summary>The metadata key of the mark. Its value is the size of the piece. Other requests cannot give it to their pins.</summary>
    public const string Key = "upload-piece";

    /// <summary>The number of bytes that the sender and the upload each have at the end of a parent.</summary>
    public const int HashBytes = 16;

    private const string DateKey = "received";

    private static readonly byte[] KeyBytes = Encoding.ASCII.GetBytes(Key);

    // A raw CID of version 1 with inline content.
    private static readonly byte[] ParentPrefix = [0x01, 0x55, 0x00, (byte)(Key.Length + (2 * HashBytes)), .. KeyBytes];

    /// <summary>The time after which a piece is removed.</summary>
    public static TimeSpan Ttl { get; } = TimeSpan.FromDays(7);

    /// <summary>Returns the <see cref="PinningRequest.Parent"/> of the pieces of one upload.</summary>
    public static Cid GetParent(string sender, string upload) => Cid.FromBytes([.. ParentPrefix, .. Hash(sender), .. Hash(upload)]);

    /// <summary>Returns whether a request keeps a piece.</summary>
    public static bool IsPiece(PinningRequest request) => request.Parent.Bytes.StartsWith(ParentPrefix);

    /// <summary>Returns whether this is the metadata of a piece's pin.</summary>
    /// <remarks>An administrator may use any key, so the mark counts only on a pin that exists for requests alone.</remarks>
    public static bool IsPiece(IReadOnlyDictionary<string, string>? metadata) =>
        metadata is not null && metadata.ContainsKey(Key)
        && MarkCodec.Read(metadata) is PinMark.Requested or PinMark.Metered { Content.IsDefined: true };

    /// <summary>Returns false for nearly every encoded pin or status that is not of a piece, which saves decoding it.</summary>
    public static bool MayBeIn(ReadOnlySpan<byte> message) => message.IndexOf(KeyBytes) >= 0;

    /// <summary>Returns the metadata of the request for a piece.</summary>
    public static Metadata CreateMark(long size) => Metadata.From([new(Key, size.ToString(CultureInfo.InvariantCulture))]);

    /// <summary>Returns the same metadata with the date from which the life of the piece counts.</summary>
    public static Metadata CreateMark(long size, DateTimeOffset date) =>
        Metadata.From([.. CreateMark(size), new(DateKey, date.ToUnixTimeSeconds().ToString(CultureInfo.InvariantCulture))]);

    /// <summary>Returns the bytes of a piece.</summary>
    public static long GetSize(PinningRequest piece) =>
        long.TryParse(piece.Meta.GetValueOrDefault(Key), NumberStyles.None, CultureInfo.InvariantCulture, out var size) ? size : 0;

    /// <summary>Returns the time at which a piece is removed.</summary>
    public static DateTimeOffset GetExpiry(PinningRequest piece) =>
        uint.TryParse(piece.Meta.GetValueOrDefault(DateKey), NumberStyles.None, CultureInfo.InvariantCulture, out var seconds)
        && seconds > piece.Id.Created.UnixSeconds
            ? DateTimeOffset.FromUnixTimeSeconds(seconds) + Ttl
            : piece.Id.Created.ToDateTimeOffset() + Ttl;

    /// <summary>Returns the metadata that a request gives to its pin, so that no user can hide a pin from the administrators.</summary>
    public static Metadata RemoveFalseMark(PinningRequest request) => request.Meta.ContainsKey(Key) && !IsPiece(request)
        ? Metadata.From(request.Meta.Where(static entry => entry.Key != Key))
        : request.Meta;

    private static byte[] Hash(string text) => SHA256.HashData(Encoding.UTF8.GetBytes(text))[..HashBytes];
}
