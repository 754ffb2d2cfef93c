using Cluster.Connector.Blocks;
using Cluster.Connector.Healing;
using Ipld;

namespace Cluster.Connector.Resuming;

/// <summary>
/// Walks a DAG that is still arriving. It passes over each block that has a row and a file of that size, and hands out the others. Unlike
/// a <see cref="DagWalk"/>, it goes on elsewhere while those are being fetched. Not thread-safe.
/// </summary>
internal sealed class ArrivalWalk(BlockIndex index, Func<Multihash, long?> getFileSize, Cid root) : IDamageWalker, IDisposable
{
    private const int BlocksPerTurn = 256;

    private readonly Stack<Cid> _next = new([root]);
    private readonly SeenBlocks _seen = new(index.Table);

    /// <summary>Receives <see cref="Passed"/> after each block.</summary>
    public Action<(long Blocks, long Bytes)>? OnPassed { get; init; }

    /// <summary>The distinct blocks that the walk has passed, and their size.</summary>
    public (long Blocks, long Bytes) Passed { get; private set; }

    /// <summary>A block that Kubo may reject although its bytes are right. Only dag-pb is decoded here exactly as Kubo does it.</summary>
    public Cid? Undecoded { get; private set; }

    /// <summary>Returns the next block that must be fetched or read before the walk can <see cref="Pass"/> it; null at the end.</summary>
    public async ValueTask<Cid?> FindUnknownAsync(CancellationToken cancellationToken)
    {
        while (_next.TryPop(out var cid))
        {
            cancellationToken.ThrowIfCancellationRequested();
            if (!_seen.Add(cid))
                continue;
            if (index.Table.Find(cid) is not { } facts || getFileSize(cid.Multihash) != facts.Size)
                return cid;
            Pass(cid, facts);

            // The lookups block, and millions of them can follow each other.
            if (Passed.Blocks % BlocksPerTurn == 0)
                await Task.Yield();
        }

        return null;
    }

    /// <summary>Counts a stored block, and continues with its links.</summary>
    public void Pass(Cid cid, BlockFacts facts)
    {
        if (!facts.IsDecoded || cid.Codec is not (Multicodec.DagPb or Multicodec.Raw))
            Undecoded = cid;
        foreach (var link in facts.Links.Reverse())
            _next.Push(link);
        Passed = (Passed.Blocks + 1, Passed.Bytes + facts.Size);
        OnPassed?.Invoke(Passed);
    }

    /// <inheritdoc/>
    public async Task<BlockDamage?> FindNextAsync(CancellationToken cancellationToken)
    {
        while (await FindUnknownAsync(cancellationToken) is { } cid)
        {
            if (await VisitAsync(cid, cancellationToken) is { } damage)
                return damage;
        }

        return null;
    }

    /// <inheritdoc/>
    public async Task<BlockDamage?> VisitAsync(Cid cid, CancellationToken cancellationToken)
    {
        if (await index.ReadAsync(cid, cancellationToken) is not { } facts)
            return new(cid, IsMissing: getFileSize(cid.Multihash) is null);
        Pass(cid, facts);
        return null;
    }

    /// <inheritdoc/>
    public void Dispose() => _seen.Dispose();
}
