using Ipld;

namespace Cluster.Backup;

/// <summary>
/// Decides whether an archive has all blocks of a DAG, and marks those that it needs. A leaf costs one look-up, and a part that several
/// DAGs share is walked once. Every command relies on this one verdict. Not thread-safe.
/// </summary>
/// <param name="archive">The archive.</param>
/// <param name="isGrowing">
/// Whether missing blocks may be added later. A walk then stops at the first one and remembers no failure. Otherwise it goes on, so that
/// it marks all blocks that can be reached.
/// </param>
internal sealed class DagWalker(Archive archive, bool isGrowing)
{
    private readonly Stack<Frame> _path = new();

    /// <summary>Returns null if the DAG is whole, and otherwise what is wrong with it.</summary>
    public async ValueTask<string?> FindFaultAsync(Dag dag, CancellationToken cancellationToken)
    {
        if (!dag.IsRecursive)
        {
            if (Block.GetInline(dag.Root) is not null)
                return null;
            return Need(dag.Root) is { } root ? DescribeArchived(root.Row, dag.Root) : DescribeMissing(dag.Root);
        }

        _path.Clear();
        var fault = await EnterAsync(dag.Root, cancellationToken);
        while (_path.TryPeek(out var frame))
        {
            cancellationToken.ThrowIfCancellationRequested();
            if (frame.Next < frame.Links.Count && !(isGrowing && fault is not null))
            {
                var found = await EnterAsync(frame.Links[frame.Next++], cancellationToken);
                frame.IsBroken |= found is not null;
                fault ??= found;
                continue;
            }

            _path.Pop();
            frame.Row?.SetMark(!frame.IsBroken ? Mark.Whole : isGrowing ? Mark.Needed : Mark.Reached);
            if (_path.TryPeek(out var parent))
                parent.IsBroken |= frame.IsBroken;
        }

        return fault;
    }

    public static string DescribeMissing(Cid cid) => $"the backup lacks the block {cid}";

    public static string DescribeDamaged(Cid cid) => $"the block {cid} is damaged in the backup";

    public static string DescribeUnknown(Cid cid) => $"the backup does not know the links of the block {cid}";

    private string? DescribeArchived(IndexRow row, Cid cid) =>
        archive.RejectsArchived && archive.Packs[row.Pack].IsArchived ? $"the block {cid} is archived and cannot be read" : null;

    /// <summary>Looks at one block, and puts it on the path if its links have yet to be followed.</summary>
    private async ValueTask<string?> EnterAsync(Cid cid, CancellationToken cancellationToken)
    {
        var block = Block.GetInline(cid);
        FoundRow? row = null;
        if (block is null)
        {
            if ((row = Need(cid)) is not { } found)
                return DescribeMissing(cid);
            if (DescribeArchived(found.Row, cid) is { } archived)
                return archived;
            if (found.Row.IsLeaf(cid))
                found.SetMark(Mark.Whole);
            if (found.Mark is Mark.Whole or Mark.Reached)
                return found.Mark == Mark.Whole ? null : $"the backup lacks a block below {cid}";
            block = await archive.ReadAsync(found.Row, cancellationToken);
        }

        if (block is not { Links: { } links })
            return block is null ? DescribeDamaged(cid) : DescribeUnknown(cid);
        row?.SetMark(Mark.Reached);
        _path.Push(new(row, links));
        return null;
    }

    private FoundRow? Need(Cid cid)
    {
        var found = archive.Index.Find(IndexRow.GetKey(cid));
        if (found is { Mark: Mark.None } first)
        {
            first.SetMark(Mark.Needed);
            archive.Packs[first.Row.Pack].NeededBytes += first.Row.Length;
        }

        return found;
    }

    private sealed class Frame(FoundRow? row, IReadOnlyList<Cid> links)
    {
        public FoundRow? Row => row;

        public IReadOnlyList<Cid> Links => links;

        public int Next { get; set; }

        public bool IsBroken { get; set; }
    }
}
