using Ipld;
using KuboRpc.Json;

namespace KuboRpc.Blocks;

/// <summary>The blocks of one request that the IPFS daemon has not acknowledged.</summary>
internal sealed class UnacknowledgedBlocks
{
    private readonly List<KuboBlock> _blocks = [];
    private readonly HashSet<Multihash> _open = [];

    public int Count => _blocks.Count;

    public long Bytes { get; private set; }

    /// <summary>Blocks sent and not acknowledged, in order.</summary>
    public IReadOnlyList<KuboBlock> Missing => [.. _blocks.Where(block => _open.Contains(block.Cid.Multihash))];

    public void Sent(KuboBlock block)
    {
        lock (_blocks)
        {
            _blocks.Add(block);
            Bytes += block.Data.Length;
            _open.Add(block.Cid.Multihash);
        }
    }

    /// <summary>
    /// Handles a response line, <c>{"Key","Size"}</c>, and returns the acknowledged block, or null if it was acknowledged before. Only the hash is
    /// compared: CIDs may differ in version, base and codec.
    /// </summary>
    public KuboBlock? Acknowledge(ReadOnlyMemory<byte> line)
    {
        using var document = JsonFields.Parse(line);
        var key = KuboCidParser.Parse(JsonFields.Text(document.RootElement, "Key"));
        lock (_blocks)
        {
            var acknowledged = _blocks.FindIndex(block => block.Cid.Multihash == key.Multihash);
            if (acknowledged < 0)
                throw new InvalidKuboResponseException($"the daemon stored a block as {key}, which was not sent: is its hash function another one?");
            // A block that was sent twice is acknowledged once or twice; it is stored in both cases.
            return _open.Remove(key.Multihash) ? _blocks[acknowledged] : null;
        }
    }
}
