using System.Security.Cryptography;
using System.Text;

namespace Libp2p.Transport;

/// <summary>The HTTP part of a WebSocket connection (RFC 6455, section 4), without subprotocols.</summary>
internal static class WebSocketHandshake
{
    private const int MaxHead = 8192;
    private const string Salt = "258EAFA5-E914-47DA-95CA-C5AB0DC85B11";

    /// <summary>Requests the upgrade as a client.</summary>
    /// <exception cref="IOException">The server refuses it.</exception>
    public static async Task RequestAsync(Stream stream, string host, CancellationToken cancellationToken)
    {
        string key = Convert.ToBase64String(RandomNumberGenerator.GetBytes(16));
        await SendAsync(stream, $"GET / HTTP/1.1\r\nHost: {host}\r\nUpgrade: websocket\r\nConnection: Upgrade\r\nSec-WebSocket-Key: {key}\r\nSec-WebSocket-Version: 13\r\n\r\n", cancellationToken);
        var (first, headers) = await ReadHeadAsync(stream, cancellationToken);
        if (!first.StartsWith("HTTP/1.1 101", StringComparison.Ordinal)) throw new IOException($"the server answers '{first}'");
        if (headers.GetValueOrDefault("sec-websocket-accept") != Accept(key)) throw new IOException("the server's answer belongs to another request");
    }

    /// <summary>Answers a request for the upgrade.</summary>
    /// <exception cref="IOException">The client requests something else.</exception>
    public static async Task AnswerAsync(Stream stream, CancellationToken cancellationToken)
    {
        var (first, headers) = await ReadHeadAsync(stream, cancellationToken);
        bool asks = first.StartsWith("GET ", StringComparison.Ordinal) && headers.GetValueOrDefault("upgrade")?.Contains("websocket", StringComparison.OrdinalIgnoreCase) == true;
        if (!asks || headers.GetValueOrDefault("sec-websocket-key") is not { Length: > 0 } key)
        {
            await SendAsync(stream, "HTTP/1.1 426 Upgrade Required\r\nUpgrade: websocket\r\nConnection: close\r\nContent-Length: 0\r\n\r\n", cancellationToken);
            throw new IOException("The client requests no WebSocket.");
        }
        await SendAsync(stream, $"HTTP/1.1 101 Switching Protocols\r\nUpgrade: websocket\r\nConnection: Upgrade\r\nSec-WebSocket-Accept: {Accept(key)}\r\n\r\n", cancellationToken);
    }

    private static string Accept(string key) =>
#pragma warning disable CA5350 // Required by RFC 6455; it protects nothing.
        Convert.ToBase64String(SHA1.HashData(Encoding.ASCII.GetBytes(key + Salt)));
#pragma warning restore CA5350

    private static async Task SendAsync(Stream stream, string head, CancellationToken cancellationToken)
    {
        await stream.WriteAsync(Encoding.ASCII.GetBytes(head), cancellationToken);
        await stream.FlushAsync(cancellationToken);
    }

    /// <summary>Reads to the empty line and no further: what follows belongs to the WebSocket.</summary>
    private static async Task<(string First, Dictionary<string, string> Headers)> ReadHeadAsync(Stream stream, CancellationToken cancellationToken)
    {
        var head = new byte[MaxHead];
        int length = 0;
        while (length < 4 || !head.AsSpan(length - 4, 4).SequenceEqual("\r\n\r\n"u8))
        {
            if (length == MaxHead) throw new IOException("The head of the message is too long.");
            if (await stream.ReadAsync(head.AsMemory(length, 1), cancellationToken) == 0) throw new EndOfStreamException("The connection was closed.");
            length++;
        }
        string[] lines = Encoding.Latin1.GetString(head, 0, length - 4).Split("\r\n");
        var headers = new Dictionary<string, string>(StringComparer.OrdinalIgnoreCase);
        foreach (string line in lines.Skip(1))
        {
            int colon = line.IndexOf(':', StringComparison.Ordinal);
            if (colon > 0) headers[line[..colon].Trim()] = line[(colon + 1)..].Trim();
        }
        return (lines[0], headers);
    }
}
