using System.Buffers;
using System.IO.Pipelines;
using System.Text;
using System.Text.Json;
using Ipld;
using KuboRpc.Json;

namespace KuboRpc.Http;

/// <summary>A response with status 200 whose body is read as a stream. Disposing it early cancels the IPFS daemon's work.</summary>
internal sealed class KuboResponse(
    HttpResponseMessage response, string target, RequestTimeout limit, KuboTransport transport, KuboExchange exchange, IDisposable? connection) : IDisposable
{
    /// <summary>A document that is read as a whole, a configuration for example, may have this many bytes.</summary>
    public const int MaxDocument = 16 * 1024 * 1024;

    /// <summary>One JSON value of a stream may have this many bytes.</summary>
    private const int MaxStreamedValue = 1024 * 1024;

    private const string StreamError = "X-Stream-Error";

    private static readonly PipeOptions PooledParts = new(minimumSegmentSize: 64 * 1024, useSynchronizationContext: false);

    public RequestTimeout Limit => limit;

    /// <summary>Reads the whole body, up to <paramref name="max"/> bytes, and checks for an error in the trailer.</summary>
    public async Task<byte[]> ReadBytesAsync(int max)
    {
        // Kubo announces no length for a block. A growing array would leave several large objects behind, so this uses pooled parts.
        var parts = new Pipe(PooledParts);
        try
        {
            await ReadBytesAsync(parts.Writer, max);
            await parts.Writer.CompleteAsync();
            return (await parts.Reader.ReadAsync(CancellationToken.None)).Buffer.ToArray();
        }
        finally
        {
            await parts.Writer.CompleteAsync();
            await parts.Reader.CompleteAsync();
        }
    }

    /// <summary>Reads the whole body into a buffer.</summary>
    public async Task ReadBytesAsync(IBufferWriter<byte> buffer, int max)
    {
        try
        {
            await using var stream = await response.Content.ReadAsStreamAsync(limit.Token);
            for (var total = 0; await stream.ReadAsync(buffer.GetMemory(4096), limit.Token) is > 0 and var read;)
            {
                buffer.Advance(read);
                exchange.Received += read;
                if ((total += read) > max)
                    throw new InvalidKuboResponseException($"the response to {target} exceeds {max} bytes");
            }
            ThrowOnLateError();
        }
        catch (Exception failure) when (failure is not KuboException)
        {
            throw transport.ReadFailure(failure, limit);
        }
    }

    /// <summary>Passes on the parts of the body. The timeout applies to each part. Check <see cref="LateError"/> afterwards.</summary>
    /// <param name="onRead">Receives the parts.</param>
    /// <param name="minBytes">The size that each part but the last has at least.</param>
    public async Task ReadPartsAsync(Func<ReadOnlyMemory<byte>, Task> onRead, int minBytes = 1)
    {
        await using var stream = await GuardAsync(response.Content.ReadAsStreamAsync(limit.Token));
        using var buffer = MemoryPool<byte>.Shared.Rent(64 * 1024);

        // With the framing of a message, a part still fits into 64 KiB.
        var part = buffer.Memory[..^64];
        while (await GuardAsync(stream.ReadAtLeastAsync(part, minBytes, false, limit.Token).AsTask()) is > 0 and var read)
        {
            exchange.Received += read;
            limit.Pause();
            await onRead(buffer.Memory[..read]);
            limit.Restart();
        }
    }

    /// <summary>Passes on the blocks of a CAR, and if it hashes them, stops at a damaged one. The timeout applies to each.</summary>
    public async Task ReadCarAsync(bool hashes, Func<KuboBlock, Task> onBlock)
    {
        await using var stream = await GuardAsync(response.Content.ReadAsStreamAsync(limit.Token));
        try
        {
            using var car = await GuardAsync(CarReader.OpenAsync(stream, acceptVersion2: false, limit.Token).AsTask());
            while (await GuardAsync(hashes ? car.ReadBlockAsync(limit.Token).AsTask() : car.ReadUnverifiedBlockAsync(limit.Token).AsTask())
                is var (cid, data))
            {
                exchange.Received += data.Length;
                limit.Pause();
                await onBlock(new KuboBlock(cid, data));
                limit.Restart();
            }
        }
        catch (Exception failure) when (failure is CarException or CidFormatException)
        {
            throw new InvalidKuboResponseException($"the response to {target} is no whole CAR: {failure.Message}");
        }
        ThrowOnLateError();
    }

    /// <summary>Passes on the blocks of a CAR without hashing them. Returns their size, or null if the CAR ends with an error.</summary>
    public async Task<long?> TryMeasureCarAsync(Func<KuboBlock, Task> onBlock)
    {
        long size = 0;
        try
        {
            await ReadCarAsync(hashes: false, block =>
            {
                size += block.Data.Length;
                return onBlock(block);
            });
            return size;
        }
        catch (KuboException) when (LateError is not null)
        {
            return null;
        }
    }

    /// <summary>Reads the body as one JSON document.</summary>
    public async Task<JsonDocument> ReadDocumentAsync()
    {
        var bytes = await ReadBytesAsync(MaxDocument);
        return JsonFields.Parse(bytes);
    }

    /// <summary>
    /// Reads the JSON values of the body one by one; a value is valid until the next one is requested. Throws for an error object among them, a
    /// truncated body, and, unless <paramref name="tolerateLateError"/> is set, an error in the trailer.
    /// </summary>
    public async IAsyncEnumerable<ReadOnlyMemory<byte>> ReadValuesAsync(bool tolerateLateError = false)
    {
        await using var stream = await GuardAsync(response.Content.ReadAsStreamAsync(limit.Token));
        using var values = new JsonValueReader(stream, MaxStreamedValue);
        while (await GuardAsync(values.ReadAsync(limit.Token).AsTask()))
        {
            // With the newline between the values.
            exchange.Received += values.Current.Length + 1;
            JsonFields.ThrowOnErrorObject(values.Current, target);
            yield return values.Current;
        }
        if (!tolerateLateError)
            ThrowOnLateError();
    }

    public void Dispose()
    {
        response.Dispose();
        connection?.Dispose();
        exchange.Dispose();
    }

    private async Task<T> GuardAsync<T>(Task<T> reading)
    {
        try
        {
            return await reading;
        }
        catch (Exception failure) when (failure is not KuboException)
        {
            throw transport.ReadFailure(failure, limit);
        }
    }

    /// <summary>
    /// The error in the trailer X-Stream-Error, or null: plain text from Kubo, JSON from JS-IPFS. Available after the last value. v1.1.6 ignores it
    /// and reports incomplete work as done.
    /// </summary>
    public string? LateError
    {
        get
        {
            if (!response.TrailingHeaders.TryGetValues(StreamError, out var values))
                return null;
            var text = string.Join(", ", values);
            return JsonFields.ErrorMessage(Encoding.UTF8.GetBytes(text)) is { Length: > 0 } message ? message : text;
        }
    }

    private void ThrowOnLateError()
    {
        if (LateError is { } text)
            throw new InvalidKuboResponseException(text);
    }
}
