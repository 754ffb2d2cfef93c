using System.Formats.Tar;
using System.Runtime.CompilerServices;

namespace Ipld;

/// <summary>Writes a DAG as a file, a tar archive or a CAR file. It holds only a few blocks at a time. Thread-safe.</summary>
/// <remarks>Malformed content ends a method with an <see cref="InvalidDataException"/> or an <see cref="IpldDecodeException"/>.</remarks>
/// <param name="source">Returns the bytes of a block.</param>
/// <param name="readAhead">The number of blocks that are requested at once. With 1 they are requested in depth-first order.</param>
public sealed class DagReader(Func<Cid, CancellationToken, Task<byte[]>> source, int readAhead = 4)
{
    private const int DefaultFileMode = 0b110_100_100;
    private const int DefaultDirectoryMode = 0b111_101_101;
    private const int PermissionBits = 0b111_111_111;

    private BlockBatchSource? _batches;

    /// <summary>Limits the read-ahead within one file further. Set it before the first walk.</summary>
    public int MaxPartsAhead { get; set; } = int.MaxValue;

    /// <summary>Receives each block below the first one of a file when its bytes have been written, so that it can be reused.</summary>
    public Action<byte[]>? OnPartWritten { get; set; }

    /// <summary>Returns a reader that requests many blocks together, which suits a source with a long round trip.</summary>
    public static DagReader FromBatches(BlockBatchSource source, int readAhead) =>
        new((cid, cancellationToken) => source([cid], cancellationToken)[0], readAhead) { _batches = source };

    /// <summary>Returns the CID of a directory's entry, which is undefined if the name is absent. It fetches only tables.</summary>
    public async Task<Cid> FindAsync(FileNode directory, ReadOnlyMemory<byte> name, CancellationToken cancellationToken)
    {
        for (var depth = 0; ; depth++)
        {
            var (cid, isTable) = directory.Find(name.Span, depth);
            if (!isTable)
                return cid;
            directory = ParseTable(cid, await source(cid, cancellationToken));
        }
    }

    /// <summary>Writes a range of a file, and fetches no block outside that range. A length of 0 means all the rest.</summary>
    public async Task WriteFileAsync(Cid root, long offset, long length, Stream output, CancellationToken cancellationToken) =>
        await WriteRangeAsync(ParseFile(root, await source(root, cancellationToken)), offset, length, output, cancellationToken);

    /// <summary>Does what <see cref="WriteFileAsync"/> does for a file whose first block the caller has read already.</summary>
    public async Task WriteRangeAsync(FileNode file, long offset, long length, Stream output, CancellationToken cancellationToken)
    {
        var end = length > 0 && length < long.MaxValue - offset ? offset + length : long.MaxValue;
        await foreach (var part in ReadFileAsync(file, offset, end, cancellationToken))
            await output.WriteAsync(part, cancellationToken);
    }

    /// <summary>Writes a file or a directory as an archive with one top entry.</summary>
    public async Task WriteTarAsync(Cid root, string name, Stream output, CancellationToken cancellationToken)
    {
        if (await WriteTarUntilBadNameAsync(root, name, output, cancellationToken) is { } error)
            throw new InvalidDataException(error);
    }

    /// <summary>Writes an archive as <see cref="WriteTarAsync"/> does, but stops between two entries at a name that is unsafe.</summary>
    /// <returns>Null if the archive is complete, and otherwise the reason why it has no end.</returns>
    public async Task<string?> WriteTarUntilBadNameAsync(Cid root, string name, Stream output, CancellationToken cancellationToken)
    {
        var archive = new TarWriter(output, leaveOpen: true);
        var error = await VisitAsync(
            root, name, (path, node) => WriteEntryAsync(archive, output, path, node, cancellationToken), cancellationToken);

        // This writes the end of the archive, which one that has failed must not get.
        if (error is null)
            await archive.DisposeAsync();
        return error;
    }

