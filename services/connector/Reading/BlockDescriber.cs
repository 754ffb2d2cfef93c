using Cluster.Connector.Blocks;
using Cluster.Contracts;
using Cluster.Contracts.V1;
using Ipld;
using KuboRpc;

namespace Cluster.Connector.Reading;

/// <summary>Finds the sizes and links of stored blocks, in the table or else by reading them. Thread-safe.</summary>
internal sealed class BlockDescriber(KuboClient kubo, BlockTable table)
{
    private const int MaxConcurrentReads = 4;
    private const int MaxResponseBytes = 1 << 20;

    /// <summary>The caller asks again for the rest, so that a slow disk makes no call time out.</summary>
    private const int MaxReadBytes = 16 << 20;

    public async Task<BlockDescriptions> DescribeAsync(IEnumerable<Cid> cids, CancellationToken cancellationToken)
    {
        var response = new BlockDescriptions();
        var responseBytes = 0;
        var readBytes = 0;
        foreach (var chunk in cids.Chunk(MaxConcurrentReads))
        {
            foreach (var (facts, isRead) in await Task.WhenAll(chunk.Select(cid => FindAsync(cid, cancellationToken))))
            {
                var block = new BlockDescriptions.Types.Block { IsStored = facts is not null, Size = facts?.Size ?? 0 };
                block.HidesLinks = facts is { IsDecoded: false };
                block.Links.Add((facts?.Links ?? []).Select(static link => link.ToByteString()));
                response.Blocks.Add(block);
                responseBytes += block.CalculateSize();
                readBytes += isRead ? block.Size : 0;
                if (responseBytes >= MaxResponseBytes || readBytes >= MaxReadBytes)
                    return response;
            }
        }

        return response;
    }

    private async Task<(BlockFacts? Facts, bool IsRead)> FindAsync(Cid cid, CancellationToken cancellationToken)
    {
        if (table.Find(cid) is { } known)
            return (known, false);
        if (await kubo.ReadLocalBlockAsync(cid, cancellationToken) is not { } block || BlockHash.Matches(cid, block) == false)
            return (null, true);
        var links = BlockLinks.Read(cid.Codec, block);
        return (new(block.Length, links ?? [], IsDecoded: links is not null), true);
    }
}
