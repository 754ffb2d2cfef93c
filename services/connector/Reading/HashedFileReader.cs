using System.Text;
using Cluster.Connector.Blocks;
using Cluster.Connector.BlockStores;
using Cluster.Contracts;
using Cluster.Contracts.V1;
using Ipld;
using KuboRpc;

namespace Cluster.Connector.Reading;

/// <summary>
/// Reads files and directories from hashed blocks. That is the fastest way if the blocks are files. It is also needed if the IPFS daemon
/// would pass a damaged block on, or if it does not have the content. Thread-safe.
/// </summary>
public sealed class HashedFileReader(
    KuboClient kubo, IBlockStore store, HashedBlockSource blocks, BlockTable table, TimeProvider timeProvider)
{
    /// <summary>Passes on the parts of an entry in the form and range of a request, each valid until its task completes.</summary>
    public async Task ReadAsync(ReadFileRequest request, Func<ReadOnlyMemory<byte>, Task> onRead, CancellationToken cancellationToken)
    {
        await using var output = new PartStream(onRead, timeProvider);
        await blocks.WalkAsync(request.Cid.ToCid(), !request.Sharded, reader => WriteAsync(request, reader, output, cancellationToken));
        await output.FlushAsync(cancellationToken);
    }

    /// <summary>Describes an entry. The response is empty for a root that is not UnixFS data.</summary>
    public async Task<StatFileResponse> StatAsync(Cid root, string path, CancellationToken cancellationToken)
    {
        var (cid, node, length) = await ResolveAsync(root, path, cancellationToken);
        if (node is null)
            return path.Length == 0 ? new() : throw FileErrors.NotUnixFs();
        var dagSize = node.Links.Aggregate((ulong)length, static (sum, link) => unchecked(sum + link.Size));
        return new() { Cid = cid.ToByteString(), Directory = node.IsDirectory, Size = GetSize(node), DagSize = dagSize };
    }

    /// <summary>Passes on the entries of a directory, as <see cref="DirectoryLister.ListAsync"/> does. A file has none.</summary>
    public async Task ListAsync(ListFilesRequest request, Func<ListFilesResponse, Task> onEntry, CancellationToken cancellationToken)
    {
        var root = request.Cid.ToCid();
        if ((await ResolveAsync(root, request.Path, cancellationToken)).Node is not { IsDirectory: true } directory)
            return;
        var lister = new DirectoryLister(request.Query ?? new(), (cids, token) => blocks.ReadManyAsync(root, cids, token))
        {
            IsLeaf = cid => table.Find(cid) is { Links.Count: 0 },
            MayEnterAsync = (path, token) => IsAllowedAsync(root, $"{request.Path}/{path}".TrimStart('/'), token),
        };
        await foreach (var entry in lister.ListAsync(directory, cancellationToken))
            await onEntry(entry);
    }

    /// <summary>Returns a path that exists and differs from a missing one only in case or normalization; null if there is none.</summary>
    public async Task<string?> FindSimilarPathAsync(Cid root, string path, CancellationToken cancellationToken)
    {
        var lister = new DirectoryLister(new(), (cids, token) => blocks.ReadManyAsync(root, cids, token));
        var (cid, found) = (root, new List<string>());
        foreach (var name in path.Split('/', StringSplitOptions.RemoveEmptyEntries))
        {
            if (cid.Codec != Multicodec.DagPb
                || FileNode.Parse(cid, await ReadBlockAsync(cid, cancellationToken)) is not { IsDirectory: true } directory)
            {
                return null;
            }

            var exact = await new DagReader(ReadBlockAsync).FindAsync(directory, Encoding.UTF8.GetBytes(name), cancellationToken);
            var folded = SimilarNames.Fold(name);
            var link = exact.IsDefined ? new(exact, name, 0) : await lister.ReadLinksAsync(directory, cancellationToken)
                .SelectMany(static links => links).FirstOrDefaultAsync(each => SimilarNames.Fold(each.Name) == folded, cancellationToken);
            if (!link.Cid.IsDefined)
                return null;
            cid = link.Cid;
            found.Add(link.Name);
        }

        return string.Join('/', found);

        Task<byte[]> ReadBlockAsync(Cid wanted, CancellationToken token) => blocks.Read(root, [wanted], token)[0];
    }

    private static ulong GetSize(FileNode node) => node.IsDirectory ? 0 : (ulong)node.Size;

    private async Task<bool> IsAllowedAsync(Cid root, string path, CancellationToken cancellationToken)
    {
        try
        {
            await store.RequireNotBlockedAsync(root, path, cancellationToken);
            return true;
        }
        catch (KuboResponseException error) when (error.Cause == KuboErrorCause.Blocked)
        {
            return false;
        }
    }

    private async Task WriteAsync(ReadFileRequest request, DagReader reader, Stream output, CancellationToken cancellationToken)
    {
        var root = request.Cid.ToCid();
        if (request.Car)
        {
            await store.RequireNotBlockedAsync(root, "", cancellationToken);
            await reader.WriteCarAsync(root, GetLinksAsync, output, cancellationToken);
            return;
        }

        var (entry, node, _) = await ResolveAsync(root, request.Path, cancellationToken);
        var name = Path.GetFileName($"{root}/{request.Path}".TrimEnd('/'));
        await (node switch
        {
            null => throw FileErrors.NotUnixFs(),
            _ when request.Tar => reader.WriteTarAsync(entry, name, output, cancellationToken),
            { IsDirectory: true } => throw FileErrors.IsDirectory(),
            _ => reader.WriteRangeAsync(node, request.Offset, request.Length, output, cancellationToken),
        });

        async Task<IReadOnlyList<Cid>> GetLinksAsync(Cid cid, byte[] block)
        {
            if (BlockLinks.Read(cid.Codec, block) is { } links)
                return links;
            await StoreForKuboAsync(cid, block, cancellationToken);
            return await kubo.GetLinksAsync(cid, cancellationToken);
        }
    }

    /// <summary>Returns the entry at a path, with its node if it is UnixFS data, and the length of its block.</summary>
    private async Task<(Cid Cid, FileNode? Node, int Length)> ResolveAsync(Cid root, string path, CancellationToken cancellationToken)
    {
        await store.RequireNotBlockedAsync(root, path, cancellationToken);
        var (cid, names) = (root, new Queue<string>(path.Split('/', StringSplitOptions.RemoveEmptyEntries)));
        while (cid.IsDefined)
        {
            var block = await ReadBlockAsync(cid, cancellationToken);
            var node = FileNode.Parse(cid, block);
            if (names.Count == 0)
                return (cid, node, block.Length);
            if (node is null)
            {
                // Only Kubo can follow a path through another codec.
                await StoreForKuboAsync(cid, block, cancellationToken);
                (cid, names) = ((await kubo.StatFileAsync(cid, string.Join('/', names), fetches: true, cancellationToken)).Cid, []);
            }
            else
            {
                var name = Encoding.UTF8.GetBytes(names.Dequeue());
                cid = node.IsDirectory ? await new DagReader(ReadBlockAsync).FindAsync(node, name, cancellationToken) : default;
            }
        }

        throw FileErrors.PathNotFound(path);

        Task<byte[]> ReadBlockAsync(Cid wanted, CancellationToken token) => blocks.Read(root, [wanted], token)[0];
    }

    /// <summary>Makes sure that the IPFS daemon has the right bytes of a block that it is about to decode.</summary>
    private async Task StoreForKuboAsync(Cid cid, byte[] block, CancellationToken cancellationToken)
    {
        if (await kubo.ReadLocalBlockAsync(cid, cancellationToken) is not { } stored)
            await kubo.PutBlockAsync(new(cid, block), cancellationToken);
        else if (!stored.AsSpan().SequenceEqual(block))
            throw new IOException($"block {cid} is corrupt on this peer. Try again when it has been healed");
    }
}
