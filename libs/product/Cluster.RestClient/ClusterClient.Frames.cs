using System.Buffers;
using System.Runtime.CompilerServices;
using Cluster.Contracts;
using Cluster.Model;
using Google.Protobuf;

namespace Cluster.RestClient;

// Calls of BackupService in their binary form, because its messages are mostly blocks.
public sealed partial class ClusterClient
{
    /// <summary>Calls the method of <c>BackupService</c> that takes this request and returns a stream.</summary>
    /// <exception cref="ClusterApiException">The call has failed, or the response has broken off.</exception>
    public IAsyncEnumerable<TResponse> ReadFramesAsync<TResponse>(IMessage request, CancellationToken cancellationToken)
        where TResponse : IMessage, new()
    {
        ArgumentNullException.ThrowIfNull(request);
        var call = CreateFrameCall(request, (stream, token) => WriteFrameAsync(stream, request, token));
        return ReceiveFramesAsync<TResponse>(call with { IsBodyRepeatable = true }, cancellationToken);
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
        new("POST", GetCallPath(request)) { Body = body, ContentType = ApiFrames.ContentType };

    private static async Task WriteFrameAsync(Stream stream, IMessage message, CancellationToken cancellationToken)
    {
        var size = message.CalculateSize();
        var frame = ArrayPool<byte>.Shared.Rent(ApiFrames.HeaderSize + size);
        ApiFrames.WriteHeader(frame, ApiFrames.Message, size);
        message.WriteTo(frame.AsSpan(ApiFrames.HeaderSize, size));
        await stream.WriteAsync(frame.AsMemory(0, ApiFrames.HeaderSize + size), cancellationToken);
        ArrayPool<byte>.Shared.Return(frame);
    }

    /// <summary>Returns the next message, or null after the frame that reports a success.</summary>
    private static async Task<IMessage?> ReadFrameAsync<T>(Stream body, byte[] header, CancellationToken cancellationToken)
        where T : IMessage, new()
    {
        while (true)
        {
            await body.ReadExactlyAsync(header, cancellationToken);
            if (!ApiFrames.TryReadHeader(header, out var flag, out var size))
                throw new IOException("the response has an invalid frame");
            var buffer = ArrayPool<byte>.Shared.Rent(size);
            try
            {
                await body.ReadExactlyAsync(buffer.AsMemory(0, size), cancellationToken);
                if (flag == ApiFrames.End)
                {
                    using var error = size == 0 ? null : GoJsonSyntax.Parse(buffer.AsMemory(0, size));
                    return error is null ? null : throw ReadStreamError(error.RootElement);
                }

                if (flag == ApiFrames.Message)
                {
                    IMessage message = new T();
                    message.MergeFrom(buffer.AsSpan(0, size));
                    return message;
                }
            }
            finally
            {
                ArrayPool<byte>.Shared.Return(buffer);
            }
        }
    }

    private async IAsyncEnumerable<T> ReceiveFramesAsync<T>(HttpRequest call, [EnumeratorCancellation] CancellationToken cancellationToken)
        where T : IMessage, new()
    {
        await using var body = new ResponseStream(await OpenAsync(call, cancellationToken));
        var header = new byte[ApiFrames.HeaderSize];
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
