using Cluster.Gateway.Http;
using Ipld;

namespace Cluster.Gateway.Adder;

/// <summary>
/// Limits what an upload stores: its blocks, which include the names in its directories, and the records of its pins. Not thread-safe.
/// </summary>
/// <param name="maxBytes">The limit for the content of the files.</param>
/// <param name="bytesPerPin">The size of the options that each root's record gets.</param>
internal sealed class StoredBytesLimit(long maxBytes, int bytesPerPin)
{
    // A file of exactly the permitted size must fit, with the nodes that link its chunks, a wrapping directory and its pin.
    private const int FixedAllowance = 8 * 1024;
    private const int AllowanceDivisor = 100;

    // The CID, the owner, the allocations and the times.
    private const int RecordBytes = 200;

    private long _blockBytes;

    /// <summary>Returns a sink that counts each block before it passes it on.</summary>
    public IBlockSink Guard(IBlockSink sink) => new CountingSink(this, sink);

    /// <exception cref="LimitException">The blocks so far, and these pins with their own names, exceed the limit.</exception>
    public void ThrowIfExceeded(int pins, int nameBytes = 0)
    {
        var stored = _blockBytes + nameBytes + ((long)pins * (RecordBytes + bytesPerPin));
        if (stored - FixedAllowance - (maxBytes / AllowanceDivisor) > maxBytes)
        {
            throw new LimitException(
                413, $"with its names, directories and pins, the upload is larger than the {maxBytes} bytes that its URL allows");
        }
    }

    private sealed class CountingSink(StoredBytesLimit limit, IBlockSink sink) : IBlockSink
    {
        public ValueTask WriteAsync(IpldBlock block, CancellationToken cancellationToken)
        {
            limit._blockBytes += block.Data.Length;
            limit.ThrowIfExceeded(pins: 0);
            return sink.WriteAsync(block, cancellationToken);
        }
    }
}
