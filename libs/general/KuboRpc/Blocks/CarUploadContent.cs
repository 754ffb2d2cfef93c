using System.Text;
using Ipld;

namespace KuboRpc.Blocks;

/// <summary>A multipart body of CAR files, whose blocks are sent while they are produced.</summary>
/// <param name="produce">Called once; writes the files.</param>
internal sealed class CarUploadContent(Func<CarUploadWriter, Task> produce) : MultipartUploadContent
{
    protected override Task WritePartsAsync(Stream stream, CancellationToken cancellationToken) =>
        produce(new CarUploadWriter(stream, Boundary, size => Sent += size, cancellationToken));
}

/// <summary>Writes CAR files into a multipart body, and reports the size of each block that has been written.</summary>
internal sealed class CarUploadWriter(Stream stream, string boundary, Action<int> sent, CancellationToken cancellationToken)
{
    private bool _hasPart;

    /// <summary>Starts a CAR file.</summary>
    public async ValueTask BeginFileAsync(IReadOnlyList<Cid> roots)
    {
        var head = $"{(_hasPart ? "\r\n" : "")}--{boundary}\r\nContent-Disposition: form-data; name=\"file\"; filename=\"blocks.car\"\r\n"
            + "Content-Type: application/octet-stream\r\n\r\n";
        _hasPart = true;
        await stream.WriteAsync(Encoding.ASCII.GetBytes(head), cancellationToken);
        await CarWriter.WriteHeaderAsync(stream, roots, cancellationToken);
    }

    /// <summary>Writes a block into the current file.</summary>
    public async ValueTask WriteBlockAsync(KuboBlock block)
    {
        await CarWriter.WriteBlockAsync(stream, block.Cid, block.Data, cancellationToken);
        sent(block.Data.Length);
    }

    /// <summary>Sends what is still in buffers.</summary>
    public Task FlushAsync() => stream.FlushAsync(cancellationToken);
}
