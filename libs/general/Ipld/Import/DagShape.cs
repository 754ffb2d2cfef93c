using System.Numerics;

namespace Ipld;

/// <summary>Widths of UnixFS nodes. The defaults are those of v1.1.6, and of Kubo without <c>Import</c> settings.</summary>
public sealed record DagShape
{
    // A node then stays below the 2 MiB that peers exchange, with any hash function.
    private const int MaxWidth = 16_384;

    /// <summary>Maximum number of links of a file's node.</summary>
    public int MaxFileLinks { get; init; } = 174;

    /// <summary>Number of entries above which a directory becomes a HAMT; 0 for no such limit.</summary>
    public int MaxDirectoryLinks { get; init; }

    /// <summary>Size above which a directory becomes a HAMT.</summary>
    public long MaxDirectoryBytes { get; init; } = 256 * 1024;

    /// <summary>Whether the size of a directory is that of its block. Otherwise only names and CIDs count.</summary>
    public bool MeasuresBlocks { get; init; }

    /// <summary>Number of slots of a HAMT's node.</summary>
    public int HamtFanout { get; init; } = 256;

    /// <summary>Whether a node has its data before its links, as IPIP-550 allows. That gives other CIDs.</summary>
    public bool WritesDataFirst { get; init; }

    internal void Validate()
    {
        if (MaxFileLinks is < 2 or > MaxWidth)
            throw ImportException.InvalidOption($"max-file-links must be between 2 and {MaxWidth}");
        if (MaxDirectoryLinks < 0)
            throw ImportException.InvalidOption("max-directory-links must not be negative");
        if (HamtFanout is < 8 or > 1024 || !BitOperations.IsPow2(HamtFanout))
            throw ImportException.InvalidOption("max-hamt-fanout must be a power of 2 between 8 and 1024");
    }
}
