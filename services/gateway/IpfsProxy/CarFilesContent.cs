using System.Net;
using Cluster.Gateway.Adder;
using Cluster.IpfsUploads;
using Ipld;

namespace Cluster.Gateway.IpfsProxy;

/// <summary>A multipart upload of CAR files that is passed on unchanged, while the roots in their headers are collected.</summary>
internal sealed class CarFilesContent(Stream body, string boundary, Action<long> reserve) : HttpContent
{
    /// <summary>The roots, once the content is sent.</summary>
    public HashSet<Cid> Roots { get; } = [];

    protected override Task SerializeToStreamAsync(Stream stream, TransportContext? context) =>
        SerializeToStreamAsync(stream, context, CancellationToken.None);

    protected override async Task SerializeToStreamAsync(Stream stream, TransportContext? context, CancellationToken cancellationToken)
    {
        await using var copying = new CopyingStream(body, stream);
        using var reader = new MultipartReader(copying, boundary);
        while (await reader.NextAsync(cancellationToken) is { } part)
        {
            using CarReader car = await CarReader.OpenAsync(part.Body, acceptVersion2: true, reserve, cancellationToken);
            Roots.UnionWith(car.Roots);
            if (Roots.Count > UploadDeclarations.MaxRoots)
                throw new CarException($"a request can pin at most {UploadDeclarations.MaxRoots} roots: split it, or use pin-roots=false");
        }

        await body.CopyToAsync(stream, cancellationToken);
    }

    protected override bool TryComputeLength(out long length)
    {
        length = 0;
        return false;
    }

    /// <summary>A stream that writes all that is read from it to another one.</summary>
    private sealed class CopyingStream(Stream source, Stream copy) : Stream
    {
        public override bool CanRead => true;

        public override bool CanSeek => false;

        public override bool CanWrite => false;

        public override long Length => throw new NotSupportedException();

        public override long Position
        {
            get => throw new NotSupportedException();
            set => throw new NotSupportedException();
        }

        public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
        {
            int read = await source.ReadAsync(buffer, cancellationToken);
            await copy.WriteAsync(buffer[..read], cancellationToken);
            return read;
        }

        public override int Read(byte[] buffer, int offset, int count) => throw new NotSupportedException("only asynchronous reads");

        public override void Flush() => throw new NotSupportedException();

        public override long Seek(long offset, SeekOrigin origin) => throw new NotSupportedException();

        public override void SetLength(long value) => throw new NotSupportedException();

        public override void Write(byte[] buffer, int offset, int count) => throw new NotSupportedException();
    }
}
