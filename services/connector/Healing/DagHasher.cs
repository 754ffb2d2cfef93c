using System.Buffers;
using Cluster.Contracts;
using Ipld;
using KuboRpc;

namespace Cluster.Connector.Healing;

/// <summary>
/// Hashes the stored blocks below a root in linear time. Kubo's export is the cheapest way for most DAGs, but its time for each block grows
/// with the depth of that block. A DAG that turns out to be deep, such as a log, is therefore read block by block instead.
/// </summary>
internal static class DagHasher
{
    /// <summary>Passes on each block at least once. Its bytes are valid until its task completes.</summary>
    /// <returns>The size of the distinct blocks, or null if one is missing or corrupt. The caller has to hash the root.</returns>
    public static async Task<long?> TryHashAsync(
        KuboClient client, Cid root, Func<KuboBlock, Task> onBlock, CancellationToken cancellationToken)
    {
        using var export = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        var depth = new DepthGauge();
        try
        {
            return await client.TryExportAsync(root, OnExportedAsync, export.Token);
        }
        catch (OperationCanceledException) when (depth.IsDeep && !cancellationToken.IsCancellationRequested)
        {
            return await TryWalkAsync(client, root, onBlock, cancellationToken);
        }

        async Task OnExportedAsync(KuboBlock block)
        {
            await onBlock(block);
            depth.Add(block);
            if (depth.IsDeep)
                await export.CancelAsync();
            export.Token.ThrowIfCancellationRequested();
        }
    }

    private static async Task<long?> TryWalkAsync(
        KuboClient client, Cid root, Func<KuboBlock, Task> onBlock, CancellationToken cancellationToken)
    {
        // The entries of a log link to several earlier ones, so a walk that forgets blocks would read the log again and again.
        HashSet<Cid> seen = [root];
        var queued = new Stack<Cid>(seen);
        var buffer = new ArrayBufferWriter<byte>();
        long size = 0;
        while (queued.TryPop(out var cid))
        {
            var isWhole = await client.TryReadLocalBlockAsync(cid, buffer, cancellationToken) ? BlockHash.Matches(cid, buffer.WrittenSpan)
                : await client.IsBlockedAsync(cid, cancellationToken) ? null
                : false;
            if (isWhole == false)
                return null;

            // Only Kubo can hash a block that is on its denylist, or whose hash function we lack.
            if (isWhole is null)
                return await client.TryExportAsync(root, onBlock, cancellationToken);
            var links = BlockLinks.Read(cid.Codec, buffer.WrittenSpan) ?? await client.GetLinksAsync(cid, cancellationToken);
            foreach (var link in links.Where(seen.Add))
                queued.Push(link);
            size += buffer.WrittenCount;
            await onBlock(new(cid, buffer.WrittenMemory));
        }

        return size;
    }
}
