namespace Cluster.IpfsUploads;

/// <summary>The limits of an upload that reaches the connector as one message.</summary>
public static class SmallUploadLimits
{
    /// <summary>Maximum number of blocks, and of roots.</summary>
    public const int MaxBlocks = 64;

    /// <summary>Maximum size of all blocks. It is below that of a default chunk, so the blocks of a large file are never copied.</summary>
    public const int MaxBytes = (256 * 1024) - 1;

    /// <summary>Returns whether an upload is within the limits.</summary>
    public static bool Allow(int blocks, long bytes, int roots) => blocks <= MaxBlocks && bytes <= MaxBytes && roots <= MaxBlocks;
}
