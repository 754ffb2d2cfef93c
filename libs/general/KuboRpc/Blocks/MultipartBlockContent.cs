using System.Text;
using Ipld;

namespace KuboRpc.Blocks;

/// <summary>A multipart body whose parts are blocks; each is sent as soon as it is available.</summary>
/// <param name="produce">Called once with a function that writes a block and is told whether another one follows immediately.</param>
internal sealed class MultipartBlockContent(Func<Func<KuboBlock, bool, ValueTask>, Task> produce) : MultipartUploadContent
{
    /// <summary>One block that is at hand.</summary>
    public MultipartBlockContent(KuboBlock block)
        : this(async sink => await sink(block, true))
    {
    }

    protected override Task WritePartsAsync(Stream stream, CancellationToken cancellationToken)
    {
        var first = true;
        return produce(async (block, more) =>
        {
            await stream.WriteAsync(PartHeader(block.Cid, first), cancellationToken);
            first = false;
            await stream.WriteAsync(block.Data, cancellationToken);
            Sent += block.Data.Length;
            if (!more)
                await stream.FlushAsync(cancellationToken);
        });
    }

    private byte[] PartHeader(Cid cid, bool first) => Encoding.ASCII.GetBytes(
        $"{(first ? "" : "\r\n")}--{Boundary}\r\nAbspath-Encoded: \r\nContent-Disposition: form-data; name=\"file\"; filename=\"{cid}\"\r\n"
        + "Content-Type: application/octet-stream\r\n\r\n");
}
