using Cluster.Contracts.Api.V1;
using Cluster.Gateway.Adder;
using Cluster.Gateway.Http;
using Cluster.Hosting.PublicApi;
using Google.Protobuf;
using Grpc.Core;

namespace Cluster.Gateway.PublicApi.Uploads;

/// <summary>
/// Turns what a browser posts, a form with files or the bytes of one file, into the messages of an add, and stops at the size limit.
/// The data of a message is valid until the next one is read. Not thread-safe.
/// </summary>
internal sealed class UploadBodyReader(RequestContext context, AddOptions options, long maxBytes)
    : IAsyncStreamReader<IMessage>, IDisposable
{
    // Empty files have no bytes to count, but each takes a block and may take a pin.
    private const int MaxParts = 1000;

    private readonly byte[] _buffer = new byte[64 * 1024];
    private MultipartReader? _form;
    private Stream? _file;
    private long _bytes;
    private int _parts;

    public IMessage Current { get; private set; } = null!;

    public async Task<bool> MoveNext(CancellationToken cancellationToken)
    {
        try
        {
            var next = _file is null ? await BeginAsync(cancellationToken)
                : await ReadAsync(_file, cancellationToken) is > 0 and var length ? CreateData(length)
                : await ReadNextFileAsync(cancellationToken);
            Current = next ?? Current;
            return next is not null;
        }
        catch (MultipartException error)
        {
            throw ApiStatus.InvalidArgument("body", error.PlainMessage);
        }
    }

    public void Dispose() => _form?.Dispose();

    private AddRequest CreateData(int length) => new() { Data = UnsafeByteOperations.UnsafeWrap(_buffer.AsMemory(0, length)) };

    private async Task<AddRequest?> BeginAsync(CancellationToken cancellationToken)
    {
        var (headers, body) = (context.RequestHeaders, context.Body.AsStream(leaveOpen: true));
        options.SizeBytes = Math.Min(headers.ContentLength ?? 0, maxBytes);
        if (!headers.ContentType.ToString().StartsWith("multipart/form-data", StringComparison.OrdinalIgnoreCase))
        {
            ThrowIfTooLarge(headers.ContentLength ?? 0);
            _file = body;
            var name = context.Query.Get("filename");
            options.NameFromPath = name.Length > 0;
            return new AddRequest { Options = options, Path = name.Length > 0 ? name : "file" };
        }

        if (!MultipartReader.TryGetBoundary(headers.ContentType, out var boundary, out var error))
            throw ApiStatus.InvalidArgument("body", $"{error}. Let the browser set the Content-Type of a form");
        _form = new MultipartReader(body, boundary);
        var first = await ReadNextFileAsync(cancellationToken) ?? throw ApiStatus.InvalidArgument("body", "the form has no file");
        options.NameFromPath = true;
        first.Options = options;
        return first;
    }

    private async Task<AddRequest?> ReadNextFileAsync(CancellationToken cancellationToken)
    {
        while (_form is not null && await _form.NextAsync(cancellationToken) is { } part)
        {
            if (++_parts > MaxParts)
                throw new LimitException(413, $"an upload may have {MaxParts} files");
            _file = part.Body;
            if (part.Path is { Length: > 0 } path)
                return new AddRequest { Path = path };

            // The other fields of a form are skipped, but count.
            while (await ReadAsync(part.Body, cancellationToken) > 0)
            {
            }
        }

        return null;
    }

    private async ValueTask<int> ReadAsync(Stream content, CancellationToken cancellationToken)
    {
        var length = await content.ReadAsync(_buffer, cancellationToken);
        ThrowIfTooLarge(_bytes += length);
        return length;
    }

    private void ThrowIfTooLarge(long bytes)
    {
        if (bytes > maxBytes)
            throw new LimitException(413, $"the upload is larger than the {maxBytes} bytes that its URL allows");
    }
}
