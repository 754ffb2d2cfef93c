using Cluster.Contracts;
using Cluster.Gateway.Clients;
using Cluster.Hosting.PublicApi;
using Grpc.Core;
using Ipld;

namespace Cluster.Gateway.Folders;

/// <summary>
/// The blocks that one request reads and makes. It reads a block only if a pin of the caller leads to it, so a new version can link
/// nothing of other users. Not thread-safe.
/// </summary>
internal sealed class FolderBlocks(ServiceClients peer) : IBlockSink
{
    private const int MaxCachedBytes = 32 << 20;
    private const int MaxNewBytes = 64 << 20;
    private const int MaxNewBlocks = 200_000;
    private const int MaxLinks = 2 << 20;

    private readonly Dictionary<Cid, Cid> _pins = [];
    private readonly Dictionary<Cid, byte[]> _cached = [];
    private readonly Dictionary<Cid, byte[]> _made = [];
    private int _cachedBytes;
    private int _madeBytes;

    public FolderReader Reader => field ??= new(Fetch);

    /// <summary>Allows reading a pin that consensus has found among those of the caller.</summary>
    public Cid Open(Google.Protobuf.ByteString pin) => _pins[pin.ToCid()] = pin.ToCid();

    /// <summary>Forgets the links that have been read. Every pin must be opened again.</summary>
    public void ForgetLinks() => _pins.Clear();

    /// <summary>Forgets the blocks of a draft that has failed.</summary>
    public void ForgetNew()
    {
        _made.Clear();
        _madeBytes = 0;
    }

    /// <inheritdoc cref="BlockBatchSource"/>
    public IReadOnlyList<Task<byte[]>> Fetch(IReadOnlyList<Cid> cids, CancellationToken cancellationToken)
    {
        var reading = ReadAsync(cids, cancellationToken);
        return [.. cids.Select(async (_, index) => (await reading)[index])];
    }

    public ValueTask WriteAsync(IpldBlock block, CancellationToken cancellationToken)
    {
        _madeBytes += _made.TryAdd(block.Cid, block.Data.ToArray()) ? block.Data.Length : 0;
        return _madeBytes <= MaxNewBytes && _made.Count <= MaxNewBlocks ? ValueTask.CompletedTask : throw CreateSizeError();
    }

    /// <summary>Lists the new blocks that a root links, each after those that it links. Blocks of a replaced step are left out.</summary>
    public List<IpldBlock> ListNew(Cid root)
    {
        List<IpldBlock> found = [];
        HashSet<Cid> seen = [];
        for (var open = new Stack<Cid>([root]); open.TryPop(out var cid);)
        {
            if (!_made.TryGetValue(cid, out var data) || !seen.Add(cid))
                continue;
            found.Add(new(cid, data, 0));
            foreach (var link in BlockLinks.Read(cid.Codec, data) ?? [])
                open.Push(link);
        }

        found.Reverse();
        return found;
    }

    public List<IpldBlock> ListAllNew() => [.. _made.Select(static block => new IpldBlock(block.Key, block.Value, 0))];

    private static RpcException CreateSizeError() => ApiStatus.Create(
        StatusCode.ResourceExhausted, ErrorCause.RequestTooLarge, "the request reads or changes too many directories at once: split it");

    private async Task<byte[][]> ReadAsync(IReadOnlyList<Cid> cids, CancellationToken cancellationToken)
    {
        if (_cachedBytes > MaxCachedBytes)
        {
            _cached.Clear();
            _cachedBytes = 0;
        }

        foreach (var ofPin in cids.Distinct().Where(cid => Find(cid) is null).GroupBy(GetPin).ToList())
        {
            foreach (var batch in ofPin.Chunk(PinnedBlocks.BatchSize))
            {
                foreach (var (cid, block) in batch.Zip(await peer.FetchBlocksAsync(ofPin.Key, batch, cancellationToken)))
                {
                    _cached[cid] = block?.ToByteArray() ?? throw new MissingBlockException(
                        cid, $"no reachable peer has a sound copy of the block {cid}. 'status {ofPin.Key}' shows the copies");
                    _cachedBytes += block.Length;
                }
            }
        }

        return [.. cids.Select(Visit)];
    }

    /// <summary>Only links to dag-pb are noted, because no other block can be a directory or a table of one.</summary>
    private Cid GetPin(Cid block) =>
        _pins.TryGetValue(block, out var pin) ? pin : throw new InvalidDataException("a table of a large directory is malformed");

    private byte[]? Find(Cid cid) => cid.Multihash.Code == MultihashCode.Identity
        ? cid.Multihash.Digest.ToArray()
        : _made.GetValueOrDefault(cid) ?? _cached.GetValueOrDefault(cid);

    private byte[] Visit(Cid cid)
    {
        var data = Find(cid)!;
        if (_pins.TryGetValue(cid, out var pin))
        {
            foreach (var link in (BlockLinks.Read(cid.Codec, data) ?? []).Where(static link => link.Codec == Multicodec.DagPb))
                _pins.TryAdd(link, pin);
        }

        return _pins.Count <= MaxLinks ? data : throw CreateSizeError();
    }
}
