using Ipld;

namespace Cluster.Web.Routing;

/// <summary>A file, a directory or another block that hashed directories have led to.</summary>
/// <param name="Parent">The directory that has it; null for the root.</param>
/// <param name="Name">Its name as a segment of a path; empty for the root.</param>
/// <param name="Cid">Its CID.</param>
/// <param name="Node">Its block; null if that is no UnixFS, or was not needed.</param>
public sealed record SiteEntry(SiteEntry? Parent, string Name, Cid Cid, FileNode? Node)
{
    /// <summary>The path from the root, without symbolic links and without a final slash; empty for the root.</summary>
    public string Path => Parent is null ? "" : $"{Parent.Path}/{Name}";
}
