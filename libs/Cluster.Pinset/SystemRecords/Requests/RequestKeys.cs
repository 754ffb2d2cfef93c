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

    /// <summary>CID → number of requests for it (8 bytes, little-endian).</summary>
    internal const byte Counts = (byte)'w';

    /// <summary>CID → nothing: its pin does not fit its requests and is to be settled.</summary>
    internal const byte Unsettled = (byte)'s';

    /// <summary>→ <see cref="RequestTotals"/>.</summary>
    internal const byte Totals = (byte)'Q';

    internal static KeyBuilder AddId(this KeyBuilder key, PinningRequestId id)
    {
        Span<byte> bytes = stackalloc byte[PinningRequestId.Size];
        id.Write(bytes);
        return key.Add(bytes);
    }

    internal static KeyBuilder AddContent(this KeyBuilder key, ReadOnlySpan<byte> cid)
    {
        Span<byte> length = stackalloc byte[2];
        BinaryPrimitives.WriteUInt16BigEndian(length, (ushort)cid.Length);
        return key.Add(length).Add(cid);
    }
}
