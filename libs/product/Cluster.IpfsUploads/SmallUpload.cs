using Cluster.Contracts;
using Cluster.Contracts.V1;
using Grpc.Core;
using Ipld;
using KuboRpc;
using Declaration = Cluster.Contracts.V1.KeepUploadRequest.Types.Claim;

namespace Cluster.IpfsUploads;

/// <summary>An upload that has arrived in one message. No I/O.</summary>
internal sealed class SmallUpload
{
    private readonly KuboBlock[] _blocks;
    private readonly KuboBlock _anchor;

    // The sizes that the valid blocks state for their DAGs.
    private readonly Dictionary<Cid, ulong> _statedSizes = [];

    private SmallUpload(KuboBlock[] blocks, UploadEnd? end)
    {
        _blocks = blocks;
        _anchor = AnchorBuilder.CreateAnchor(blocks);
        Declaration = UploadDeclarations.CreateForWhole(blocks, end, _anchor.Cid);
        CanShareImport = Inspect();
    }

    /// <summary>The declaration that decides what is pinned.</summary>
    public Declaration Declaration { get; }

    /// <summary>
    /// Whether the upload is known to harm no others in its request. Kubo rejects a whole request for one block that has the wrong hash or
    /// cannot be decoded, and it searches the network without end for a block that a root links and the upload lacks.
    /// </summary>
    public bool CanShareImport { get; }

    /// <summary>Whether the upload is known to have every block of its roots.</summary>
    public bool IsWhole => CanShareImport && Declaration.End.Pinning == UploadPinning.Roots;

    /// <summary>The blocks.</summary>
    public IReadOnlyList<KuboBlock> Blocks => _blocks;

    /// <summary>Number of blocks.</summary>
    public int BlockCount => _blocks.Length;

    /// <summary>Size of the blocks.</summary>
    public long Bytes => _blocks.Sum(static block => block.Data.Length);

    /// <summary>Reads a message.</summary>
    /// <exception cref="RpcException">INVALID_ARGUMENT: it has no blocks, or exceeds the <see cref="SmallUploadLimits"/>.</exception>
    public static SmallUpload Parse(PutBlocksRequest request)
    {
        var bytes = request.Blocks.Sum(static block => (long)block.Data.Length);
        if (request.Blocks.Count == 0 || !SmallUploadLimits.Allow(request.Blocks.Count, bytes, request.End?.Roots.Count ?? 0))
        {
            throw new RpcException(new Status(
                StatusCode.InvalidArgument,
                $"an upload in one message needs 1 to {SmallUploadLimits.MaxBlocks} blocks of at most {SmallUploadLimits.MaxBytes} bytes "
                + $"in all, and at most {SmallUploadLimits.MaxBlocks} roots: send a larger one with PutBlocks"));
        }

        KuboBlock[] blocks = [.. request.Blocks.Select(static block => new KuboBlock(block.Cid.ToCid(), block.Data.Memory))];
        return new SmallUpload(blocks, request.End);
    }

    /// <summary>Returns the import that makes the pins which the declaration was granted.</summary>
    public KuboImport CreateImport(IReadOnlyList<Cid> pins) => new(pins.Contains(_anchor.Cid) ? [.. _blocks, _anchor] : _blocks, pins)
    {
        StatedSizes = [.. pins.Where(_statedSizes.ContainsKey).Select(pin => (pin, _statedSizes[pin]))],
    };

    /// <summary>Returns the links of a block; null if it is invalid, or has a codec or hash function that files rarely have.</summary>
    private static IReadOnlyList<DagPbLink>? ReadLinks(KuboBlock block)
    {
        if (block.Cid.ToV1() != CidPrefix.V1.Sum(block.Cid.Codec, block.Data.Span))
            return null;
        try
        {
            return block.Cid.Codec switch
            {
                Multicodec.Raw => [],
                Multicodec.DagPb => DagPbNode.DecodeLinks(block.Data.Span),
                _ => null,
            };
        }
        catch (FormatException)
        {
            return null;
        }
    }

    /// <summary>Notes the stated sizes, and returns whether all blocks are valid and no pin reaches beyond them.</summary>
    private bool Inspect()
    {
        var linked = Declaration.End.Roots.Select(static root => root.ToCid()).ToList();
        foreach (var block in _blocks)
        {
            if (ReadLinks(block) is not { } links)
                return false;
            _statedSizes[block.Cid] = DagPbNode.CumulativeSize(block.Data.Length, links);
            linked.AddRange(links.Select(static link => link.Cid));
        }

        // The other kinds of uploads pin at most their anchor, which links each block as raw data.
        return Declaration.End.Pinning != UploadPinning.Roots || linked.TrueForAll(_statedSizes.ContainsKey);
    }
}
