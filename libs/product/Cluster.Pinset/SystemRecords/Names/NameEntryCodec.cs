using System.Buffers.Text;
using Cluster.Model;
using Ipld;
using Libp2p;
using Libp2p.Ipns;
using static Cluster.Pinset.SystemRecords.SystemRecordCodec;

namespace Cluster.Pinset.SystemRecords;

/// <summary>Converts the entries of names to and from meta-pins.</summary>
public static class NameEntryCodec
{
    private const byte SignedType = (byte)'s';
    private const byte ReportType = (byte)'r';
    private const string PinName = "name of a site";

    /// <summary>Start of every CID: version 1, raw, an identity hash of 30 bytes. The type, the use and the site's ID follow.</summary>
    internal static readonly byte[] CidPrefix = [1, 0x55, 0, 30, .. "cluster-name"u8];

    public static Pin ToPin(this SignedName signed, GoTime now) => Create(
        signed.RecordCid,
        PinName,
        now,
        [
            ("name", signed.Record.Name.ToCidBase36()),
            ("record", Convert.ToBase64String(signed.Record.Bytes.Span)),
            .. signed.IsRestored ? [("restored", 1)] : Array.Empty<(string, IConvertible)>(),
        ]);

    public static Pin ToPin(this NameReport report, GoTime now) => Create(report.RecordCid, PinName, now, ("text", report.Text));

    /// <summary>Returns null for any other pin, and for a record whose signature is invalid.</summary>
    public static NameEntry? Read(Pin pin)
    {
        if (pin.Type != PinType.Meta || !pin.Cid.Bytes.StartsWith(CidPrefix))
            return null;
        var key = pin.Cid.Bytes[CidPrefix.Length..];
        var (use, site) = ((NameUse)key[1], new Guid(key[2..], bigEndian: true));
        return key[0] switch
        {
            _ when !Enum.IsDefined(use) => null,
            ReportType => new NameReport(site, use, ReadText(pin, "text")),
            SignedType when ReadRecord(pin) is { } record => new SignedName(site, use, record) { IsRestored = IsRestored(pin) },
            _ => null,
        };
    }

    internal static bool IsRestored(Pin pin) => ReadNumber(pin, "restored") == 1;

    internal static Cid GetSignedCid(Guid site, NameUse use) => GetCid(SignedType, site, use);

    internal static Cid GetReportCid(Guid site, NameUse use) => GetCid(ReportType, site, use);

    private static IpnsRecord? ReadRecord(Pin pin) =>
        PeerId.TryParse(ReadText(pin, "name"), out var name, out _) && ReadText(pin, "record") is var text && Base64.IsValid(text)
        && IpnsRecord.TryRead(name, Convert.FromBase64String(text), out var record, out _) ? record : null;

    private static Cid GetCid(byte type, Guid site, NameUse use) =>
        Cid.FromBytes([.. CidPrefix, type, (byte)use, .. site.ToByteArray(bigEndian: true)]);
}
