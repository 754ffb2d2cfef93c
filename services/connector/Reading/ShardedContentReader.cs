using System.IO.Pipelines;
using Cluster.Connector.Healing;
using Cluster.Contracts;
using Cluster.Contracts.V1;
using Ipld;
using KuboRpc;

namespace Cluster.Connector.Reading;

/// <summary>
/// Reads sharded content, which may be larger than this machine's disk. The IPFS daemon would store every block that it fetches, so the
/// blocks that it lacks are requested from the other peers instead. Thread-safe.
/// </summary>
/// <param name="kubo">The local IPFS daemon.</param>
/// <param name="repository">Its blocks.</param>
/// <param name="fetchFromPeers">Returns a verified block, given its CID and that of its pin; null if no peer sends it.</param>
public sealed class ShardedContentReader(
    KuboClient kubo, IBlockRepository repository, Func<Cid, Cid, CancellationToken, Task<byte[]?>> fetchFromPeers)
{
    private const int PartBytes = 256 << 10;

    /// <summary>Passes on the parts of an entry in the form and range of a request, each valid until its task completes.</summary>
    /// <param name="request">The request.</param>
    /// <param name="entry">The CID that its path leads to.</param>
    /// <param name="onRead">Receives the parts.</param>
    /// <param name="cancellationToken">Ends the read.</param>
    public async Task ReadAsync(
        ReadFileRequest request, Cid entry, Func<ReadOnlyMemory<byte>, Task> onRead, CancellationToken cancellationToken)
    {
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        var pipe = new Pipe(new PipeOptions(minimumSegmentSize: PartBytes, pauseWriterThreshold: 4 * PartBytes));
        var writing = WriteAsync(request, entry, pipe.Writer, ended.Token);
        try
        {
            for (ReadResult read = default; !read.IsCompleted; pipe.Reader.AdvanceTo(read.Buffer.End))
            {
                read = await pipe.Reader.ReadAsync(cancellationToken);
                foreach (var part in read.Buffer)
                {
                    if (!part.IsEmpty)
                        await onRead(part);
                }
            }

            await writing;
        }
        finally
        {
            await ended.CancelAsync();
            await writing.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            await pipe.Reader.CompleteAsync();
        }
    }

    private async Task WriteAsync(ReadFileRequest request, Cid entry, PipeWriter pipe, CancellationToken cancellationToken)
    {
        var root = request.Cid.ToCid();
        var reader = new DagReader((cid, token) => GetBlockAsync(cid, root, token));
        await using var output = pipe.AsStream();
        if (request.Car)
            await reader.WriteCarAsync(root, GetLinksAsync, output, cancellationToken);
        else if (request.Tar)
            await reader.WriteTarAsync(entry, Path.GetFileName($"{root}/{request.Path}".TrimEnd('/')), output, cancellationToken);
        else
            await reader.WriteFileAsync(entry, request.Offset, request.Length, output, cancellationToken);

        Task<IReadOnlyList<Cid>> GetLinksAsync(Cid cid, byte[] block) => repository.GetLinksAsync(new(cid, block), cancellationToken);
    }

    private async Task<byte[]> GetBlockAsync(Cid cid, Cid root, CancellationToken cancellationToken)
    {
        var local = await repository.ReadAsync(cid, cancellationToken);
        if (local is not null && BlockHash.Matches(cid, local) != false)
            return local;
        if (await fetchFromPeers(cid, root, cancellationToken) is { } remote)
            return remote;

        // Peers of older versions send no blocks, and neither do those that do not trust this one. Their IPFS daemons do.
        return local is null
            ? await kubo.GetBlockAsync(cid, cancellationToken)
            : throw new InvalidDataException($"block {cid} is corrupt here, and no other peer has sent it");
    }
}
