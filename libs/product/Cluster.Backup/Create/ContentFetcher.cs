using Ipld;

namespace Cluster.Backup;

/// <summary>A pin that the backup does not have whole.</summary>
internal sealed class IncompletePin(Cid cid, Dag content)
{
    public Cid Cid => cid;

    public Dag Content => content;

    public bool IsSharded => cid != content.Root;

    /// <summary>Why a block could not be fetched; null if nothing has failed.</summary>
    public PinProblem? Problem { get; private set; }

    /// <summary>
    /// Whether it is no use to ask for more. A pin that has lost one block still gets the others. The shards of a sharded file have asked
    /// for theirs already.
    /// </summary>
    public bool IsGivenUp => Problem is not null && (Problem.Kind != ProblemKind.Failed || IsSharded);

    public void Fail(ProblemKind kind, string reason)
    {
        if (Problem is null || kind == ProblemKind.Removed)
            Problem = new(cid, kind, reason);
    }
}

/// <summary>
/// Fetches the blocks that a group of pins lacks, in batches that span pins. It gives no verdict: <see cref="DagWalker"/> does that
/// afterwards. Not thread-safe.
/// </summary>
internal sealed class ContentFetcher(IBackupSource source, Archive archive, PackWriter writer, Action reportProgress)
{
    public const int BatchSize = 1000;

    /// <summary>Forgetting visited blocks only repeats some work, and keeps the memory bounded.</summary>
    private const int MaxVisited = 100_000;

    private readonly Stack<OpenBlock> _open = new();
    private readonly List<OpenBlock> _wanted = [];
    private readonly HashSet<(IncompletePin? Pin, bool IsRecursive, UInt128 Key)> _visited = [];

    /// <summary>The progress of the running fetch, in pins and their fractions; 0 if none is running.</summary>
    public double Progress { get; private set; }

    /// <param name="pins">The pins.</param>
    /// <param name="asksForEachPin">Whether a shared block is requested for each of its pins, whose holders may differ.</param>
    /// <param name="cancellationToken">Cancels the work.</param>
    public async Task FetchAsync(IReadOnlyList<IncompletePin> pins, bool asksForEachPin, CancellationToken cancellationToken)
    {
        _visited.Clear();
        foreach (var pin in pins.Reverse())
            _open.Push(new(pin, pin.Content.Root, Share: 1));
        while (_open.Count > 0)
        {
            while (_wanted.Count < BatchSize && _open.TryPop(out var next))
            {
                cancellationToken.ThrowIfCancellationRequested();
                if (!next.Pin.IsGivenUp && await VisitAsync(next, asksForEachPin ? next.Pin : null, cancellationToken))
                    Progress += next.Share;
            }

            if (_wanted.Count > 0)
                await RequestAsync(asksForEachPin, cancellationToken);
        }

        Progress = 0;
    }

    private static Block? Check(IncompletePin pin, Cid cid, FetchedBlock fetched)
    {
        if (fetched.Failure is var (kind, reason))
        {
            pin.Fail(kind, reason);
        }
        else if (!Block.Matches(cid, fetched.Data.Span))
        {
            pin.Fail(ProblemKind.Failed, $"the bytes that the cluster has sent cannot be verified against the CID {cid}");
        }
        else
        {
            var block = Decode(cid, fetched, pin.Content.IsRecursive);
            if (PackFormat.Measure(block) <= PackFormat.MaxEntrySize)
                return block;
            pin.Fail(ProblemKind.Failed, $"the block {cid} has more than {PackFormat.MaxEntrySize} bytes");
        }

        return null;
    }

    /// <summary>Prefers our own decoder. The cluster does not look for the links of a direct pin, so those may stay unknown.</summary>
    private static Block Decode(Cid cid, FetchedBlock fetched, bool isRecursive)
    {
        var decoded = Block.Decode(cid, fetched.Data);
        return !Block.IsDecodable(cid) || (decoded.Links is null && fetched.IsListed && isRecursive)
            ? Block.FromList(cid, fetched.Data, fetched.Links, isCertain: isRecursive)
            : decoded;
    }

    /// <summary>Queues a missing block, or the links of a stored one. Returns true if there was nothing to queue.</summary>
    private async ValueTask<bool> VisitAsync(OpenBlock open, IncompletePin? scope, CancellationToken cancellationToken)
    {
        var (pin, cid, share) = open;
        var key = IndexRow.GetKey(cid);
        var block = Block.GetInline(cid);
        var found = block is null ? archive.Index.Find(key) : null;
        if (found is { } stored && (stored.Row.IsLeaf(cid) || stored.Mark == Mark.Whole || !pin.Content.IsRecursive))
            return true;
        if (_visited.Count == MaxVisited)
            _visited.Clear();
        if (!_visited.Add((scope, pin.Content.IsRecursive, key)))
            return true;
        if (found is { } node)
            block = await archive.ReadAsync(node.Row, cancellationToken);
        if (block is null || (block.Value.Links is null && found is not null))
        {
            _wanted.Add(open);
            return false;
        }

        if (!pin.Content.IsRecursive || !block.Value.HasLinks)
            return true;
        foreach (var link in block.Value.Divide(share).Reverse())
            _open.Push(new(pin, link.Cid, link.Share));
        return false;
    }

    private async Task RequestAsync(bool asksForEachPin, CancellationToken cancellationToken)
    {
        var requests = _wanted.ConvertAll(static wanted => new BlockRequest(wanted.Pin.Content.Root, wanted.Cid));
        var (added, nodes) = (new HashSet<Cid>(), new bool[requests.Count]);
        await foreach (var fetched in source.ReadBlocksAsync(requests, cancellationToken))
        {
            if ((uint)fetched.Index >= requests.Count)
                throw new BackupException("the peer has sent a block that was not requested. Try another peer with --host");
            var (pin, cid, share) = _wanted[fetched.Index];
            if (Check(pin, cid, fetched) is not { } block)
                continue;

            // A block is stored again when its links become known, but never the other way round.
            if (block.Links is null ? archive.Index.Find(IndexRow.GetKey(cid)) is null : added.Add(cid.ToV1()))
                await writer.AddAsync(block, cancellationToken);
            nodes[fetched.Index] = block.Links is [_, ..] && pin.Content.IsRecursive;
            Progress += nodes[fetched.Index] ? 0 : share;
            reportProgress();
        }

        // The new nodes are read again when their turn comes, because all their links together may not fit in memory.
        for (var i = nodes.Length - 1; i >= 0; i--)
        {
            if (!nodes[i])
                continue;
            _visited.Remove((asksForEachPin ? _wanted[i].Pin : null, true, IndexRow.GetKey(_wanted[i].Cid)));
            _open.Push(_wanted[i]);
        }

        _wanted.Clear();
    }

    /// <summary>A block that has yet to be handled, and the fraction of its pin that it and the blocks below it make up.</summary>
    private readonly record struct OpenBlock(IncompletePin Pin, Cid Cid, double Share);
}