    /// <summary>Visits a root and the entries below it, depth first. Their paths begin with <paramref name="name"/>.</summary>
    /// <returns>Null if all were visited, and otherwise a text about the unsafe name at which the walk has stopped.</returns>
    public async Task<string?> VisitAsync(
        Cid root, string name, Func<string, FileNode, Task> visitAsync, CancellationToken cancellationToken)
    {
        await using var stack = new BlockStack<(string Directory, string? Name)>(FetchBatch, readAhead, cancellationToken);
        stack.Push([(root, ("", name))]);
        for (var isTop = true; !stack.IsEmpty; isTop = false)
        {
            var (cid, (directory, entryName), block) = await stack.PopAsync();
            if ((isTop ? name : Combine(directory, entryName, name.Length)) is not { } path)
                return $"{directory} has an entry whose name no file can have";
            var node = FileNode.Parse(cid, block) ?? throw new InvalidDataException($"{path} is neither a file nor a directory");
            if (entryName is not null)
                await visitAsync(path, node);
            else if (node.Fields.Type != UnixFsType.HamtShard)
                throw new InvalidDataException($"block {cid} is no part of a directory");
            if (node.IsDirectory)
                stack.Push(node.ListEntries().Select(entry => (entry.Link.Cid, (path, entry.Name))));
        }

        return null;
    }

    /// <summary>Returns the entries of a directory in the order in which they are stored, and fetches only its own tables.</summary>
    public async IAsyncEnumerable<DagPbLink> ListAsync(FileNode directory, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        await using var stack = new BlockStack<bool>(FetchBatch, readAhead, cancellationToken);
        for (var node = directory; ;)
        {
            var entries = node.ListEntries().ToList();
            foreach (var (link, name) in entries)
            {
                if (name is not null)
                    yield return new(link.Cid, name, link.Size);
            }

            stack.Push(entries.Where(static entry => entry.Name is null).Select(static entry => (entry.Link.Cid, true)));
            if (stack.IsEmpty)
                yield break;
            var (cid, _, block) = await stack.PopAsync();
            node = ParseTable(cid, block);
        }
    }

    /// <summary>Writes each block below a root once.</summary>
    /// <param name="root">The root.</param>
    /// <param name="getLinks">Returns the links of a block that is not raw.</param>
    /// <param name="output">Receives the CAR file.</param>
    /// <param name="cancellationToken">Ends the walk.</param>
    public async Task WriteCarAsync(
        Cid root, Func<Cid, byte[], Task<IReadOnlyList<Cid>>> getLinks, Stream output, CancellationToken cancellationToken)
    {
        await CarWriter.WriteHeaderAsync(output, [root], cancellationToken);
        await using var stack = new BlockStack<bool>(FetchBatch, readAhead, cancellationToken);
        HashSet<Cid> seen = [root];
        stack.Push([(root, true)]);
        while (!stack.IsEmpty)
        {
            var (cid, _, block) = await stack.PopAsync();
            await CarWriter.WriteBlockAsync(output, cid, block, cancellationToken);
            if (cid.Codec != Multicodec.Raw)
                stack.Push((await getLinks(cid, block)).Where(seen.Add).Select(link => (link, true)));
        }
    }

    private static FileNode ParseTable(Cid cid, byte[] block) => FileNode.Parse(cid, block) is { Fields.Type: UnixFsType.HamtShard } table
        ? table
        : throw new InvalidDataException($"block {cid} is no part of a directory");

    private static FileNode ParseFile(Cid cid, byte[] block) =>
        FileNode.Parse(cid, block) is { IsFile: true } node ? node : throw new InvalidDataException($"block {cid} is no part of a file");

    /// <summary>
    /// Returns the path of an entry; null if its name must not reach an archive. Kubo accepts names such as <c>../file</c> that stay below
    /// the top entry, so those are resolved.
    /// </summary>
    private static string? Combine(string directory, string? name, int topLength)
    {
        if (name is null)
            return directory;
        while (name.StartsWith("../", StringComparison.Ordinal) && directory.Length > topLength)
            (directory, name) = (directory[..directory.LastIndexOf('/')], name[3..]);
        return name is "" or "." or ".." || name.AsSpan().ContainsAny('/', '\0') ? null : $"{directory}/{name}";
    }

