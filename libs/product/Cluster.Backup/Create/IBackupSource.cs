using Ipld;

namespace Cluster.Backup;

/// <summary>The cluster that a backup reads.</summary>
public interface IBackupSource
{
    /// <summary>Returns one snapshot of the pinset, as pieces of the lines of <c>state export</c>.</summary>
    IAsyncEnumerable<ReadOnlyMemory<byte>> ExportPinsetAsync(CancellationToken cancellationToken);

    /// <summary>Returns one result for each of up to 1,000 blocks, in any order.</summary>
    IAsyncEnumerable<FetchedBlock> ReadBlocksAsync(IReadOnlyList<BlockRequest> blocks, CancellationToken cancellationToken);
}

/// <summary>A block that the backup lacks, and a pin whose holders have it.</summary>
public readonly record struct BlockRequest(Cid Pin, Cid Cid);

/// <summary>The result for one requested block.</summary>
/// <param name="Index">Its position in the request.</param>
/// <param name="Data">Its bytes, which are valid until the next result.</param>
/// <param name="Links">Its links, if its codec is not raw, dag-pb or dag-cbor.</param>
public sealed record FetchedBlock(int Index, ReadOnlyMemory<byte> Data, IReadOnlyList<Cid> Links)
{
    /// <summary>Set if the block could not be read.</summary>
    public (ProblemKind Kind, string Reason)? Failure { get; init; }
}
