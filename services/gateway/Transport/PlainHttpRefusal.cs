using System.Buffers;
using System.IO.Pipelines;
using Cluster.Hosting.Workers;
using Microsoft.AspNetCore.Connections;

namespace Cluster.Gateway.Transport;

/// <summary>Connection middleware before TLS: responds to a plain HTTP request with the message of Go's server, instead of closing the connection after a
/// failed handshake.</summary>
internal sealed class PlainHttpRefusal(TimeProvider time)
{
    private const int MaxHeadBytes = 16 * 1024;

    // As long as Kestrel waits for a TLS handshake.
    private static readonly TimeSpan HandshakeTimeout = TimeSpan.FromSeconds(10);

    private static readonly TimeSpan DrainTimeout = TimeSpan.FromSeconds(1);

    private static ReadOnlySpan<byte> Answer =>
        "HTTP/1.0 400 Bad Request\r\nContent-Length: 48\r\n\r\nClient sent an HTTP request to an HTTPS server.\n"u8;

    public ConnectionDelegate Watch(ConnectionDelegate next) => async connection =>
    {
        PipeReader input = connection.Transport.Input;
        using (var limit = new Deadline(HandshakeTimeout, time, CancellationToken.None))
        {
            try
            {
                ReadResult first = await input.ReadAsync(limit.Token);
                // A TLS record begins with a byte below 32, the name of an HTTP method with a letter.
                bool plain = !first.Buffer.IsEmpty && char.IsAsciiLetterUpper((char)first.Buffer.FirstSpan[0]);
                input.AdvanceTo(first.Buffer.Start);
                if (plain)
                {
                    await RefuseAsync(connection.Transport, limit.Token);
                    return;
                }
            }
            catch (OperationCanceledException) when (limit.HasExpired)
            {
                // The client sent nothing: close the connection, as after a handshake timeout.
                return;
            }
        }

        await next(connection);
    };

    private async Task RefuseAsync(IDuplexPipe transport, CancellationToken cancellationToken)
    {
        bool hasBody = await SkipHeadAsync(transport.Input, cancellationToken);
        transport.Output.Write(Answer);
        await transport.Output.FlushAsync(cancellationToken);
        if (!hasBody) return;
        // Closing a connection with unread data resets it, and the client may lose the response.
        using var drain = new Deadline(DrainTimeout, time, CancellationToken.None);
        try
        {
            await transport.Input.CopyToAsync(Stream.Null, drain.Token);
        }
        catch (OperationCanceledException) when (drain.HasExpired)
        {
            // The client had enough time to read the response.
        }
    }

    /// <returns>Whether something follows the head.</returns>
    private static async Task<bool> SkipHeadAsync(PipeReader input, CancellationToken cancellationToken)
    {
        while (true)
        {
            ReadResult read = await input.ReadAsync(cancellationToken);
            var reader = new SequenceReader<byte>(read.Buffer);
            bool complete = reader.TryReadTo(out ReadOnlySequence<byte> head, "\r\n\r\n"u8);
            if (complete || read.IsCompleted || read.Buffer.Length > MaxHeadBytes)
            {
                bool hasBody = !complete || !reader.End || !(head.FirstSpan.StartsWith("GET "u8) || head.FirstSpan.StartsWith("HEAD "u8));
                input.AdvanceTo(read.Buffer.End);
                return hasBody && !read.IsCompleted;
            }

            input.AdvanceTo(read.Buffer.Start, read.Buffer.End);
        }
    }
}
