using Cluster.Ctl.Commands;
using Cluster.Ctl.Mirroring;

namespace Cluster.Ctl.Pulling;

/// <summary>A path of the copy that is not known to be equal on both sides, or a directory above such a path.</summary>
internal sealed class CopyEntry(CopyEntry? parent, string name, RemoteNode? remote, FileStamp? local)
{
    public CopyEntry? Parent => parent;

    public string Name => name;

    /// <summary>The names below the root, joined by slashes.</summary>
    public string Path { get; } = parent is null ? "" : parent.GetChildPath(name);

    /// <summary>The entry of the folder; null if it has none.</summary>
    public RemoteNode? Remote { get; } = remote;

    /// <summary>The entry on the disk; null if there is none.</summary>
    public FileStamp? Local { get; set; } = local;

    /// <summary>The record of the pull that has last written or verified the local file.</summary>
    public CopyRecord? Record { get; set; }

    /// <summary>The digest of the local file, once it is known.</summary>
    public UInt128? Digest { get; set; }

    /// <summary>Whether both sides have a file with the same bytes, or a link with the same target.</summary>
    public bool HasSameContent { get; set; }

    /// <summary>Whether it must be left alone, with all that is below it. The user has been told why.</summary>
    public bool IsBlocked { get; set; }

    /// <summary>Whether a local directory has an entry that stays, so that it cannot be removed.</summary>
    public bool HasRemainder { get; set; }

    /// <summary>Whether a directory keeps a mode that it was given locally.</summary>
    public bool KeepsMode { get; set; }

    /// <summary>Whether the entries of a directory have been changed, which has altered its date.</summary>
    public bool IsEdited { get; set; }

    /// <summary>Whether something below a directory may differ.</summary>
    public bool HasWork { get; set; }

    /// <summary>Whether the comparison has found a directory on either side.</summary>
    public bool IsDirectory { get; } = remote is { Kind: NodeKind.Directory } || local is { Kind: FileKind.Folder };

    public bool IsRemoteDirectory => Remote is { Kind: NodeKind.Directory };

    public bool IsLocalDirectory => Local is { Kind: FileKind.Folder };

    public bool HasSameAttributes => Remote is not null && Local is { } stamp && Remote.HasMode(stamp) && Remote.HasDate(stamp);

    public string GetChildPath(string child) => Path.Length == 0 ? child : $"{Path}/{child}";
}
