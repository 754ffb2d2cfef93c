using KuboRpc;

namespace Cluster.Connector.Space;

/// <summary>Measures what users have put into the file system of the IPFS daemon (MFS), which no garbage collection deletes.</summary>
internal static class UserFiles
{
    /// <summary>The start of the names of the folders in which the peer itself protects blocks while it heals a copy.</summary>
    public const string OwnPrefix = "ipfs-cluster-healing-";

    /// <summary>Returns the sizes that the entries state. It reads no content, so blocks that are shared or not stored count too.</summary>
    public static async Task<ulong> MeasureAsync(KuboClient kubo, CancellationToken cancellationToken)
    {
        var names = await kubo.ListFilesAsync(cancellationToken);
        var own = names.FindAll(static name => name.StartsWith(OwnPrefix, StringComparison.Ordinal));
        var bytes = names.Count > own.Count ? await kubo.GetFilesSizeAsync("/", cancellationToken) : 0;
        for (var i = 0; i < own.Count && bytes > 0; i++)
            bytes -= Math.Min(bytes, await kubo.GetFilesSizeAsync("/" + own[i], cancellationToken));
        return bytes;
    }
}
