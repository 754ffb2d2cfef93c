using System.Runtime.CompilerServices;
using Cluster.Backup;
using Cluster.Contracts;
using Cluster.Contracts.Api.V1;
using Cluster.RestClient;
using Google.Protobuf;
using Ipld;

namespace Cluster.Ctl.Backups;

/// <summary>Reads a cluster through the public API.</summary>
internal sealed class ApiBackupSource(ClusterClient client) : IBackupSource
{
    public IAsyncEnumerable<PinsetPiece> ExportPinsetAsync(CancellationToken cancellationToken) =>
        client.ReadFramesAsync<ExportPinsetResponse>(new ExportPinsetRequest { AllowPartial = true }, cancellationToken)
            .Select(static part => new PinsetPiece(part.Lines.Memory, part.Partial));

    public async IAsyncEnumerable<FetchedBlock> ReadBlocksAsync(
        IReadOnlyList<BlockRequest> blocks, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        var request = new ReadBlocksRequest
        {
            Blocks = { blocks.Select(static block => new WantedBlock { Pin = ToBytes(block.Pin), Cid = ToBytes(block.Cid) }) },
        };
        await foreach (var response in client.ReadFramesAsync<ReadBlocksResponse>(request, cancellationToken))
        {
            foreach (var result in response.Blocks)
                yield return Convert(result);
            PooledBlocks.Release(response.Blocks);
        }
    }

    private static ByteString ToBytes(Cid cid) => UnsafeByteOperations.UnsafeWrap(cid.Memory);

    private static FetchedBlock Convert(BlockResult result)
    {
        var links = new Cid[result.Links.Count];
        var block = new FetchedBlock(result.Index, result.Data.Memory, links) { IsListed = result.LinksListed };
        for (var i = 0; i < links.Length; i++)
        {
            if (!Cid.TryFromBytes(result.Links[i].Span, out links[i], out var error))
                return block with { Failure = (ProblemKind.Failed, $"the peer has listed a link that is an {error}") };
        }

        return result.Failure switch
        {
            BlockFailure.Unspecified => block,
            BlockFailure.Removed => block with { Failure = (ProblemKind.Removed, result.Reason) },
            BlockFailure.Pending => block with { Failure = (ProblemKind.Pending, result.Reason) },
            _ => block with { Failure = (ProblemKind.Failed, result.Reason) },
        };
    }
}
