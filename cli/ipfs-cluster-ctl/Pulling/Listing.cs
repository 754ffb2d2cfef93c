using Ipld;

namespace Cluster.Ctl.Pulling;

/// <summary>A link of a stored directory.</summary>
/// <param name="Name">The name of the entry, or the slot of the table.</param>
/// <param name="IsTable">Whether it leads to a further table of a large directory.</param>
/// <param name="Node">Its target.</param>
internal readonly record struct RemoteLink(string Name, bool IsTable, RemoteNode Node);

/// <summary>One block of a stored directory. Its links are on the disk, and all directories with its CID share it.</summary>
/// <param name="cid">The block; undefined for the listing whose only link is the pulled entry.</param>
internal sealed class Listing(Cid cid)
{
    public Cid Cid => cid;

    /// <summary>The links, each with the description of its target.</summary>
    public Chunk Links { get; set; }

    public int LinkCount { get; set; }

    /// <summary>The listings of the directories and tables that it links.</summary>
    public Listing[] Below { get; set; } = [];

    /// <summary>Whether a block at any depth below it could not be read, so that the next pull must ask again.</summary>
    public bool HasGaps { get; set; }

    /// <summary>The number of paths and of levels below it, once they have been counted.</summary>
    public (int Entries, int Height)? Size { get; set; }
}
