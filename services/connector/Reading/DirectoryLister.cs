using System.Runtime.CompilerServices;
using Cluster.Contracts;
using Cluster.Contracts.V1;
using Google.Protobuf;
using Ipld;

namespace Cluster.Connector.Reading;

/// <summary>
/// Lists a directory from its blocks, depth first. Only the first block of an entry has its type and size, and a request for each would be
/// too slow. The lister therefore reads the next few hundred blocks together, whichever directories they belong to. For one listing only.
/// </summary>
/// <param name="query">The selection and the order.</param>
/// <param name="readMany">Reads blocks in their order.</param>
internal sealed class DirectoryLister(
    ListingQuery query, Func<IReadOnlyList<Cid>, CancellationToken, IAsyncEnumerable<(Cid Cid, byte[] Data)>> readMany)
{
    private const int FirstBatch = 128;
    private const int MaxBatch = 512;
    private const int MaxPending = 100_000;
    private const uint ModeBits = 0b111_111_111_111;

    /// <summary>What is left to do, with the next item on top.</summary>
    private readonly Stack<Item> _pending = new();
    private readonly Predicate<string> _isWanted = query.Filter.Length > 0 ? SimilarNames.CreateFilter(query.Filter) : static _ => true;

    /// <summary>Returns whether a block is known to have no links, so that a search need not read it.</summary>
    public Predicate<Cid> IsLeaf { get; init; } = static _ => false;

    /// <summary>Returns whether the entries of a subdirectory may be listed, given its path.</summary>
    public Func<string, CancellationToken, Task<bool>> MayEnterAsync { get; init; } = static (_, _) => Task.FromResult(true);

    /// <summary>Streams the entries. An empty response precedes each read, as a sign of life during a search that finds nothing.</summary>
    /// <exception cref="InvalidDataException">A directory is malformed, or lacks the entry after which the listing begins.</exception>
    public async IAsyncEnumerable<ListFilesResponse> ListAsync(
        FileNode directory, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        Push(Open(new(null, default) { After = [.. query.After.Select(static name => name.Memory)] }, directory));
        for (var (sent, batch) = (0L, FirstBatch); _pending.TryPeek(out var next);)
        {
            if (next.Result is not { } result)
            {
                yield return new();
                if (next.Node is null)
                {
                    await ReadNextAsync(batch, cancellationToken);
                    batch = Math.Min(2 * batch, MaxBatch);
                    continue;
                }

                // An order by name needs all tables of a large directory first.
                var links = new List<DagPbLink>();
                await foreach (var found in ReadLinksAsync(_pending.Pop().Node!, cancellationToken))
                {
                    links.AddRange(found);
                    yield return new();
                }

                Push(Expand(next, links));
                continue;
            }

            _pending.Pop();
            if (++sent == query.Limit)
            {
                result.Position.Add(next.Entry!.ListNames().Select(static name => ByteString.CopyFrom(name.Span)));
                _pending.Clear();
            }

            result.Directory = next.Entry!.Parent?.Path ?? "";
            yield return result;
        }
    }

    /// <summary>Streams the links of a directory in batches, in no particular order. A large one has a table for every few.</summary>
    public async IAsyncEnumerable<List<DagPbLink>> ReadLinksAsync(
        FileNode directory, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        var unread = new Stack<Cid>();
        for (var tables = AsyncEnumerable.Repeat(directory, 1); ;)
        {
            var links = new List<DagPbLink>();
            await foreach (var (link, name) in tables.SelectMany(static table => table.ListEntries()))
            {
                if (name is null)
                    unread.Push(link.Cid);
                else
                    links.Add(new(link.Cid, name, link.Size));
            }

            yield return links;
            if (unread.Count == 0)
                yield break;
            var batch = Enumerable.Range(0, Math.Min(MaxBatch, unread.Count)).Select(_ => unread.Pop()).ToList();
            tables = readMany(batch, cancellationToken).Select(static block => ParseTable(block.Cid, block.Data));
        }
    }

    private static FileNode ParseTable(Cid cid, byte[] block) => FileNode.Parse(cid, block) is { Fields.Type: UnixFsType.HamtShard } table
        ? table
        : throw new InvalidDataException($"block {cid} is no part of a directory");

    private static Item Describe(Item item, UnixFsType type, ulong size) =>
        item with { Result = new() { Name = item.Entry!.Link.Name, Cid = item.Cid.ToByteString(), Type = (uint)type, Size = size } };

    private Item Describe(Item item, FileNode? node)
    {
        var described = Describe(item, node?.Fields.Type ?? UnixFsType.File, node is { IsDirectory: false } ? (ulong)node.Size : 0);
        if (query.Attributes && node?.Fields.Mode is { } mode)
            described.Result!.Mode = mode & ModeBits;
        if (query.Attributes && node?.Fields.Mtime is var (seconds, nanoseconds))
        {
            described.Result!.ModifySeconds = seconds;
            described.Result.ModifyNanos = nanoseconds ?? 0;
        }

        return described;
    }

    private void Push(IEnumerable<Item> items)
    {
        foreach (var item in items.Reverse())
            _pending.Push(item);
    }

    /// <summary>Reads the blocks of the next items, and replaces each item with what its block contains.</summary>
    private async Task ReadNextAsync(int count, CancellationToken cancellationToken)
    {
        var (taken, cids, replaced) = (new List<Item>(), new List<Cid>(), new List<Item>());
        while (cids.Count < count && taken.Count < 8 * count && _pending.TryPop(out var item))
        {
            taken.Add(item);
            if (item.IsUnread)
                cids.Add(item.Cid);
        }

        await using var blocks = readMany(cids, cancellationToken).GetAsyncEnumerator(cancellationToken);
        foreach (var item in taken)
        {
            if (!item.IsUnread || !await blocks.MoveNextAsync())
            {
                replaced.Add(item);
                continue;
            }

            var node = item.IsTable ? ParseTable(item.Cid, blocks.Current.Data) : FileNode.Parse(item.Cid, blocks.Current.Data);
            var opens = item.IsTable || (query.Recursive && node is { IsDirectory: true });
            if (opens && replaced.Count > 0 && _pending.Count + replaced.Count > MaxPending)
            {
                // It is read again when its turn has come, so that the memory stays bounded.
                replaced.Add(item);
                continue;
            }

            if (item.IsListed)
                replaced.Add(Describe(item, node));
            if (opens && (item.IsTable || await MayEnterAsync(item.Entry!.Path, cancellationToken)))
                replaced.AddRange(Open(item, node!));
        }

        Push(replaced);
    }

    private IEnumerable<Item> Open(Item item, FileNode node) =>
        query.Sorted && node.Fields.Type == UnixFsType.HamtShard ? [item with { Node = node }] : Expand(item, node);

    private IEnumerable<Item> Expand(Item directory, List<DagPbLink> links)
    {
        links.Sort(static (first, second) => first.NameBytes.Span.SequenceCompareTo(second.NameBytes.Span));

        // This sort is stable, so names with the same key have the same order on every page.
        IEnumerable<DagPbLink> ordered =
            query.NaturalOrder ? links.OrderBy(static link => SimilarNames.GetNaturalKey(link.Name), StringComparer.Ordinal) : links;
        return Select(directory, [.. ordered.Select(static link => (link, false))], default);
    }

    private IEnumerable<Item> Expand(Item directory, FileNode node)
    {
        var links = node.ListEntries()
            .Select(static entry => (Link: new DagPbLink(entry.Link.Cid, entry.Name ?? "", entry.Link.Size), IsTable: entry.Name is null));
        if (query.Sorted)
            return Expand(directory, [.. links.Select(static entry => entry.Link)]);
        var table = directory.After is [var name, ..] && node.Find(name.Span, directory.Depth) is (var cid, true) ? cid : default;
        return Select(directory, [.. links], table);
    }

    /// <summary>Returns the items for the links of a directory or a table, from the position of the previous page on.</summary>
    private IEnumerable<Item> Select(Item directory, List<(DagPbLink Link, bool IsTable)> links, Cid tableOfPosition)
    {
        var start = directory.After is not [var name, ..] ? 0 : links.FindLastIndex(
            each => each.IsTable ? each.Link.Cid == tableOfPosition : each.Link.NameBytes.Span.SequenceEqual(name.Span));
        if (start < 0)
            throw new InvalidDataException("the page token belongs to another listing");
        for (var index = start; index < links.Count; index++)
        {
            var ((link, isTable), after) = (links[index], index == start ? directory.After : []);
            if (isTable)
            {
                yield return new(directory.Entry, link.Cid) { Depth = directory.Depth + 1, After = after };
                continue;
            }

            // The link to a raw block states its size, and other codecs have neither a size nor a type.
            var (isListed, hasNode) = (after.Length == 0 && _isWanted(link.Name), link.Cid.Codec == Multicodec.DagPb);
            if (!isListed && !(query.Recursive && hasNode && !IsLeaf(link.Cid)))
                continue;
            var item = new Item(new(directory.Entry, link), link.Cid) { IsListed = isListed, After = [.. after.Skip(1)] };
            yield return hasNode ? item : Describe(item, UnixFsType.File, link.Cid.Codec == Multicodec.Raw ? link.Size : 0);
        }
    }

    /// <summary>An entry below the listed directory.</summary>
    private sealed class Entry(Entry? parent, DagPbLink link)
    {
        private const int MaxPathBytes = 64 << 10;

        private readonly int _pathBytes = (parent?._pathBytes ?? 0) + link.NameBytes.Length + 1;

        public Entry? Parent => parent;

        public DagPbLink Link => link;

        public string Path => field ??= _pathBytes <= MaxPathBytes
            ? string.Join('/', ListNames().Select(static name => FileNameText.FromBytes(name.Span)))
            : throw new InvalidDataException($"a path has more than {MaxPathBytes} bytes");

        public Stack<ReadOnlyMemory<byte>> ListNames()
        {
            var names = new Stack<ReadOnlyMemory<byte>>();
            for (var entry = this; entry is not null; entry = entry.Parent)
                names.Push(entry.Link.NameBytes);
            return names;
        }
    }

    /// <summary>An entry, or a table of a large directory. A table has the entry of its directory, which is null for the top.</summary>
    private sealed record Item(Entry? Entry, Cid Cid)
    {
        /// <summary>For a table, the number of tables above it.</summary>
        public int Depth { get; init; }

        /// <summary>The names that lead from this directory to the last entry of the previous page.</summary>
        public ReadOnlyMemory<byte>[] After { get; init; } = [];

        /// <summary>Whether the entry itself belongs to the listing. Otherwise only those below it may.</summary>
        public bool IsListed { get; init; }

        /// <summary>The first block of a large directory whose entries are yet to be read and sorted.</summary>
        public FileNode? Node { get; init; }

        public ListFilesResponse? Result { get; init; }

        public bool IsTable => Depth > 0;

        public bool IsUnread => Node is null && Result is null;
    }
}
