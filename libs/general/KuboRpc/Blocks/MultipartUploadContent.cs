using System.Net;
using System.Net.Http.Headers;
using System.Security.Cryptography;
using System.Text;

namespace KuboRpc.Blocks;

/// <summary>A multipart body that is sent while it is produced.</summary>
internal abstract class MultipartUploadContent : HttpContent
{
    private readonly TaskCompletionSource _written = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private bool _started;

    protected MultipartUploadContent() => Headers.ContentType = MediaTypeHeaderValue.Parse($"multipart/form-data; boundary={Boundary}");

    /// <summary>Bytes of the blocks that have been sent.</summary>
    public long Sent { get; protected set; }

    /// <summary>Ends when nothing is read from the producer any more.</summary>
    public Task Finished => _started ? _written.Task : Task.CompletedTask;

    protected string Boundary { get; } = RandomNumberGenerator.GetHexString(60, lowercase: true);

    /// <summary>Writes all parts. Called once.</summary>
    protected abstract Task WritePartsAsync(Stream stream, CancellationToken cancellationToken);

    protected override bool TryComputeLength(out long length)
    {
        length = 0;
        return false;
    }

    protected override Task SerializeToStreamAsync(Stream stream, TransportContext? context) =>
        SerializeToStreamAsync(stream, context, CancellationToken.None);

    protected override async Task SerializeToStreamAsync(Stream stream, TransportContext? context, CancellationToken cancellationToken)
    {
        _started = true;
        try
        {
            await WritePartsAsync(stream, cancellationToken);
            await stream.WriteAsync(Encoding.ASCII.GetBytes($"\r\n--{Boundary}--\r\n"), cancellationToken);
        }
        finally
        {
            _written.TrySetResult();
        }
    }
}
