using Ipld;

namespace Cluster.Contracts;

/// <summary>The limits of <c>BackupService</c>.</summary>
public static class BackupLimits
{
    /// <summary>The blocks, pins or records of one call.</summary>
    public const int MaxItems = 1000;

    /// <summary>The bytes of a block with its links.</summary>
    public const int MaxBlockBytes = 3 << 20;

    /// <summary>The bytes of the lines in one message.</summary>
    public const int MaxLineBytes = 3 << 20;

    /// <summary>Returns whether a block is sent with its links, because only the IPFS daemon can decode its codec.</summary>
    public static bool NeedsLinks(Cid block) => block.Codec is not (Multicodec.Raw or Multicodec.DagPb or Multicodec.DagCbor);

    /// <summary>A backup that is dated further in the future than this has an unknown age.</summary>
    public static readonly TimeSpan MaxClockSkew = TimeSpan.FromMinutes(5);
}
