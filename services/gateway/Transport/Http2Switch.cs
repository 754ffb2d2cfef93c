using System.Buffers;
using Cluster.Hosting.Workers;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Connections.Features;
using Microsoft.AspNetCore.Server.Kestrel.Core;

namespace Cluster.Gateway.Transport;

/// <summary>
/// Connection middleware that serves HTTP/2 on a listener for HTTP/1.1, which Kestrel does only with TLS. Connections that begin with the
/// preface of HTTP/2 are passed to the handler of a listener without a socket.
/// </summary>
internal sealed class Http2Switch(int maxStreams, TimeProvider timeProvider)
{
    /// <summary>Clients queue further calls without a word, so all watches of a user must fit, with room for its other calls.</summary>
    public const int MaxApiStreams = 1024;

    /// <summary>One connection of a reader must not take all of the concurrent downloads.</summary>
    public const int MaxContentStreams = 100;

    private const int MaxFrameSize = 256 * 1024;

    private ConnectionDelegate? _http2;
    private TimeSpan _idleTimeout;

    /// <summary>The transport of that listener. It never accepts a connection.</summary>
    public StreamTransport Transport { get; } = new();

    private static ReadOnlySpan<byte> Preface => "PRI * HTTP/2.0"u8;

    /// <summary>Adds the listener, which must come before those that use <see cref="Watch"/>.</summary>
    public void Listen(KestrelServerOptions kestrel)
    {
        var idleTimeout = kestrel.Limits.KeepAliveTimeout;
        _idleTimeout = idleTimeout.TotalMilliseconds > int.MaxValue ? Timeout.InfiniteTimeSpan : idleTimeout;
        kestrel.Limits.Http2.MaxFrameSize = MaxFrameSize;
        kestrel.Limits.Http2.MaxStreamsPerConnection = maxStreams;
        // A proxy that ends TLS may pass on the scheme "https".
        kestrel.AllowAlternateSchemes = true;
        kestrel.Listen(Transport.EndPoint, listener =>
        {
            listener.Protocols = HttpProtocols.Http2;
            listener.Use(next => _http2 = next);
        });
    }

    public ConnectionDelegate Watch(ConnectionDelegate http1) => async connection =>
    {
        if (await HasPrefaceAsync(connection) is { } isHttp2)
            await (isHttp2 ? _http2! : http1)(connection);
    };

    /// <returns>Null if the connection broke, stayed idle or is to be closed for a shutdown.</returns>
    private async ValueTask<bool?> HasPrefaceAsync(ConnectionContext connection)
    {
        var input = connection.Transport.Input;
        var closing = connection.Features.Get<IConnectionLifetimeNotificationFeature>()?.ConnectionClosedRequested ?? default;
        using var deadline = new Deadline(_idleTimeout, timeProvider, closing);
        try
        {
            while (true)
            {
                var read = await input.ReadAsync(deadline.Token);
                var length = (int)Math.Min(read.Buffer.Length, Preface.Length);
                var matches = new SequenceReader<byte>(read.Buffer).IsNext(Preface[..length]);
                if (!matches || length == Preface.Length || read.IsCompleted)
                {
                    input.AdvanceTo(read.Buffer.Start);
                    return matches && length == Preface.Length;
                }

                input.AdvanceTo(read.Buffer.Start, read.Buffer.End);
            }
        }
        catch (Exception error) when (error is IOException or OperationCanceledException)
        {
            return null;
        }
    }
}
