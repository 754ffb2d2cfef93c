using System.Formats.Tar;
using System.Runtime.CompilerServices;
using Ipld;

namespace Cluster.Connector.Reading;

/// <summary>Writes a DAG as a file, a tar archive or a CAR file. It holds only a few blocks at a time. Thread-safe.</summary>
/// <remarks>Malformed content ends a method with an <see cref="InvalidDataException"/> or an <see cref="IpldDecodeException"/>.</remarks>
public sealed class DagReader(BlockSource source)
{
    private const int DefaultFileMode = 0b110_100_100;
    private const int DefaultDirectoryMode = 0b111_101_101;
    private const int PermissionBits = 0b111_111_111;

    /// <summary>Writes a range of a file, and fetches no block outside that range. A length of 0 means all the rest.</summary>
    public async Task WriteFileAsync(Cid root, long offset, long length, Stream output, CancellationToken cancellationToken)
    {
        var end = length > 0 && length < long.MaxValue - offset ? offset + length : long.MaxValue;
        var file = ParseFile(root, await source(root, cancellationToken));
        await foreach (var part in ReadFileAsync(file, offset, end, cancellationToken))
            await output.WriteAsync(part, cancellationToken);
    }

    /// <summary>Writes a file or a directory as an archive with one top entry.</summary>
    public async Task WriteTarAsync(Cid root, string name, Stream output, CancellationToken cancellationToken)
    {
        var archive = new TarWriter(output, leaveOpen: true);
        await using var stack = new BlockStack<(string Path, bool IsTable)>(source, cancellationToken);
        stack.Push([(root, (name, false))]);
        while (!stack.IsEmpty)
        {
            var (cid, (path, isTable), block) = await stack.PopAsync();
            var node = FileNode.Parse(cid, block) ?? throw new InvalidDataException($"{path} is neither a file nor a directory");
            if (!isTable)
                await WriteEntryAsync(archive, path, node, cancellationToken);
            else if (node.Fields.Type != UnixFsType.HamtShard)
                throw new InvalidDataException($"block {cid} is no part of a directory");
            if (node.IsDirectory)
                stack.Push(node.ListEntries().Select(entry => (entry.Cid, (Combine(path, entry.Name), entry.Name is null))));
        }

        // This writes the end of the archive, which one that has failed must not get.
        await archive.DisposeAsync();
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
        await using var stack = new BlockStack<bool>(source, cancellationToken);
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

    private static FileNode ParseFile(Cid cid, byte[] block) =>
        FileNode.Parse(cid, block) is { IsFile: true } node ? node : throw new InvalidDataException($"block {cid} is no part of a file");

    /// <summary>Returns the path of an entry. A name that would lead out of its directory must not reach an archive.</summary>
    private static string Combine(string directory, string? name) => name switch
    {
        null => directory,
        _ when name is "" or "." or ".." || name.AsSpan().ContainsAny('/', '\0') =>
            throw new InvalidDataException($"{directory} has an entry whose name no file can have"),
        _ => $"{directory}/{name}",
    };

    private async Task WriteEntryAsync(TarWriter archive, string path, FileNode node, CancellationToken cancellationToken)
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
        var mode = (int)(node.Fields.Mode & PermissionBits ?? 0);
        entry.Mode = (UnixFileMode)(mode > 0 ? mode : node.IsDirectory ? DefaultDirectoryMode : DefaultFileMode);
        if (node.Fields.Mtime is ( >= 0 and <= uint.MaxValue and var seconds, _))
            entry.ModificationTime = DateTimeOffset.FromUnixTimeSeconds(seconds);
        await archive.WriteEntryAsync(entry, cancellationToken);
    }

    private async IAsyncEnumerable<ReadOnlyMemory<byte>> ReadFileAsync(
        FileNode root, long from, long to, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        await using var stack = new BlockStack<(long Start, long Size)>(source, cancellationToken);
        var (node, start) = (root, 0L);
        while (true)
        {
            var (first, last) = (Math.Max(from - start, 0), Math.Min(to - start, node.Data.Length));
            if (first < last)
                yield return node.Data[(int)first..(int)last];
            stack.Push(ListParts(node, start).Where(part => part.Range.Start < to && part.Range.Start + part.Range.Size > from));
            if (stack.IsEmpty)
                yield break;
            var (cid, range, block) = await stack.PopAsync();
            (node, start) = (ParseFile(cid, block), range.Start);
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
