using Cluster.Contracts.V1;
using Cluster.Gateway.Content.Holders;
using Ipld;
using Microsoft.Extensions.Logging;

namespace Cluster.Gateway.Content.Reading;

/// <summary>
/// Supplies a <see cref="DagReader"/> with hashed blocks. One CAR brings them in the order of the walk. If it has a gap, or no holder has a
/// whole copy, the rest is read block by block from any peer that has it. Content without such holders comes in batches from the
/// cluster's block reader. Thread-safe.
/// </summary>
internal sealed class DagWalks(HolderFinder holders, HolderClient client, BlockReader blocks, TimeProvider timeProvider, ILogger logger)
{
    // Blocks without a pin are searched for one by one, and the searches of all readers share a limit.
    private const int SearchesAhead = 4;

    /// <summary>Runs a walk.</summary>
    /// <param name="download">The request.</param>
    /// <param name="top">The block at which the walk begins.</param>
    /// <param name="isWholeTree">Whether it enters the entries of directories.</param>
    /// <param name="checkAsync">Sees each block before the walk does, and may throw.</param>
    /// <param name="walkAsync">The walk.</param>
    public Task RunAsync(
        Download download,
        Cid top,
        bool isWholeTree,
        Func<Cid, ReadOnlyMemory<byte>, ValueTask>? checkAsync,
        Func<DagReader, Task> walkAsync) => download.HasHolders
            ? RunOnCarAsync(download, top, isWholeTree ? "all" : "entity", checkAsync, walkAsync)
            : RunOnBatchesAsync(download, checkAsync, walkAsync);

    /// <summary>Writes a range of a file, and reads no chunk outside it. Its node saves a round trip, if the caller has it.</summary>
    public Task WriteFileAsync(
        Download download, Cid file, FileNode? node, long offset, long length, Stream output, CancellationToken cancellationToken)
    {
        var scope = FormattableString.Invariant($"entity&entity-bytes={offset}:{offset + length - 1}");
        return download.HasHolders ? RunOnCarAsync(download, file, scope, null, WalkAsync) : RunOnBatchesAsync(download, null, WalkAsync);

        Task WalkAsync(DagReader reader) => node is { Links.Count: > 0 }
            ? reader.WriteRangeAsync(node, offset, length, output, cancellationToken)
            : reader.WriteFileAsync(file, offset, length, output, cancellationToken);
    }

    private Task RunOnBatchesAsync(
        Download download, Func<Cid, ReadOnlyMemory<byte>, ValueTask>? checkAsync, Func<DagReader, Task> walkAsync)
    {
        return BlockReader.HasPin(download)
            ? holders.Blocks.WalkAsync(Read, walkAsync)
            : walkAsync(DagReader.FromBatches(Read, SearchesAhead));

        IReadOnlyList<Task<byte[]>> Read(IReadOnlyList<Cid> cids, CancellationToken cancellationToken) =>
            [.. cids.Zip(blocks.ReadMany(download, cids, cancellationToken), CheckAsync)];

        async Task<byte[]> CheckAsync(Cid cid, Task<byte[]> read)
        {
            if (checkAsync is not null)
                await checkAsync(cid, await read);
            return await read;
        }
    }

    private async Task RunOnCarAsync(
        Download download, Cid top, string scope, Func<Cid, ReadOnlyMemory<byte>, ValueTask>? checkAsync, Func<DagReader, Task> walkAsync)
    {
        CarBody? car = null;
        var needsCar = true;
        try
        {
            await walkAsync(new(ReadAsync, readAhead: 1));
        }
        finally
        {
            car?.Dispose();
        }

        async Task<byte[]> ReadAsync(Cid cid, CancellationToken cancellationToken)
        {
            // A CAR omits the blocks that their CIDs contain.
            var block = (cid.Multihash.Code == MultihashCode.Identity ? null : await ReadFromCarAsync(cid, cancellationToken))
                ?? await blocks.ReadBytesAsync(download, cid, cancellationToken);
            if (checkAsync is not null)
                await checkAsync(cid, block);
            return block;
        }

        async Task<byte[]?> ReadFromCarAsync(Cid cid, CancellationToken cancellationToken)
        {
            if (needsCar)
            {
                car = await OpenAsync(download, top, scope, cancellationToken);
                needsCar = false;
            }

            if (car is null)
                return null;
            var block = await FindAsync(car, cid, cancellationToken);
            if (block is null)
            {
                car.Dispose();
                car = null;
            }

            return block;
        }
    }

    private async Task<CarBody?> OpenAsync(Download download, Cid top, string scope, CancellationToken cancellationToken)
    {
        var query = $"?format=car&car-order=dfs&car-dups=y&dag-scope={scope}";
        var (holder, response, _) = await holders.Race.RunAsync(download.Location.Holders, OpenAtAsync, cancellationToken);
        download.WasRelayed |= holder is { Local: false };
        return response is null ? null : new(response, timeProvider);

        async Task<HttpResponseMessage> OpenAtAsync(ContentHolder next, CancellationToken token)
        {
            await client.RequireCarAsync(next, download, token);
            return await client.OpenAtAsync(next, download, HolderClient.CreateRequest(HttpMethod.Get, top, query), false, token);
        }
    }

    /// <summary>Reads up to a block. Others before it are skipped, such as empty chunks, which the walk does not need.</summary>
    private async Task<byte[]?> FindAsync(CarBody car, Cid wanted, CancellationToken cancellationToken)
    {
        try
        {
            while (await car.ReadAsync(cancellationToken) is var (cid, data))
            {
                if (cid.Multihash == wanted.Multihash)
                    return data.ToArray();
            }

            ContentLog.CarHasGap(logger, wanted, "it has ended");
        }
        catch (IOException error)
        {
            ContentLog.CarHasGap(logger, wanted, error.Message);
        }

        return null;
    }
}
