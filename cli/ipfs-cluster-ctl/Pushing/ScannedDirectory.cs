using Cluster.Ctl.Mirroring;

namespace Cluster.Ctl.Pushing;

/// <summary>A local directory after the scan.</summary>
/// <param name="stamp">Its status.</param>
/// <param name="cached">The directory of the last push that it has been, also under another name; null if there is none.</param>
internal sealed class ScannedDirectory(FileStamp stamp, CachedEntry? cached)
{
    public FileStamp Stamp => stamp;

    public CachedEntry? Cached => cached;

    /// <summary>Whether the cluster has it as it is, with all that is in it. Only the top directory then keeps its entries.</summary>
    public bool IsUnchanged { get; set; }

    /// <summary>The files, links and directories to store, and those that cannot be read.</summary>
    public LocalEntry[] Entries { get; set; } = [];

    /// <summary>The directories among those entries that could be read, in the same order.</summary>
    public Queue<ScannedDirectory> Directories { get; set; } = [];
}
