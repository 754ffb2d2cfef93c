using System.Runtime.CompilerServices;
using Cluster.Contracts;
using Cluster.Contracts.V1;
using Ipld;
using KuboRpc;

namespace Cluster.IpfsUploads;

/// <summary>Describes an upload to the connector, which decides and journals what is pinned. Not thread-safe.</summary>
/// <param name="getEnd">Called after the last block; returns null if the sender names no roots, as v1.1.6.</param>
public sealed class UploadDeclarations(Func<UploadEnd?> getEnd)
{
    /// <summary>Maximum number of roots of an upload; they must fit into the header of a CAR file.</summary>
    public const int MaxRoots = 20_000;

    private readonly RootCandidates _candidates = new();
    private readonly KeepUploadRequest.Types.Claim _declaration = new();

    /// <summary>The end that the sender has named, or a guess at its roots; null before the last declaration.</summary>
    public UploadEnd? End => _declaration.End;

    /// <summary>The number and the size of the blocks that <see cref="ObserveAsync"/> has passed on.</summary>
    public KuboImportResult Observed { get; private set; }

    /// <summary>Returns the only declaration of an upload whose blocks are all at hand.</summary>
    public static KeepUploadRequest.Types.Claim CreateForWhole(IEnumerable<KuboBlock> blocks, UploadEnd? end, Cid anchor)
    {
        var declarations = new UploadDeclarations(() => end);
        foreach (var block in blocks)
            declarations._candidates.Add(block.Cid);
        return declarations.Create(anchor, isLast: true);
    }

    /// <summary>Passes the blocks on, and notes those that may be the root.</summary>
    public async IAsyncEnumerable<KuboBlock> ObserveAsync(
        IAsyncEnumerable<KuboBlock> blocks, [EnumeratorCancellation] CancellationToken cancellationToken = default)
    {
        await foreach (var block in blocks.WithCancellation(cancellationToken))
        {
            _candidates.Add(block.Cid);
            Observed = new(Observed.Blocks + 1, Observed.Bytes + block.Data.Length);
            yield return block;
        }
    }

    /// <summary>Returns the declaration at the end of a request to the IPFS daemon.</summary>
    public KeepUploadRequest.Types.Claim Create(Cid anchor, bool isLast)
    {
        _declaration.Anchors.Add(anchor.ToByteString());
        if (isLast)
        {
            _declaration.End = getEnd() ?? new UploadEnd
            {
                Pinning = UploadPinning.Candidates,
                Roots = { _candidates.ToList().Select(static cid => cid.ToByteString()) },
            };
        }

        return _declaration.Clone();
    }
}
