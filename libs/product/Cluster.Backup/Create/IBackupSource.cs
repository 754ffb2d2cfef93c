using Ipld;

namespace Cluster.Backup;

/// <summary>The cluster that a backup reads.</summary>
public interface IBackupSource
{
    /// <summary>Returns one snapshot of the pinset, as pieces of the lines of <c>state export</c>.</summary>
    IAsyncEnumerable<PinsetPiece> ExportPinsetAsync(CancellationToken cancellationToken);

    /// <summary>Returns one result for each of up to 1,000 blocks, in any order.</summary>
    IAsyncEnumerable<FetchedBlock> ReadBlocksAsync(IReadOnlyList<BlockRequest> blocks, CancellationToken cancellationToken);
}

/// <summary>Some bytes of an export. If any piece is partial, the peer could not tell that it has all pins.</summary>
public readonly record struct PinsetPiece(ReadOnlyMemory<byte> Lines, bool IsPartial = false);

/// <summary>A block that the backup lacks, and a pin whose holders have it.</summary>
public readonly record struct BlockRequest(Cid Pin, Cid Cid);

/// <summary>The result for one requested block.</summary>
/// <param name="Index">Its position in the request.</param>
/// <param name="Data">Its bytes, which are valid until the next result.</param>
/// <param name="Links">Its links, if its codec is not raw, dag-pb or dag-cbor.</param>
public sealed record FetchedBlock(int Index, ReadOnlyMemory<byte> Data, IReadOnlyList<Cid> Links)
{
    /// <summary>Whether the links are given although the codec is one of those, because only the IPFS daemon could decode it.</summary>
    public bool IsListed { get; init; }

    /// <summary>Set if the block could not be read.</summary>
    public (ProblemKind Kind, string Reason)? Failure { get; init; }
}
