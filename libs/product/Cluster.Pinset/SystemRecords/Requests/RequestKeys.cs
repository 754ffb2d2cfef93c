using System.Buffers.Binary;
using Cluster.Model.PinningService;
using Cluster.Pinset.Keys;

namespace Cluster.Pinset.SystemRecords;

/// <summary>
/// Kinds of keys that belong to the requests of the Pinning Service API, beside those of <see cref="StateKeys"/>.
/// Data of versions that knew no requests have none, so no migration is needed.
/// </summary>
internal static class RequestKeys
{
    /// <summary>request id → record of the pin that stands for the request; in the order of age.</summary>
    internal const byte Requests = (byte)'q';

    /// <summary>length of a CID (2 bytes), CID, request id → nothing.</summary>
    internal const byte ByContent = (byte)'l';

    /// <summary>CID → <see cref="Claims.RequestTally"/>.</summary>
    internal const byte Counts = (byte)'w';

    /// <summary>CID → nothing: its pin does not fit its requests and is to be reviewed.</summary>
    internal const byte ToReview = (byte)'s';

    /// <summary>1 if the parent is a request and else 0, length of the parent's CID (2 bytes), that CID, id of a hidden request → nothing.</summary>
    internal const byte ByParent = (byte)'h';

    /// <summary>→ nothing: see <see cref="Claims.ClaimMigration"/>.</summary>
    internal const byte RecomputingDue = (byte)'Z';

    /// <summary>→ <see cref="RequestTotals"/>.</summary>
    internal const byte Totals = (byte)'Q';

    internal static KeyBuilder AddId(this KeyBuilder key, PinningRequestId id)
    {
        Span<byte> bytes = stackalloc byte[PinningRequestId.Size];
        id.Write(bytes);
        return key.Add(bytes);
    }

    internal static KeyBuilder BeginParent(this KeyBuilder key, byte generation, Ipld.Cid parent) =>
        key.Begin(generation, ByParent).Add((byte)(PinningRequestId.IsEntry(parent.Bytes) ? 1 : 0)).AddContent(parent.Bytes);

    internal static KeyBuilder AddContent(this KeyBuilder key, ReadOnlySpan<byte> cid)
    {
        Span<byte> length = stackalloc byte[2];
        BinaryPrimitives.WriteUInt16BigEndian(length, (ushort)cid.Length);
        return key.Add(length).Add(cid);
    }
}
