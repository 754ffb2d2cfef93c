using Cluster.Ctl.Commands;
using Ipld;

namespace Cluster.Ctl.Mirroring;

/// <summary>The place of a directory in a <see cref="TreeCache"/>. The records of all that is below it precede its own.</summary>
/// <param name="Start">The offset of the first record.</param>
/// <param name="Length">The bytes of all these records.</param>
/// <param name="RecordLength">The bytes of the last one, which lists the directory itself.</param>
internal readonly record struct Subtree(long Start, long Length, int RecordLength);

/// <summary>An entry of a stored tree, with the local file that it was made from.</summary>
/// <param name="Name">Its name.</param>
/// <param name="Kind">Its type.</param>
/// <param name="Link">Its root, as its parent links it.</param>
internal sealed record CachedEntry(string Name, FileKind Kind, FolderEntry Link)
{
    /// <summary>The stamp of the local file; null if the file must be read to compare it.</summary>
    public FileStamp? Stamp { get; init; }

    /// <summary>The entries of a directory; null if only the cluster knows them.</summary>
    public Subtree? Subtree { get; init; }

    /// <summary>For the root, the paths of the folder that keep another client's change because they could not be read locally.</summary>
    public string[] ForeignPaths { get; init; } = [];

    /// <summary>The fingerprints of a file's blocks below its root, so that a changed or moved file need not be sent whole.</summary>
    public byte[] Fingerprints { get; init; } = [];
}
