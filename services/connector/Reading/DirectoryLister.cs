using System.Runtime.CompilerServices;
using Cluster.Contracts;
using Cluster.Contracts.V1;
using Ipld;

namespace Cluster.Connector.Reading;

/// <summary>Lists a directory of a pin from hashed blocks. Only the first block of an entry has its type and size. Thread-safe.</summary>
internal sealed class DirectoryLister(HashedBlockSource blocks, Cid pin)
{
    private const int BatchSize = 256;

    public async Task ListAsync(FileNode directory, Func<ListFilesResponse, Task> onEntry, CancellationToken cancellationToken)
    {
        await foreach (var links in ListLinksAsync(directory, cancellationToken).Chunk(BatchSize))
        {
            // The link to a raw block states its size, and other codecs have neither a size nor a type.
            var cids = links.Select(static link => link.Cid).Where(static cid => cid.Codec == Multicodec.DagPb).ToList();
            await using var read = blocks.ReadManyAsync(pin, cids, cancellationToken).GetAsyncEnumerator(cancellationToken);
            foreach (var link in links)
            {
                var hasNode = link.Cid.Codec == Multicodec.DagPb && await read.MoveNextAsync();
                var node = hasNode ? FileNode.Parse(link.Cid, read.Current.Data) : null;
                var size = node is { IsDirectory: false } ? (ulong)node.Size : link.Cid.Codec == Multicodec.Raw ? link.Size : 0;
                var type = node?.Fields.Type ?? UnixFsType.File;
                await onEntry(new() { Name = link.Name, Cid = link.Cid.ToByteString(), Type = (uint)type, Size = size });
            }
        }
    }

    private static FileNode ParseTable((Cid Cid, byte[] Data) block) =>
        FileNode.Parse(block.Cid, block.Data) is { Fields.Type: UnixFsType.HamtShard } table
            ? table
            : throw new InvalidDataException($"block {block.Cid} is no part of a directory");

    /// <summary>A large directory can have a table for every four entries, so its tables are read in batches too.</summary>
    private async IAsyncEnumerable<DagPbLink> ListLinksAsync(
        FileNode directory, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        var unread = new Stack<Cid>();
        for (var tables = AsyncEnumerable.Repeat(directory, 1); ;)
        {
            await foreach (var (link, name) in tables.SelectMany(static table => table.ListEntries()))
            {
                if (name is null)
                    unread.Push(link.Cid);
                else
                    yield return new(link.Cid, name, link.Size);
            }

            if (unread.Count == 0)
                yield break;
            var batch = Enumerable.Range(0, Math.Min(BatchSize, unread.Count)).Select(_ => unread.Pop()).ToList();
            tables = blocks.ReadManyAsync(pin, batch, cancellationToken).Select(ParseTable);
        }
    }
}
