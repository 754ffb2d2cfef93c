using Cluster.Gateway.Content.Holders;
using Ipld;
using Microsoft.Extensions.Logging;

namespace Cluster.Gateway.Content.Reading;

/// <summary>
/// Supplies a <see cref="DagReader"/> with hashed blocks. One CAR brings them in the order of the walk. If it has a gap, or no holder has a
/// whole copy, the rest is read block by block from any peer that has it. Thread-safe.
/// </summary>
internal sealed class DagWalks(HolderFinder holders, HolderClient client, BlockReader blocks, TimeProvider timeProvider, ILogger logger)
{
    // Searches take long, and need no order.
    private const int SearchesAhead = 4;

    /// <summary>Runs a walk.</summary>
    /// <param name="download">The request.</param>
    /// <param name="top">The block at which the walk begins.</param>
    /// <param name="isWholeTree">Whether it enters the entries of directories.</param>
    /// <param name="checkAsync">Sees each block before the walk does, and may throw.</param>
    /// <param name="walkAsync">The walk.</param>
    public async Task RunAsync(
        Download download,
        Cid top,
        bool isWholeTree,
        Func<Cid, ReadOnlyMemory<byte>, ValueTask>? checkAsync,
        Func<DagReader, Task> walkAsync)
    {
        CarBody? car = null;
        var needsCar = download.HasHolders;
        try
        {
            await walkAsync(new(ReadAsync, download.HasHolders ? 1 : SearchesAhead));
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
                (needsCar, car) = (false, await OpenAsync(download, top, isWholeTree, cancellationToken));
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

    private async Task<CarBody?> OpenAsync(Download download, Cid top, bool isWholeTree, CancellationToken cancellationToken)
    {
        var query = $"?format=car&car-order=dfs&car-dups=y&dag-scope={(isWholeTree ? "all" : "entity")}";
        var (holder, response, _) = await holders.Race.RunAsync(
            download.Location.Holders,
            HolderClient.HeadersTimeout,
            (next, token) => client.OpenAtAsync(next, download, HolderClient.CreateRequest(HttpMethod.Get, top, query), false, token),
            cancellationToken);
        download.WasRelayed |= holder is { Local: false };
        return response is null ? null : new(response, timeProvider);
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
