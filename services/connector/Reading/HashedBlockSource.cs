using System.Runtime.CompilerServices;
using Cluster.Connector.BlockStores;
using Cluster.Contracts;
using Cluster.Hosting.Clients;
using Grpc.Core;
using Ipld;
using KuboRpc;

namespace Cluster.Connector.Reading;

/// <summary>
/// Supplies the hashed blocks of a pin. The IPFS daemon would store every block that it fetches, and the content may be larger than this
/// machine's disk. A block that is missing or corrupt here is therefore requested from the cluster's block reader. Thread-safe.
/// </summary>
public sealed class HashedBlockSource(KuboClient kubo, IBlockStore store, ClusterBlockClient cluster, DownloadTurns turns, ILogger logger)
{
    /// <summary>A longer read-ahead hides the round trip to another peer, but only costs memory for the files of this one.</summary>
    private const int CheapPartsAhead = 16;

    private const int BlocksPerRead = 32;
    private const int MaxSmallBytes = 32 << 10;

    private static readonly TimeSpan SearchTime = TimeSpan.FromMinutes(1);

    /// <summary>Runs the walk of a download, whose local reads take turns with those of other downloads.</summary>
    public Task WalkAsync(Cid pin, bool isStoredHere, Func<DagReader, Task> walkAsync)
    {
        var download = new DownloadTurns.Download();
        var reading = new BlockReading { InTurnAsync = (readAsync, token) => turns.RunAsync(download, readAsync, token) };
        return cluster.WalkAsync((cids, token) => Read(pin, cids, reading, token), reader =>
        {
            reader.OnPartWritten = reading.Recycle;
            if (isStoredHere && store.ReadsCheaply)
                reader.MaxPartsAhead = CheapPartsAhead;
            return walkAsync(reader);
        });
    }

    /// <summary>Begins to read some blocks, and returns one task for each.</summary>
    public IReadOnlyList<Task<byte[]>> Read(Cid pin, IReadOnlyList<Cid> cids, CancellationToken cancellationToken) =>
        Read(pin, cids, new BlockReading(), cancellationToken);

    /// <summary>Reads a few hundred blocks in their order. Small ones may be exported, which ignores Kubo's denylist.</summary>
    public async IAsyncEnumerable<(Cid Cid, byte[] Data)> ReadManyAsync(
        Cid pin, IReadOnlyList<Cid> cids, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        var exported = new Dictionary<Cid, byte[]>();
        await store.ReadTogetherAsync(cids, KeepAsync, cancellationToken);
        foreach (var chunk in cids.Chunk(BlocksPerRead))
        {
            var rest = chunk.Where(cid => exported.Count == 0 || !exported.ContainsKey(RawCid.From(cid))).Distinct().ToList();
            var read = rest.Zip(await Task.WhenAll(Read(pin, rest, cancellationToken))).ToDictionary();
            foreach (var cid in chunk)
                yield return (cid, read.GetValueOrDefault(cid) ?? exported[RawCid.From(cid)]);
        }

        Task KeepAsync(KuboBlock block)
        {
            if (block.Data.Length <= MaxSmallBytes)
                exported[block.Cid] = block.Data.ToArray();
            return Task.CompletedTask;
        }
    }

    private IReadOnlyList<Task<byte[]>> Read(Cid pin, IReadOnlyList<Cid> cids, BlockReading reading, CancellationToken cancellationToken)
    {
        var reads = StartAsync(pin, cids, reading, cancellationToken);
        return [.. cids.Select(async (_, index) => await (await reads)[index])];
    }

    private async Task<Task<byte[]>[]> StartAsync(
        Cid pin, IReadOnlyList<Cid> cids, BlockReading reading, CancellationToken cancellationToken)
    {
        var stored = await store.ReadHashedAsync(cids, reading, cancellationToken);
        var reads = Array.ConvertAll(stored, static data => Task.FromResult(data ?? []));

        // The block reader also asks this peer, and reports its damage.
        var missing = Enumerable.Range(0, cids.Count).Where(index => stored[index] is null).ToList();
        if (missing.Count == 0)
            return reads;
        var fetches = cluster.Fetch(pin, missing.ConvertAll(index => cids[index]), skipsLocal: false, cancellationToken);
        foreach (var (index, fetch) in missing.Zip(fetches))
            reads[index] = CompleteAsync(cids[index], fetch, cancellationToken);
        return reads;
    }

    private async Task<byte[]> CompleteAsync(Cid cid, Task<(byte[]? Data, bool IsRelayed)> fetch, CancellationToken cancellationToken)
    {
        try
        {
            if ((await fetch).Data is { } sent)
                return sent;
        }
        catch (RpcException error)
        {
            cancellationToken.ThrowIfCancellationRequested();
            ReadingLog.PeersNotAsked(logger, cid, error.Status.Detail);
        }

        // Peers of v1.1.6 send no blocks, and neither do those that do not trust this one. Their IPFS daemons do.
        var data = await kubo.TryFetchBlockAsync(cid, SearchTime, cancellationToken) ?? throw new RpcException(new(
            StatusCode.DeadlineExceeded,
            $"no peer has sent block {cid}, and the IPFS daemon of this peer has not found it. "
            + "Read through a peer that has a copy, and check that the IPFS daemons can connect to each other."));
        return BlockHash.Matches(cid, data) switch
        {
            true => data,
            false => throw new IOException($"block {cid} is corrupt, and no peer has sent a good copy. Add the content again to heal it"),
            null => throw new IOException($"only Kubo can verify the hash of block {cid}: set Datastore.HashOnRead on a holder"),
        };
    }
}
