namespace Cluster.Consensus.Space;

internal static partial class SpaceLog
{
    [LoggerMessage(2640, LogLevel.Information, "collecting garbage: the IPFS daemon uses {Size} of {Max} bytes")]
    public static partial void Collecting(ILogger logger, long size, long max);

    [LoggerMessage(2641, LogLevel.Information, "garbage collection freed {Bytes} bytes in {Seconds:0.#} s")]
    public static partial void Collected(ILogger logger, long bytes, double seconds);

    [LoggerMessage(2642, LogLevel.Warning, "the IPFS daemon has only {Room} bytes free, so this peer gives up the content of the {Count} "
        + "removed pins before replicas.unpin_grace has passed")]
    public static partial void GraceEnded(ILogger logger, long room, ulong count);

    [LoggerMessage(2643, LogLevel.Warning, "garbage collection found {Count} missing or corrupt blocks, which have been replaced; "
        + "this peer now checks all its copies")]
    public static partial void BlocksHealed(ILogger logger, int count);

    [LoggerMessage(2639, LogLevel.Warning, "pinning the upload {Cid} as \"{Name}\": its record was lost with the peer that sent it")]
    public static partial void RecoveringUpload(ILogger logger, Ipld.Cid cid, string name);
}
