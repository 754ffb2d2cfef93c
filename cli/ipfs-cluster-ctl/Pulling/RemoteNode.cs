using Cluster.Contracts.Api.V1;
using Cluster.Ctl.Commands;
using Cluster.Ctl.Mirroring;
using Ipld;

namespace Cluster.Ctl.Pulling;

/// <summary>The kinds of <see cref="RemoteNode"/>. The numbers are stored.</summary>
internal enum NodeKind : byte
{
    /// <summary>It has not been requested yet, or no peer had it.</summary>
    Unread,
    File,

    /// <summary>A directory, or a table of a large one.</summary>
    Directory,
    Symlink,

    /// <summary>It is malformed, or other data than UnixFS.</summary>
    Other,
}

/// <summary>An entry of a folder without the bytes of its file.</summary>
internal sealed class RemoteNode(Cid cid, NodeRoute? parent) : NodeRoute(cid, parent)
{
    private const uint ModeBits = 0b111_111_111_111;
    private const uint SetIdBits = 0b110_000_000_000;

    public NodeKind Kind { get; set; }

    /// <summary>The length of a file.</summary>
    public long Size { get; set; }

    public uint? Mode { get; set; }

    public FileTime? Modified { get; set; }

    /// <summary>The <see cref="ContentDigest"/> of a link or of a file in one block; null for a file in several.</summary>
    public UInt128? Digest { get; set; }

    public byte[] LinkTarget { get; set; } = [];

    public FileKind LocalKind => Kind switch
    {
        NodeKind.Directory => FileKind.Folder,
        NodeKind.Symlink => FileKind.Symlink,
        _ => FileKind.Regular,
    };

    /// <summary>The mode of the local copy. It lacks setuid and setgid, which would give the rights of the user who pulls.</summary>
    public uint? LocalMode => OperatingSystem.IsWindows() || Kind == NodeKind.Symlink ? null
        : Kind == NodeKind.File ? Mode & ~SetIdBits : Mode;

    /// <summary>Takes in the outline of its block. For a directory it returns the links, whose targets are unread.</summary>
    public List<RemoteLink>? Describe(ContentNode outline)
    {
        if (outline.Missing)
            return null;
        try
        {
            var node = FileNode.Parse(Cid, outline.Block.ToByteArray());
            Kind = node is null ? NodeKind.Other : Describe(node, outline);
            return Kind == NodeKind.Directory ? [.. node!.ListEntries().Select(entry => CreateLink(entry.Link, entry.Name))] : null;
        }
        catch (Exception error) when (error is IpldDecodeException or InvalidDataException or OverflowException)
        {
            Kind = NodeKind.Other;
            return null;
        }
    }

    /// <summary>Returns whether a local entry has the stored mode, if there is one.</summary>
    public bool HasMode(FileStamp local) => LocalMode is null || LocalMode == (local.Mode & ModeBits) || Mode == (local.Mode & ModeBits);

    /// <summary>Returns whether a local entry has the stored date, if there is one. Windows counts in steps of 100 nanoseconds.</summary>
    public bool HasDate(FileStamp local) => Modified is not { } stored || (stored.Seconds == local.Modified.Seconds
        && (OperatingSystem.IsWindows() ? stored.Nanoseconds / 100 * 100 : stored.Nanoseconds) == local.Modified.Nanoseconds);

    private RemoteLink CreateLink(DagPbLink link, string? name) => new(name ?? link.Name, IsTable: name is null, new(link.Cid, this));

    private NodeKind Describe(FileNode node, ContentNode outline)
    {
        Mode = node.Fields.Mode & ModeBits;
        if (node.Fields.Mtime is (var seconds, null or < 1_000_000_000) time)
            Modified = new(seconds, time.Nanoseconds ?? 0);
        switch (node)
        {
            case { IsFile: true }:
                Size = checked(node.Size + outline.OmittedBytes);
                Digest = node.Links.Count == 0 ? ContentDigest.FromSha256(outline.OmittedSha256.Span) : null;
                return NodeKind.File;
            case { IsDirectory: true }:
                return NodeKind.Directory;
            case { IsSymbolicLink: true, Data.IsEmpty: false } when !node.Data.Span.Contains((byte)0):
                LinkTarget = node.Data.ToArray();
                Digest = ContentDigest.Compute(LinkTarget);
                return NodeKind.Symlink;
            default:
                return NodeKind.Other;
        }
    }
}
