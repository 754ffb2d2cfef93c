using Ipld;
using KuboRpc;

namespace Cluster.Connector.Blocks;

// How a check reads blocks, and which marks of other checks it accepts instead.
public sealed partial class HashCheck
{
    /// <summary>Kubo's time for each block of an export grows with its depth, so it ends this far beyond the node's links.</summary>
    private const int MaxExportedBlocks = 2048;

    /// <summary>An export ends when it has read this many blocks that had a hash already, as those of an earlier version do.</summary>
    private const int MaxWastedReads = 8;

    private const int MaxKnownCopies = 10_000;

    private readonly Dictionary<ulong, bool> _isHeld = [];

    /// <summary>The blocks that were read ahead. Counting may wait for the throttle, so it is done when none is locked.</summary>
    private readonly Queue<HashedBlock> _uncounted = new();

    /// <summary>The number of links that the next read looks ahead. It follows what the store has lately managed in one batch.</summary>
    private int _lookAhead = 8;

    /// <summary>Returns the mark of a block or of its subtree if it counts, and notes that this copy now holds those blocks too.</summary>
    private async ValueTask<HashMark?> AcceptAsync(Cid cid, BlockRow row, bool isTree, CancellationToken cancellationToken)
    {
        if ((isTree ? row.Tree : row.Own) is not { } mark || _table.Generation != _generation)
            return null;
        if (isTree && mark.MadeAt == _walkBegan)
            return mark;
        var verdict = _rule.Judge(mark, isTree, _table.History);
        var canSeeFiles = GetFileSize is not null;
        var mayCount = verdict switch
        {
            HashVerdict.Counts => true,
            HashVerdict.InDoubt => _isLenient && (canSeeFiles || !_rule.ComparesFiles),
            HashVerdict.NeedsFiles => canSeeFiles && (_isLenient || !isTree),
            _ => false,
        };
        if (!mayCount || await AdoptAsync(mark, cancellationToken) is not { } adopted)
        {
            // The doubt passes to the subtrees above, so that no other check takes them for hashed.
            _hasPostponed |= _terms is { NeedsOnlyRows: true };
            return _terms is { NeedsOnlyRows: true } ? mark with { IsInDoubt = true } : null;
        }

        if (verdict == HashVerdict.NeedsFiles && !_isLenient)
        {
            adopted = adopted with { SeenAt = _table.ReadClock() };
            if (GetFileSize!(cid.Multihash) != row.Facts.Size)
                return null;
        }

        if (adopted != mark)
        {
            _table.TryUpdate(cid, _generation, now => (isTree ? now.Tree : now.Own) != mark ? now
                : isTree ? now with { Tree = adopted }
                : now with { Own = adopted });
        }

        _hasPostponed |= _isLenient && verdict != HashVerdict.Counts;

        // A young block that is not in doubt after the end of its life has reached the disk.
        var isFlushed = adopted.YoungAt < _table.History.LifeBegan;
        return adopted with { IsInDoubt = verdict == HashVerdict.InDoubt, YoungAt = isFlushed ? 0 : adopted.YoungAt };
    }

    /// <summary>Returns the mark with this copy as a holder; null if no copy has held its blocks ever since.</summary>
    /// <remarks>This copy has been held since before the check, so its time overlaps that of any copy which is still held now.</remarks>
    private async ValueTask<HashMark?> AdoptAsync(HashMark mark, CancellationToken cancellationToken)
    {
        var own = _terms?.Copy ?? 0;
        if (own == 0)
            return mark.HashedAt >= _began ? mark : null;
        if (mark.FirstCopy == own || mark.LastCopy == own)
            return mark;
        if (mark.HashedAt >= _began || await IsCopyHeldAsync(mark.FirstCopy, cancellationToken))
            return mark with { LastCopy = own };
        return await IsCopyHeldAsync(mark.LastCopy, cancellationToken) ? mark with { FirstCopy = mark.LastCopy, LastCopy = own } : null;
    }

    private async ValueTask<bool> IsCopyHeldAsync(ulong copy, CancellationToken cancellationToken)
    {
        if (copy == 0)
            return false;
        if (_isHeld.TryGetValue(copy, out var isHeld))
            return isHeld;
        if (_isHeld.Count == MaxKnownCopies)
            _isHeld.Clear();
        return _isHeld[copy] = await IsHeldAsync(copy, cancellationToken);
    }

