using System.Buffers;
using Cluster.Contracts;
using Ipld;
using KuboRpc;

namespace Cluster.Connector.Healing;

/// <summary>Hashes a DAG of large blocks one by one. That costs Kubo half of an export, which it writes in pieces of 4 KiB.</summary>
internal static class LargeBlockVerifier
{
    private const int MinMeanBlockBytes = 64 * 1024;
    private const int MaxInnerLevels = 6;
    private const int MaxBlocks = 100_000;
    private const byte DataTag = 0x0a;

    /// <summary>Returns true if all blocks match their hashes; false if one does not, or if the DAG is better exported.</summary>
    public static async Task<bool> TryVerifyAsync(
        KuboClient client, KuboBlock root, Func<KuboBlock, Task> onBlock, CancellationToken cancellationToken)
    {
        if (GetLinks(root.Cid, root.Data.Span) is not { Count: > 0 } top
            || top.Average(static link => (double)link.Size) < MinMeanBlockBytes
            || top.Sum(static link => (double)link.Size) > (double)MaxBlocks * MinMeanBlockBytes)
        {
            return false;
        }

        await onBlock(root);
        var seen = top.Select(static link => link.Cid).ToHashSet();
        var queued = new Stack<Cid>(seen);
        var buffer = new ArrayBufferWriter<byte>();
        long credit = MaxInnerLevels * MinMeanBlockBytes;
        while (queued.TryPop(out var cid))
        {
            if (credit < 0 || seen.Count > MaxBlocks || !await client.TryReadLocalBlockAsync(cid, buffer, cancellationToken)
                || BlockHash.Matches(cid, buffer.WrittenSpan) != true || GetLinks(cid, buffer.WrittenSpan) is not { } links)
            {
                return false;
            }

            foreach (var link in links.Select(static link => link.Cid).Where(seen.Add))
                queued.Push(link);
            credit += buffer.WrittenCount - MinMeanBlockBytes;
            await onBlock(new(cid, buffer.WrittenMemory));
        }

        return true;
    }

    /// <summary>Returns null for a block that only the IPFS daemon may be able to decode.</summary>
    private static IReadOnlyList<DagPbLink>? GetLinks(Cid cid, ReadOnlySpan<byte> block)
    {
        try
        {
            return cid.Codec == Multicodec.Raw ? []
                : cid.Codec != Multicodec.DagPb ? null
                : IsOnlyData(block) ? []
                : DagPbNode.Decode(block).Links;
        }
        catch (IpldDecodeException)
        {
            return null;
        }
    }

    // Decoding would copy the data of every leaf.
    private static bool IsOnlyData(ReadOnlySpan<byte> block) =>
        block is [DataTag, .. var field] && Varint.TryRead(field, out var size, out var header, out _)
        && size == (ulong)(field.Length - header);
}
