using System.Globalization;
using System.Security.Cryptography;
using Cluster.Model;
using Cluster.Model.PinningService;
using Ipld;
using static Cluster.Pinset.SystemRecords.SystemRecordCodec;

namespace Cluster.Pinset.SystemRecords;

/// <summary>Converts sites, their versions and denials to and from meta-pins. Each reader returns null for any other pin.</summary>
public static class SiteRecordCodec
{
    private const byte SiteType = (byte)'s';
    private const byte VersionType = (byte)'v';
    private const byte DenialType = (byte)'d';
    private const string WebStyle = "web";

    internal const int KeyLength = 16;

    /// <summary>Start of every CID: version 1, raw, an identity hash of 29 bytes. A type and a key of 16 bytes follow.</summary>
    internal static readonly byte[] CidPrefix = [1, 0x55, 0, 29, .. "cluster-site"u8];

    public static Pin ToPin(this Site site) => CreateSince(
        site.RecordCid,
        site.Name,
        site.Created,
        [
            ("hosts", string.Join(' ', site.Hosts)),
            ("owner", site.Owner),
            ("keep", site.Keep),
            ("min", site.Replication.Minimum),
            ("max", site.Replication.Maximum),
            ("ipns", site.HasIpns ? 1 : 0),
            ("follow", site.Follow),
            .. OmitEmpty(("style", site.HasWebStyle ? WebStyle : ""), ("fallback", site.HasAssetFallback ? "" : "0")),
        ]);

    public static Pin ToPin(this SiteVersion version) => CreateSince(
        version.RecordCid,
        "site version",
        version.Created,
        [
            ("site", version.SiteId.ToString("N")),

            // Older peers neither promote nor serve a record without "number", but they keep its content.
            (version is { HadCopies: true, IsPreview: false } ? "number" : "candidate", version.Number),
            ("cid", version.Cid.ToString()),
            ("author", version.Author),
            ("live", version.HadCopies ? 1 : 0),
            ("restored", version.RestoredNumber),
            .. OmitEmpty(
                ("short", version.ShortNumber > 0 ? version.ShortNumber.ToString(CultureInfo.InvariantCulture) : ""),
                ("authorkey", version.AuthorKeyId),
                ("rolledback", version.RolledBackNumbers),
                ("previewname", version.PreviewName),
                ("message", version.Message),
                ("preview", version.IsPreview ? "1" : ""),
                ("style", version.HasWebStyle ? WebStyle : ""),
                ("skip", version.SkipsBadRules ? "1" : ""),
                ("errors", version.Errors),
                ("warnings", version.Warnings)),
        ]);

    public static Pin ToPin(this DeniedCid denial) => CreateSince(
        denial.RecordCid,
        "denied CID",
        denial.Created,
        ("cid", denial.Cid.ToString()),
        ("reason", denial.Reason),
        ("author", denial.Author));

    public static Site? ReadSite(Pin pin) =>
        IsType(pin, SiteType) && pin.Options.Name.Length > 0 && ReadTime(pin, "since") is { } since
        && ReadNumber(pin, "keep", 1, int.MaxValue) is { } keep
        && ReadNumber(pin, "min", -1, int.MaxValue) is { } minimum && ReadNumber(pin, "max", -1, int.MaxValue) is { } maximum
            ? new Site(new Guid(pin.Cid.Bytes[^KeyLength..], bigEndian: true), pin.Options.Name, since)
            {
                Hosts = ReadText(pin, "hosts").Split(' ', StringSplitOptions.RemoveEmptyEntries),
                Owner = ReadText(pin, "owner"),
                Keep = (int)keep,
                Replication = new((int)minimum, (int)maximum),
                HasIpns = ReadText(pin, "ipns") == "1",
                Follow = ReadText(pin, "follow"),
                HasAssetFallback = ReadText(pin, "fallback") != "0",
                HasWebStyle = ReadText(pin, "style") == WebStyle,
            }
            : null;

