using System.Runtime.CompilerServices;
using Cluster.Contracts;
using Cluster.Contracts.V1;
using Ipld;
using KuboRpc;

namespace Cluster.Connector.Blocks;

/// <summary>A missing or corrupt block.</summary>
public readonly record struct BlockDamage(Cid Block, bool IsMissing)
{
    /// <summary>Returns the damage of a block with the given stored bytes; null if none can be seen.</summary>
    public static BlockDamage? FromBytes(Cid block, byte[]? data) =>
        data is null || BlockHash.Matches(block, data) == false ? new BlockDamage(block, data is null) : null;

    /// <inheritdoc/>
    public override string ToString() => $"block {Block} {(IsMissing ? "is missing or unreadable" : "does not match its hash")}";
}

/// <summary>
/// Hashes the blocks of one DAG that have no hash which counts, and marks each block and subtree in the table. The marks are its position:
/// a check that is repeated with the same terms passes over all that is done. Not thread-safe.
/// </summary>
public sealed partial class HashCheck
{
    /// <summary>Beyond this many nodes, the walk relies on the table to know those that it has finished.</summary>
    private const int MaxRemembered = 20_000;

    private readonly BlockIndex _index;
    private readonly BlockTable _table;
    private readonly HashTerms? _terms;
    private readonly HashRule _rule;
    private readonly long _generation;
    private readonly long _began;

    /// <summary>The finished nodes. A damaged block, and each node above one, has no mark.</summary>
    private readonly Dictionary<Cid, HashMark?> _finished = [];

    private int _maxFinished = MaxRemembered;
    private long _walkBegan;
    private bool _isLenient;
    private bool _hasPostponed;
    private bool _isStored = true;
    private long _coveredBytes;
    private long _readBytes;
    private HashMark? _result;

    /// <param name="index">The table and the store.</param>
    /// <param name="terms">The earlier hashes that count. Without terms, every block is read.</param>
    public HashCheck(BlockIndex index, HashTerms? terms = null)
    {
        _index = index;
        _table = index.Table;
        _terms = terms;
        (_generation, _began) = _table.BeginCheck(terms);
        _walkBegan = _began;
        _rule = new(
            _began - (terms?.MaxAgeTicks ?? 0), _began - (terms?.MaxAgeBeforeRestartTicks ?? 0), terms is { ComparesFiles: true })
        {
            SeenSince = terms is { HasMaxUnseenTicks: true } ? _began - terms.MaxUnseenTicks : long.MinValue,
        };
    }

    /// <summary>Is called after each read with the bytes of the block, and may delay the next one.</summary>
    public Func<int, Task> OnReadAsync { get; init; } = static _ => Task.CompletedTask;

    /// <summary>Whether the check is a scrub, which must see the bytes of the disk and should push nothing out of the page cache.</summary>
    public bool ReadsDisk { get; init; }

    /// <summary>Returns whether the copy with a number is still held.</summary>
    public Func<ulong, CancellationToken, Task<bool>> IsHeldAsync { get; init; } = static (_, _) => Task.FromResult(false);

    /// <summary>Returns the length of a block's file, or null if it is missing. It is null itself if the files cannot be seen.</summary>
    public Func<Multihash, long?>? GetFileSize { get; init; }

    /// <summary>The bytes that have been read or passed over. A repeated block may count each time. Any thread may read it.</summary>
    public long CoveredBytes => Volatile.Read(ref _coveredBytes);

    /// <summary>The bytes that have been read. Any thread may read it.</summary>
    public long ReadBytes => Volatile.Read(ref _readBytes);

    /// <summary>Returns the first damaged block; null if the DAG is whole.</summary>
    /// <exception cref="KuboException">The IPFS daemon failed for another reason than damage, or a node cannot be decoded.</exception>
    public async Task<BlockDamage?> FindFirstAsync(Cid root, bool direct, CancellationToken cancellationToken)
    {
        // A restart undoes the work that is postponed here. If that came first, frequent restarts would keep the end from being read.
        foreach (var isLenient in (bool[])[true, false])
        {
            _isLenient = isLenient;
            _hasPostponed = false;
            _walkBegan = _table.ReadClock();
            _finished.Clear();
            await foreach (var damage in FindAllAsync(root, direct, cancellationToken))
                return damage;
            if (!_hasPostponed || _terms is { NeedsOnlyRows: true })
                break;
        }

        return _table.Generation == _generation
            ? null
            : throw new InvalidKuboResponseException("the table of blocks was replaced during the check, which therefore begins again");
    }