    private IReadOnlyList<Task<byte[]>> FetchBatch(IReadOnlyList<Cid> cids, CancellationToken cancellationToken) =>
        _batches?.Invoke(cids, cancellationToken) ?? [.. cids.Select(cid => source(cid, cancellationToken))];

    private async Task WriteEntryAsync(TarWriter archive, Stream output, string path, FileNode node, CancellationToken cancellationToken)
    {
        await using var content = node.IsFile ? new SizedStream(ReadFileAsync(node, 0, long.MaxValue, cancellationToken), node.Size) : null;
        var entry = node switch
        {
            { IsFile: true } => new PaxTarEntry(TarEntryType.RegularFile, path) { DataStream = content },
            { IsDirectory: true } => new PaxTarEntry(TarEntryType.Directory, path),
            { Fields.Type: UnixFsType.Symlink, Data.IsEmpty: false } =>
                new PaxTarEntry(TarEntryType.SymbolicLink, path) { LinkName = FileNameText.FromBytes(node.Data.Span) },
            _ => throw new InvalidDataException($"{path} is neither a file nor a directory"),
        };
        var mode = (int?)(node.Fields.Mode & PermissionBits);
        entry.Mode = (UnixFileMode)(mode ?? (node.IsDirectory ? DefaultDirectoryMode : DefaultFileMode));
        if (node.Fields.Mtime is ( >= 0 and <= uint.MaxValue and var seconds, var nanoseconds))
            entry.ModificationTime = DateTimeOffset.FromUnixTimeSeconds(seconds).AddTicks((long?)nanoseconds / 100 ?? 0);
        if (ExactTarNames.AreNeeded(entry))
            await ExactTarNames.WriteAsync(entry, output, cancellationToken);
        else
            await archive.WriteEntryAsync(entry, cancellationToken);
    }

    private async IAsyncEnumerable<ReadOnlyMemory<byte>> ReadFileAsync(
        FileNode root, long from, long to, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        if (root.Links.Count + root.Fields.BlockSizes.Count == 0)
        {
            // Most files have one block, and need no walk.
            if (from < Math.Min(to, root.Data.Length))
                yield return root.Data[(int)from..(int)Math.Min(to, root.Data.Length)];
            yield break;
        }

        byte[]? current = null;
        await using var stack = new BlockStack<(long Start, long Size)>(FetchBatch, Math.Min(readAhead, MaxPartsAhead), cancellationToken)
        {
            GetSize = static range => range.Size,
        };
        var (node, start) = (root, 0L);
        while (true)
        {
            var (first, last) = (Math.Max(from - start, 0), Math.Min(to - start, node.Data.Length));
            if (first < last)
                yield return node.Data[(int)first..(int)last];
            stack.Push(ListParts(node, start).Where(part => part.Range.Start < to && part.Range.Start + part.Range.Size > from));
            if (current is not null)
                OnPartWritten?.Invoke(current);
            if (stack.IsEmpty)
                yield break;
            var (cid, range, block) = await stack.PopAsync();
            current = block;
            node = ParseFile(cid, block);
            start = range.Start;
            if (node.Size != range.Size)
                throw new InvalidDataException($"block {cid} has another size than the block above it states");
        }
    }

    private static IEnumerable<(Cid Cid, (long Start, long Size) Range)> ListParts(FileNode node, long start)
    {
        if (node.Links.Count != node.Fields.BlockSizes.Count || node.Size > long.MaxValue - start)
            throw new InvalidDataException("a block of a file states impossible sizes");
        start += node.Data.Length;
        foreach (var (link, size) in node.Links.Zip(node.Fields.BlockSizes))
        {
            yield return (link.Cid, (start, (long)size));
            start += (long)size;
        }
    }
}