    public static SiteVersion? ReadVersion(Pin pin) =>
        IsType(pin, VersionType) && Guid.TryParseExact(ReadText(pin, "site"), "N", out var site)
        && (ReadNumber(pin, "number", 1, MaxMilliseconds) ?? ReadNumber(pin, "candidate", 1, MaxMilliseconds)) is { } number
        && Cid.TryParse(ReadText(pin, "cid"), out var cid, out _)
        && PinningRequestId.FromBytes(pin.Cid.Bytes[^KeyLength..]) is var id && id.Microseconds / 1000 <= MaxMilliseconds
            ? new SiteVersion(id, site, number, cid)
            {
                Author = ReadText(pin, "author"),
                AuthorKeyId = ReadText(pin, "authorkey"),
                HadCopies = ReadText(pin, "live") == "1",
                RestoredNumber = ReadNumber(pin, "restored", 0, MaxMilliseconds) ?? 0,
                ShortNumber = (int)(ReadNumber(pin, "short", 1, int.MaxValue - 1) ?? 0),
                RolledBackNumbers = ReadText(pin, "rolledback"),
                PreviewName = ReadText(pin, "previewname"),
                Message = ReadText(pin, "message"),
                IsPreview = ReadText(pin, "preview") == "1",
                HasWebStyle = ReadText(pin, "style") == WebStyle,

                // An older peer makes the version that it has accepted live without a check, so no other peer may reject that one.
                SkipsBadRules = ReadText(pin, "skip") == "1" || (ReadText(pin, "live") != "1" && ReadText(pin, "number").Length > 0),
                Errors = ReadText(pin, "errors"),
                Warnings = ReadText(pin, "warnings"),
            }
            : null;

    public static DeniedCid? ReadDenial(Pin pin) =>
        IsType(pin, DenialType) && Cid.TryParse(ReadText(pin, "cid"), out var cid, out _) && GetDenialCid(cid) == pin.Cid
        && ReadTime(pin, "since") is { } since
            ? new DeniedCid(cid, ReadText(pin, "reason"), ReadText(pin, "author"), since)
            : null;

    /// <summary>Returns whether a CID is that of a site's record.</summary>
    public static bool IsSite(Cid cid) => IsType(cid, SiteType);

    /// <summary>Returns the version that a request was written for, as far as the request tells it; null for any other request.</summary>
    /// <remarks>It may have been served for years, so it must not count as one that never got its copies and is dropped by age.</remarks>
    internal static SiteVersion? InferVersion(PinningRequest request) =>
        IsSite(request.Parent) && request.Id.Microseconds / 1000 is <= MaxMilliseconds and var number
            ? new(request.Id, new Guid(request.Parent.Bytes[^KeyLength..], bigEndian: true), number, request.Cid)
            {
                HadCopies = true,
                Failure = "the record of the version is gone",
            }
            : null;

    internal static Cid GetSiteCid(Guid id) => GetCid(SiteType, id.ToByteArray(bigEndian: true));

    internal static Cid GetVersionCid(PinningRequestId id)
    {
        Span<byte> key = stackalloc byte[PinningRequestId.Size];
        id.Write(key);
        return GetCid(VersionType, key);
    }

    internal static Cid GetDenialCid(Cid denied) => GetCid(DenialType, SHA256.HashData(denied.Multihash.Bytes).AsSpan(0, KeyLength));

    /// <summary>Leaves out the fields without a value, so that a record which uses nothing new keeps the bytes that it had.</summary>
    private static IEnumerable<(string Key, IConvertible Value)> OmitEmpty(params (string Key, string Value)[] fields) =>
        fields.Where(static field => field.Value.Length > 0).Select(static field => (field.Key, (IConvertible)field.Value));

    private static Cid GetCid(byte type, ReadOnlySpan<byte> key) => Cid.FromBytes([.. CidPrefix, type, .. key]);

    private static bool IsType(Pin pin, byte type) => pin.Type == PinType.Meta && IsType(pin.Cid, type);

    private static bool IsType(Cid cid, byte type) => cid.Bytes.StartsWith(CidPrefix) && cid.Bytes[CidPrefix.Length] == type;
}