    /// <summary>Returns the result of <see cref="FindFirstAsync"/> for the tracker, but not whether the root is pinned.</summary>
    public async Task<VerifyContentResponse> DescribeAsync(
        VerifyContentRequest request, BlockDamage? damage, CancellationToken cancellationToken)
    {
        if (damage is not null || _result is null)
        {
            var number = _terms is null ? 0 : _table.CountDamage(_terms);
            return new() { Damage = damage.ToString(), Bytes = (ulong)ReadBytes, ReadBytes = ReadBytes, DamageNumber = number };
        }

        var size = request.OmitsSize ? 0 : await _index.MeasureAsync(request.Cid.ToCid(), request.Direct, cancellationToken);
        return new()
        {
            Bytes = (ulong)(size ?? throw new InvalidKuboResponseException("a block was lost while the copy was being measured")),
            OldestHashAgeTicks = Math.Max(0, _began - _result.HashedAt),
            SpansRestart = _result.SeenAt < _table.History.LifeBegan,
            TableId = _table.Id,
            ReadBytes = ReadBytes,
            HasOnlyRows = _hasPostponed,
        };
    }

    /// <summary>Returns each damaged block once, without following its links.</summary>
    internal async IAsyncEnumerable<BlockDamage> FindAllAsync(
        Cid root, bool direct, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        var walk = DagWalk.RunAsync<Visit>(root, (cid, parent) => OpenAsync(cid, parent, direct, cancellationToken), cancellationToken);
        await foreach (var (block, parent) in walk)
        {
            if (block.IsNode)
                Finish(block);
            if (parent is null)
                _result = block.Mark;
            else
                parent.Mark = block.Mark is null ? null : parent.Mark?.Add(block.Mark);
            if (block.Damage is { } damage)
                yield return damage;
        }
    }

    /// <summary>Reads one block whatever its marks say, as after healing it. Returns its damage.</summary>
    internal async Task<BlockDamage?> RereadAsync(Cid cid, CancellationToken cancellationToken)
    {
        var (block, mark) = await ReadAsync(cid, following: [], cancellationToken);
        await CountAsync(block);
        if (mark is not null)
            _finished.Remove(cid);
        return GetDamage(cid, block);
    }

    private static BlockDamage? GetDamage(Cid cid, HashedBlock block) =>
        block.State == LocalBlockState.Read ? null : new(cid, block.State == LocalBlockState.Missing);

    private async ValueTask<Visit> OpenAsync(Cid cid, Visit? parent, bool direct, CancellationToken cancellationToken)
    {
        if (_finished.TryGetValue(cid, out var finished))
            return new(cid, []) { Mark = finished };
        HashedBlock block;
        HashMark? mark;
        using (await _index.LockAsync(cid, cancellationToken))
        {
            if (_table.FindRow(cid) is { } row)
            {
                if (!direct && await AcceptAsync(cid, row, isTree: true, cancellationToken) is { } tree)
                    return Begin(cid, tree, []);
                if (await AcceptAsync(cid, row, isTree: false, cancellationToken) is { } own)
                    return Begin(cid, own, direct ? [] : row.Facts.Links);
            }

            (block, mark) = await ReadAsync(cid, parent?.NextLinks ?? [], cancellationToken);
        }

        await CountAsync(block);
        while (_uncounted.TryDequeue(out var sibling))
            await CountAsync(sibling);
        if (mark is null)
            return new(cid, []) { Damage = GetDamage(cid, block), IsNode = true };
        if (direct)
            return Begin(cid, mark, []);
        var links = block.Links
            ?? throw new InvalidKuboResponseException($"could not decode block {cid}; 'ipfs dag get' shows the reason");
        if (block.HasSmallChildren && _isStored)
            await ReadTogetherAsync(cid, links, cancellationToken);
        return Begin(cid, mark, links);
    }

    private Visit Begin(Cid cid, HashMark mark, IReadOnlyList<Cid> links)
    {
        Volatile.Write(ref _coveredBytes, Math.Min(_coveredBytes + mark.Bytes, long.MaxValue / 2));
        return new(cid, links) { Mark = mark, IsNode = links.Count > 0 };
    }

    private void Finish(Visit node)
    {
        // The mark of a subtree must not outlive a block in it, and damage finds it only through the mark of that block.
        if (node.Mark is { } mark && _isStored && !BlockIndex.IsInline(node.Cid))
        {
            mark = mark with { MadeAt = _walkBegan, FirstCopy = _terms?.Copy ?? 0 };
            _isStored = _table.TryUpdate(node.Cid, _generation, row => row with { Tree = mark.After(row.Tree) });
        }

        if (_finished.Count >= _maxFinished && _isStored)
        {
            foreach (var (cid, _) in _finished.Where(static each => each.Value is not null))
                _finished.Remove(cid);
            _maxFinished = _finished.Count + MaxRemembered;
        }

        _finished[node.Cid] = node.Mark;
    }

    private sealed class Visit(Cid cid, IReadOnlyList<Cid> links) : WalkedBlock(cid, links)
    {
        /// <summary>Covers the block and the links that have been walked; null if any of them is damaged.</summary>
        public HashMark? Mark { get; set; }

        public BlockDamage? Damage { get; init; }

        /// <summary>Whether the walk must remember the block, because it has links or is damaged.</summary>
        public bool IsNode { get; init; }
    }
}