    /// <summary>
    /// Reads a block, and stores its mark or its damage. A damaged block has no mark. Some of the blocks that follow it in the walk may be
    /// hashed in the same batch, and the walk then finds their marks. It reads a damaged one again by itself.
    /// </summary>
    private async Task<(HashedBlock Block, HashMark? Mark)> ReadAsync(
        Cid cid, IEnumerable<Cid> following, CancellationToken cancellationToken)
    {
        List<Cid> batch = [cid];
        List<IDisposable> locks = [];
        try
        {
            foreach (var next in following.Take(_isStored ? Math.Min(_lookAhead, _index.Store.MaxHashedTogether - 1) : 0))
            {
                if (BlockIndex.IsInline(next) || _index.TryLock(next) is not { } turn)
                    continue;
                locks.Add(turn);
                if (!_finished.ContainsKey(next) && !await HasHashAsync(next, cancellationToken))
                    batch.Add(next);
            }

            var startedAt = _table.ReadClock();
            var blocks = await _index.Store.HashBlocksAsync(batch, ReadsDisk, cancellationToken);
            _lookAhead = blocks.Count < batch.Count ? blocks.Count : Math.Min(2 * _lookAhead, _index.Store.MaxHashedTogether);
            RecordAhead(batch.Zip(blocks).Skip(1).TakeWhile(static each => each.Second.Links is not null), startedAt);
            if (blocks[0].State == LocalBlockState.Read)
                return (blocks[0], Record(cid, blocks[0], startedAt));
            _table.NoteDamage(cid.Multihash, isOfCopy: _terms is not null);
            return (blocks[0], null);
        }
        finally
        {
            locks.ForEach(static turn => turn.Dispose());
        }
    }

    private async ValueTask<bool> HasHashAsync(Cid cid, CancellationToken cancellationToken) =>
        _table.FindRow(cid) is { } row && await AcceptAsync(cid, row, isTree: false, cancellationToken) is not null;

    private Task CountAsync(HashedBlock block)
    {
        Volatile.Write(ref _readBytes, _readBytes + block.Size);
        return OnReadAsync(block.Size);
    }

    private HashMark Record(Cid cid, HashedBlock block, long startedAt)
    {
        var mark = CreateMark(cid, block, startedAt);
        if (BlockIndex.IsInline(cid))
            return mark;
        if (_terms is not null)
            _table.NoteAlive(_terms.Life, startedAt);
        _isStored &= block.Links is not null && _table.TryPut(cid, new(block.Size, block.Links), _generation, mark);
        return mark;
    }

    /// <summary>Stores the marks of whole blocks in one write, because a write costs as much as hashing a small block.</summary>
    private void RecordAhead(IEnumerable<(Cid Cid, HashedBlock Block)> blocks, long startedAt)
    {
        List<(Cid, BlockFacts, HashMark?)> rows = [];
        foreach (var (cid, block) in blocks)
        {
            rows.Add((cid, new(block.Size, block.Links!), CreateMark(cid, block, startedAt)));
            _uncounted.Enqueue(block);
        }

        if (rows.Count == 0)
            return;
        if (_terms is not null)
            _table.NoteAlive(_terms.Life, startedAt);
        _isStored &= _table.TryPut(rows, _generation);
    }

    private HashMark CreateMark(Cid cid, HashedBlock block, long startedAt)
    {
        var mark = new HashMark { HashedAt = startedAt, SeenAt = startedAt, MadeAt = startedAt, Bytes = block.Size };
        return BlockIndex.IsInline(cid)
            ? mark
            : mark with { FirstCopy = _terms?.Copy ?? 0, YoungAt = startedAt - _began >= _terms?.YoungTicks ? 0 : startedAt };
    }

    /// <summary>Hashes a new subtree of small blocks in one request, which is far cheaper. The walk then finds their marks.</summary>
    private async Task ReadTogetherAsync(Cid node, IReadOnlyList<Cid> links, CancellationToken cancellationToken)
    {
        foreach (var sample in (Cid[])[links[0], links[links.Count / 2], links[^1]])
        {
            if (await HasHashAsync(sample, cancellationToken))
                return;
        }

        var startedAt = _table.ReadClock();
        var wasted = 0;
        await _index.Store.HashBelowAsync(node, links.Count + MaxExportedBlocks, OnBlockAsync, cancellationToken);

        async Task<bool> OnBlockAsync(Cid cid, HashedBlock block)
        {
            if (await HasHashAsync(cid, cancellationToken))
                wasted++;
            else
                Record(cid, block, startedAt);
            await CountAsync(block);
            return _isStored && wasted < MaxWastedReads;
        }
    }
}
