using System.Diagnostics.Metrics;

namespace Libp2p.Bitswap;

/// <summary>Instruments of bitswap, in the meter <c>Libp2p</c>.</summary>
internal sealed class BitswapMetrics : IDisposable
{
    private readonly Meter _meter = new("Libp2p");
    private readonly Counter<long> _blocks;
    private readonly Counter<long> _bytes;

    public BitswapMetrics()
    {
        _blocks = _meter.CreateCounter<long>("libp2p.bitswap.blocks", "{block}", "Blocks by result: sent, received, unwanted.");
        _bytes = _meter.CreateCounter<long>("libp2p.bitswap.bytes", "By", "Bytes of blocks by result: sent, received, unwanted.");
    }

    public void AddBlock(string result, int size)
    {
        var tag = new KeyValuePair<string, object?>("result", result);
        _blocks.Add(1, tag);
        _bytes.Add(size, tag);
    }

    public void Dispose() => _meter.Dispose();
}
