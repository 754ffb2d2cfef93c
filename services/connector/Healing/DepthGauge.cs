using Ipld;
using KuboRpc;

namespace Cluster.Connector.Healing;

/// <summary>Estimates the depth of a DAG whose blocks arrive depth first. A wrong estimate costs only time. Not thread-safe.</summary>
internal sealed class DepthGauge
{
    private const int MaxShallowDepth = 500;
    private const int MaxExpected = 100_000;

    private readonly Dictionary<Cid, int> _expected = [];

    // A block that no known link leads to counts as a child of the last block whose links could not be read.
    private int _unexpectedDepth;

    public bool IsDeep { get; private set; }

    public void Add(KuboBlock block)
    {
        if (block.Cid.Codec == Multicodec.Raw)
            return;
        var depth = _expected.Remove(block.Cid, out var known) ? known : _unexpectedDepth;
        IsDeep |= depth > MaxShallowDepth;
        if (BlockLinks.Read(block.Cid.Codec, block.Data.Span) is not { } links)
        {
            var isJsonLeaf = block.Data.Span is [(byte)'{' or (byte)'[', ..] && block.Data.Span.IndexOf("\"/\""u8) < 0;
            _unexpectedDepth = isJsonLeaf ? _unexpectedDepth : depth + 1;
            return;
        }

        // A link to a block that has passed already is never removed.
        if (_expected.Count > MaxExpected)
            _expected.Clear();
        foreach (var link in links.Where(static link => link.Codec != Multicodec.Raw))
            _expected[link] = depth + 1;
    }
}
