using System.Buffers;
using System.Globalization;
using System.Runtime.CompilerServices;
using System.Text.Json;
using Cluster.Contracts;
using Cluster.Contracts.Api.V1;
using Cluster.Model;
using Google.Protobuf;

namespace Cluster.RestClient;

// Calls in the Connect protocol, for BackupService and ReadNodes, whose messages are mostly blocks.
public sealed partial class ClusterClient
{
    /// <summary>Calls the method that takes this request and returns a stream. Skips empty messages.</summary>
    /// <exception cref="ClusterApiException">The call has failed, or the response has broken off.</exception>
    public IAsyncEnumerable<TResponse> ReadFramesAsync<TResponse>(IMessage request, CancellationToken cancellationToken)
        where TResponse : IMessage, new()
    {
        ArgumentNullException.ThrowIfNull(request);
        var call = CreateFrameCall(request, (stream, token) => WriteFrameAsync(stream, request, token));
        return ReceiveFramesAsync<TResponse>(call with { IsBodyRepeatable = true }, cancellationToken)
            .Where(static message => message.CalculateSize() > 0);
    }

    /// <summary>Calls the method of <c>BackupService</c> that takes a stream of these requests.</summary>
    /// <param name="requests">The requests. Each has been copied when the next one is asked for, so they can share their memory.</param>
    /// <param name="cancellationToken">Cancels the call.</param>
    /// <exception cref="ClusterApiException">The call has failed, or the response has broken off.</exception>
    public async Task<TResponse> SendFramesAsync<TRequest, TResponse>(
        IAsyncEnumerable<TRequest> requests, CancellationToken cancellationToken)
        where TRequest : IMessage, new()
        where TResponse : IMessage, new()
    {
        var call = CreateFrameCall(new TRequest(), async (stream, token) =>
        {
            await foreach (var request in requests.WithCancellation(token))
                await WriteFrameAsync(stream, request, token);
        });
        return await ReceiveFramesAsync<TResponse>(call, cancellationToken).ToListAsync(cancellationToken) is [var response]
            ? response
            : throw new ClusterApiException(new ApiError(0, "the response does not have exactly one message"));
    }

    private static HttpRequest CreateFrameCall(IMessage request, Func<Stream, CancellationToken, Task> body) =>
        new("POST", ConnectEnvelope.GetPath(GetMethod(request))) { Body = body, ContentType = ConnectEnvelope.ContentType };

    private static async Task WriteFrameAsync(Stream stream, IMessage message, CancellationToken cancellationToken)
    {
        var size = message.CalculateSize();
        var frame = ArrayPool<byte>.Shared.Rent(ConnectEnvelope.HeaderSize + size);
        ConnectEnvelope.WriteHeader(frame, ConnectEnvelope.Message, size);
        message.WriteTo(frame.AsSpan(ConnectEnvelope.HeaderSize, size));
        await stream.WriteAsync(frame.AsMemory(0, ConnectEnvelope.HeaderSize + size), cancellationToken);
        ArrayPool<byte>.Shared.Return(frame);
    }

    /// <summary>Returns the next message, or null after the frame that reports a success.</summary>
    private static async Task<IMessage?> ReadFrameAsync<T>(Stream body, byte[] header, CancellationToken cancellationToken)
        where T : IMessage, new()
    {
        await body.ReadExactlyAsync(header, cancellationToken);
        if (!ConnectEnvelope.TryReadHeader(header, out var flag, out var size)
            || flag is not (ConnectEnvelope.Message or ConnectEnvelope.End))
        {
            throw new IOException("the response has an invalid frame");
        }

        var buffer = ArrayPool<byte>.Shared.Rent(size);
        try
        {
            var payload = buffer.AsMemory(0, size);
            await body.ReadExactlyAsync(payload, cancellationToken);
            if (flag == ConnectEnvelope.End)
                return ReadEnd(payload) is { } error ? throw error : null;
            if (typeof(T) == typeof(ReadBlocksResponse))
                return PooledBlocks.Parse(payload);
            IMessage message = new T();
            message.MergeFrom(payload.Span);
            return message;
        }
        finally
        {
            ArrayPool<byte>.Shared.Return(buffer);
        }
    }

    /// <summary>Returns the error in the last envelope of a response; null after a success.</summary>
    private static ClusterApiException? ReadEnd(ReadOnlyMemory<byte> payload)
    {
        using var document = GoJsonSyntax.Parse(payload);
        var end = document.RootElement;
        if (end.ValueKind != JsonValueKind.Object)
            throw new FormatException("its end is not a JSON object");
        if (!end.TryGetProperty("error", out var error))
            return null;
        var message = Find(error, "message").ToString();
        var status = int.TryParse(GetMetadata(ConnectEnvelope.HttpStatusKey), CultureInfo.InvariantCulture, out var given) ? given : 500;
        return new(new ApiError(status, message)) { Cause = ErrorCauses.Resolve(GetMetadata(ErrorCauses.Header), message) };

        string GetMetadata(string key) => Find(Find(end, "metadata"), key) is { ValueKind: JsonValueKind.Array } values
            ? values.EnumerateArray().FirstOrDefault().ToString()
            : "";

        static JsonElement Find(JsonElement json, string name) =>
            json.ValueKind == JsonValueKind.Object && json.TryGetProperty(name, out var value) ? value : default;
    }

    private async IAsyncEnumerable<T> ReceiveFramesAsync<T>(HttpRequest call, [EnumeratorCancellation] CancellationToken cancellationToken)
        where T : IMessage, new()
    {
        await using var body = new ResponseStream(await OpenAsync(call, cancellationToken));
        var header = new byte[ConnectEnvelope.HeaderSize];
        while (true)
        {
            IMessage? message;
            try
            {
                message = await ReadFrameAsync<T>(body, header, cancellationToken);
            }
            catch (Exception error) when (error is IOException or FormatException)
            {
                throw new ClusterApiException(new ApiError(0, $"the response of {call.Target} has broken off: {error.Message}"), error);
            }

            if (message is null)
                yield break;
            yield return (T)message;
        }
    }
}
