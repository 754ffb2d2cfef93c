using Cluster.Connector.BlockStores;
using Cluster.Contracts;
using Cluster.Contracts.V1;
using Google.Protobuf;
using Ipld;
using KuboRpc;

namespace Cluster.Connector.Reading;

/// <summary>
/// Reads the blocks along paths, for a peer that would otherwise pay a round trip for each. A CAR would bring them too, but Kubo applies
/// its denylist only to a block that is requested by its own CID. Thread-safe.
/// </summary>
public sealed class PathReader(IBlockStore store, ILogger logger)
{
    private const int MaxBlocks = 64;
    private const int MaxBytes = 1 << 20;
    private const int MaxPaths = 8;

    public async Task<ReadPathsResponse> ReadAsync(ReadPathsRequest request, CancellationToken cancellationToken)
    {
        var (start, response, bytes) = (request.Start.ToCid("start"), new ReadPathsResponse(), 0);
        var known = new Dictionary<Cid, byte[]>();
        foreach (var path in request.Paths.Take(MaxPaths))
        {
            try
            {
                await FollowAsync(path.Names.Take(MaxBlocks));
            }
            catch (Exception error) when (error is InvalidDataException or IpldDecodeException or CidFormatException)
            {
                // The caller asks for the next block by itself, and then learns the reason.
                ReadingLog.PathNotRead(logger, start, error.Message);
            }
        }

        return response;

        async Task FollowAsync(IEnumerable<ByteString> names)
        {
            var (cid, block) = (start, await ReadBlockAsync(start, cancellationToken));
            foreach (var name in names)
            {
                if (FileNode.Parse(cid, block) is not { IsDirectory: true } directory)
                    return;
                cid = await new DagReader(ReadBlockAsync).FindAsync(directory, name.Memory, cancellationToken);
                if (!cid.IsDefined)
                    return;
                block = await ReadBlockAsync(cid, cancellationToken);
            }
        }

        async Task<byte[]> ReadBlockAsync(Cid cid, CancellationToken token)
        {
            if (known.TryGetValue(cid, out var block))
                return block;
            await store.ReadAsync([cid], Keep, token);
            if (block is null)
                throw new InvalidDataException($"block {cid} is missing or denied");
            if (known.Count == MaxBlocks || bytes + block.Length > MaxBytes)
                throw new InvalidDataException("the response is full");
            bytes += block.Length;
            response.Blocks.Add(new PathBlock { Cid = cid.ToByteString(), Data = UnsafeByteOperations.UnsafeWrap(block) });
            return known[cid] = block;

            Task Keep(StoredBlock stored)
            {
                block = stored.State == LocalBlockState.Read ? stored.Data.ToArray() : null;
                return Task.CompletedTask;
            }
        }
    }
}
