using Cluster.Gateway.Content.Holders;
using Ipld;

namespace Cluster.Gateway.Content.Reading;

/// <summary>Checks content against the cluster's denials and against Kubo's denylist. Thread-safe.</summary>
internal sealed class Takedowns(HolderFinder holders, KuboDenylist denylist)
{
    // Forgetting chunks only costs requests, so the set is simply cleared when it is full.
    private const int MaxKnownChunks = 16 * 1024;

    /// <summary>Checks the blocks of an answer, and up to two paths below the root that lead to it.</summary>
    /// <exception cref="ContentException">One of them is taken down.</exception>
    public async ValueTask RequireAllowedAsync(Download download, IReadOnlyList<Cid> blocks, string path = "", string otherPath = "")
    {
        RequireNotDenied(download, blocks);
        await denylist.RequireAllowedAsync(download, blocks, path, otherPath);
    }

    /// <summary>
    /// Returns the check for the blocks of one archive, which must see each block before those below it. Kubo does not apply its
    /// denylist inside a CAR, so it is asked for each file and directory, but not for each chunk of a file.
    /// </summary>
    public Func<Cid, ReadOnlyMemory<byte>, ValueTask> CreateArchiveCheck(Download download)
    {
        var chunks = new HashSet<Cid>();
        return async (cid, block) =>
        {
            RequireNotDenied(download, [cid]);
            if (!download.IsPinned)
                return;
            bool isChunk;
            lock (chunks)
            {
                isChunk = chunks.Remove(cid);
                if (chunks.Count > MaxKnownChunks)
                    chunks.Clear();
                chunks.UnionWith(ListChunks(cid, block.Span));
            }

            if (!isChunk)
                await denylist.RequireAllowedAsync(download, [cid]);
        };
    }

    private static IEnumerable<Cid> ListChunks(Cid cid, ReadOnlySpan<byte> block)
    {
        try
        {
            return cid.Codec == Multicodec.DagPb && DagPbNode.Decode(block) is { Data: { } data, Links: { Count: > 0 } links }
                && UnixFsNode.Decode(data.Span).Type is UnixFsType.File or UnixFsType.Raw
                    ? links.Select(static link => link.Cid)
                    : [];
        }
        catch (IpldDecodeException)
        {
            // A CAR may contain any block. This one is no file, so whatever it links to is checked.
            return [];
        }
    }

    private void RequireNotDenied(Download download, IReadOnlyList<Cid> blocks)
    {
        if (download.Location.HasDenials && blocks.Any(holders.Denials.Contains))
            throw ContentException.CreateDenied();
    }
}
