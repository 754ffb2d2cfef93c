using System.Buffers;

namespace Ipld;

/// <summary>A block on its way to storage.</summary>
/// <param name="Cid">The CID of the data.</param>
/// <param name="Data">The block; see <see cref="IBlockSink.WriteAsync"/> for how long it lives.</param>
/// <param name="CumulativeSize">Bytes of the block and everything below it.</param>
public readonly record struct IpldBlock(Cid Cid, ReadOnlyMemory<byte> Data, ulong CumulativeSize);

/// <summary>Receives the blocks of an import.</summary>
public interface IBlockSink
{
    /// <summary>
    /// Writes one block. The data may be reused when the returned task completes; a sink that keeps it must copy it. The importer waits for
    /// the task, so that at most one block is pending.
    /// </summary>
    ValueTask WriteAsync(IpldBlock block, CancellationToken cancellationToken);
}

/// <summary>A sink that keeps large blocks without copying them.</summary>
public interface IBlockOwnerSink : IBlockSink
{
    /// <summary>Writes one block and takes over its memory, which the sink disposes when it no longer needs the data.</summary>
    ValueTask WriteAsync(IpldBlock block, IMemoryOwner<byte> memory, CancellationToken cancellationToken);
}

/// <summary>One output object of <c>/add</c>, without the allocations.</summary>
/// <param name="Name">Path from the top-level name; in progress objects the path inside the entry.</param>
/// <param name="Cid">Undefined in progress objects.</param>
/// <param name="Bytes">Bytes read so far (progress) or size of all blocks (CAR); 0 if absent.</param>
/// <param name="Size">Cumulative size of the DAG; 0 if absent.</param>
public readonly record struct ImportOutput(string Name, Cid Cid, ulong Bytes, ulong Size);

/// <summary>Receives the output objects, in v1.1.6's order.</summary>
public interface IImportOutput
{
    /// <summary>Writes one object.</summary>
    ValueTask WriteAsync(ImportOutput output, CancellationToken cancellationToken);
}

/// <summary>Kinds of upload parts.</summary>
public enum ImportPartKind
{
    /// <summary>Content.</summary>
    File,
    /// <summary>A directory; its content is ignored.</summary>
    Directory,
    /// <summary>A symbolic link; the content is its target.</summary>
    Symlink,
}

/// <summary>One part of the upload, in the order of arrival.</summary>
/// <param name="Path">Absolute and clean, as returned by <see cref="ImportPath.FromFileName"/>.</param>
/// <param name="Kind">Kind of the part.</param>
/// <param name="Content">Valid until the next part is requested; the source skips unread content.</param>
/// <param name="AbsolutePath">Path of the file at the client, for nocopy only.</param>
public sealed record ImportPart(string Path, ImportPartKind Kind, Stream Content, string? AbsolutePath = null)
{
    /// <summary>The leaves of a file that <see cref="FileLeaves"/> has split already. Its content is not read then.</summary>
    public IAsyncEnumerator<FileLeaf>? Leaves { get; init; }

    /// <summary>The mode and the time to store. A part with <see cref="Leaves"/> must have none.</summary>
    public EntryAttributes Attributes { get; init; }
}

/// <summary>Parameters of an import.</summary>
public sealed record ImportOptions
{
    /// <summary>The trickle layout instead of the balanced one.</summary>
    public bool Trickle { get; init; }

    /// <summary>Specification of the chunker; empty for <c>size-262144</c>. Validated with the first file.</summary>
    public string Chunker { get; init; } = "";

    /// <summary>Leaves are raw blocks.</summary>
    public bool RawLeaves { get; init; }

    /// <summary>0 or 1. Others are refused when the import starts.</summary>
    public int CidVersion { get; init; }

    /// <summary>Multihash name in any case; empty = sha2-256. Unknown ones are refused when the import starts.</summary>
    public string HashFunction { get; init; } = "";

    /// <summary>All top-level entries go into an unnamed directory.</summary>
    public bool WrapWithDirectory { get; init; }

    /// <summary>Progress objects each 256 KiB and at each file's end.</summary>
    public bool Progress { get; init; }

    /// <summary>Whether every file must have its path at the client.</summary>
    public bool NoCopy { get; init; }

    /// <summary>Widths of the nodes of files and directories.</summary>
    public DagShape Shape { get; init; } = new();

    /// <summary>Follows Kubo where v1.1.6 differs: top-level directories do not share entries, and progress objects have the whole path.</summary>
    public bool FollowsKubo { get; init; }

    /// <summary>Leaves out the directory blocks that v1.1.6 writes around a top-level file. Only its shards link them.</summary>
    public bool OmitsUnlinkedDirectory { get; init; }

    /// <summary>Called with the bytes of a CAR section so far, before they take memory. An exception ends the import.</summary>
    public Action<long>? OnSectionBytes { get; init; }

    /// <summary>The upload is one CAR file.</summary>
    public bool Car { get; init; }
}
