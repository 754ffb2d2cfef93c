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

/// <summary>An entry of a folder without the bytes of its file. Entries with the same CID share one node.</summary>
internal sealed class RemoteNode(Cid cid) : NodeRoute(cid, parent: null)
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

    /// <summary>The links of a directory. A further table has the name null.</summary>
    public (string? Name, RemoteNode Node)[] Links { get; set; } = [];

    /// <summary>Whether it belongs to the version that is being read, so that its route is valid.</summary>
    public bool IsAttached { get; set; }

    public FileKind LocalKind => Kind switch
    {
        NodeKind.Directory => FileKind.Folder,
        NodeKind.Symlink => FileKind.Symlink,
        _ => FileKind.Regular,
    };

    /// <summary>The mode of the local copy. It lacks setuid and setgid, which would give the rights of the user who pulls.</summary>
    public uint? LocalMode => OperatingSystem.IsWindows() || Kind == NodeKind.Symlink ? null
        : Kind == NodeKind.File ? Mode & ~SetIdBits : Mode;

    /// <summary>Takes in the response of the peer.</summary>
    /// <param name="outline">The outline of its block.</param>
    /// <param name="getNode">Returns the node of a linked block.</param>
    public void Describe(ContentNode outline, Func<Cid, RemoteNode> getNode)
    {
        if (outline.Missing)
            return;
        try
        {
            Kind = FileNode.Parse(Cid, outline.Block.ToByteArray()) is { } node ? Describe(node, outline, getNode) : NodeKind.Other;
        }
        catch (Exception error) when (error is IpldDecodeException or InvalidDataException or OverflowException)
        {
            Kind = NodeKind.Other;
        }
    }

    /// <summary>Lists the entries of a directory; null if one of its tables could not be read.</summary>
    public List<(string Name, RemoteNode Node)>? ListEntries()
    {
        var entries = new List<(string, RemoteNode)>(Links.Length);
        for (var tables = new Stack<RemoteNode>([this]); tables.TryPop(out var table);)
        {
            if (table.Kind != NodeKind.Directory)
                return null;
            foreach (var (name, node) in table.Links)
            {
                if (name is null)
                    tables.Push(node);
                else
                    entries.Add((name, node));
            }
        }

        return entries;
    }

    /// <summary>Returns whether a local entry has the stored mode, if there is one.</summary>
    public bool HasMode(FileStamp local) => LocalMode is null || LocalMode == (local.Mode & ModeBits) || Mode == (local.Mode & ModeBits);

    /// <summary>Returns whether a local entry has the stored date, if there is one. Windows counts in steps of 100 nanoseconds.</summary>
    public bool HasDate(FileStamp local) => Modified is not { } stored || (stored.Seconds == local.Modified.Seconds
        && (OperatingSystem.IsWindows() ? stored.Nanoseconds / 100 * 100 : stored.Nanoseconds) == local.Modified.Nanoseconds);

    private NodeKind Describe(FileNode node, ContentNode outline, Func<Cid, RemoteNode> getNode)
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
                Links = [.. node.ListEntries().Select(entry => (entry.Name, getNode(entry.Link.Cid)))];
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
