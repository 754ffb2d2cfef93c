using System.Text;
using Cluster.Model.PinningService;
using Cluster.Pinset.Keys;
using Ipld;

namespace Cluster.Pinset.SystemRecords;

/// <summary>Keys of the index of requests by owner. It is local to a peer.</summary>
internal static class OwnerKeys
{
    internal const byte Kind = (byte)'Y';

    /// <summary>
    /// Marks a request of <see cref="SizeQueue.Fetching"/> that its owner has made, as opposed to a restore. Releases before 2.5 write no
    /// mark, and nor does an import.
    /// </summary>
    internal static ReadOnlySpan<byte> FirstFetchMark => [1];

    /// <summary>owner → <see cref="OwnerUsage"/>.</summary>
    internal static byte[] GetUsage(byte generation, string owner) =>
        [(byte)(StateKeys.Generation0 + generation), Kind, (byte)'u', .. Encoding.UTF8.GetBytes(owner)];

    /// <summary>owner, CID, ID of a request that is not hidden → nothing. Older versions store its size here.</summary>
    internal static KeyBuilder BeginOwner(this KeyBuilder key, byte generation, string owner) =>
        key.Begin(generation, Kind).Add((byte)'o').AddName(Encoding.UTF8.GetBytes(owner));

    internal static ReadOnlySpan<byte> GetRow(this KeyBuilder key, byte generation, PinningRequest request) =>
        key.BeginOwner(generation, request.Owner).Add(request.Cid.Bytes).AddId(request.Id).Span;

    /// <summary>length of a CID (2 bytes), CID, owner → <see cref="ContentCharge"/>.</summary>
    internal static KeyBuilder BeginCharges(this KeyBuilder key, byte generation, Cid content) =>
        key.Begin(generation, Kind).Add((byte)'c').AddContent(content.Bytes);

    /// <summary>owner, length of an ancestor's CID (2 bytes), that CID, CID of a content that has it in its lineage → nothing.</summary>
    internal static KeyBuilder BeginDescendants(this KeyBuilder key, byte generation, string owner) =>
        key.Begin(generation, Kind).Add((byte)'d').AddName(Encoding.UTF8.GetBytes(owner));

    /// <summary>CID, owner of a content that is to be compared with an ancestor → nothing.</summary>
    internal static KeyBuilder BeginComparisons(this KeyBuilder key, byte generation) => key.Begin(generation, Kind).Add((byte)'m');

    internal static ReadOnlySpan<byte> GetComparison(this KeyBuilder key, byte generation, Cid content, string owner) =>
        key.BeginComparisons(generation).Add(content.Bytes).Add(Encoding.UTF8.GetBytes(owner)).Span;

    /// <summary>kind of an index of pins, owner, key in that index, request ID → nothing.</summary>
    internal static KeyBuilder BeginOrder(this KeyBuilder key, byte generation, byte index, string owner) =>
        key.BeginOrder(generation, index).AddName(Encoding.UTF8.GetBytes(owner));

    internal static KeyBuilder BeginOrder(this KeyBuilder key, byte generation, byte index) =>
        key.Begin(generation, Kind).Add((byte)'i').Add(index);

    /// <summary>queue, request ID → <see cref="FirstFetchMark"/> or nothing.</summary>
    internal static KeyBuilder BeginQueue(this KeyBuilder key, byte generation, SizeQueue queue) =>
        key.Begin(generation, Kind).Add((byte)queue);

    /// <summary>expiry, request ID → nothing.</summary>
    internal static KeyBuilder BeginExpiry(this KeyBuilder key, byte generation) => key.Begin(generation, Kind).Add((byte)'e');
}
