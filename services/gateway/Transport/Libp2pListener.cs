using Libp2p;
using Microsoft.Extensions.Logging;

namespace Cluster.Gateway.Transport;

/// <summary>The libp2p host of an API that has its own identity. Clients need no cluster secret.</summary>
internal sealed class Libp2pListener : IAsyncDisposable
{
    /// <summary>Protocol ID of HTTP/1.1 over a stream, as in go-libp2p-http.</summary>
    public const string Protocol = "/libp2p-http";

    private readonly Libp2pHost _host;

    private Libp2pListener(Libp2pHost host) => _host = host;

    /// <summary>Its addresses, each with <c>/p2p/</c>.</summary>
    public IReadOnlyList<Multiaddr> Addresses => [.. _host.ListenAddresses.Select(address => address.WithPeer(_host.Id))];

    /// <summary>Starts listening.</summary>
    /// <param name="options">Key and addresses.</param>
    /// <param name="transport">Receives the streams.</param>
    /// <param name="logger">The logger of the host.</param>
    /// <param name="cancellationToken">Cancels the start.</param>
    /// <exception cref="IOException">The host cannot listen on any of the addresses.</exception>
    public static async Task<Libp2pListener> StartAsync(Libp2pListenerOptions options, StreamTransport transport, ILogger logger, CancellationToken cancellationToken)
    {
        var host = new Libp2pHost(new HostOptions { Key = options.Key, Listen = options.ListenAddresses }, logger);
        host.Handle(Protocol, (stream, stopping) => transport.ServeAsync(
            stream.RemotePeer.ToString(),
            (pipe, ended) => stream.Input.CopyToAsync(pipe, ended),
            (pipe, ended) => pipe.CopyToAsync(stream.Output, ended),
            stopping));
        try
        {
            await host.StartAsync(cancellationToken);
        }
        catch (TransportException error)
        {
            await host.DisposeAsync();
            throw new IOException($"failed to listen on any addresses: {error.Message}", error);
        }
        catch
        {
            await host.DisposeAsync();
            throw;
        }

        return new Libp2pListener(host);
    }

    /// <inheritdoc/>
    public ValueTask DisposeAsync() => _host.DisposeAsync();
}

/// <summary>The keys <c>id</c>, <c>private_key</c> and <c>libp2p_listen_multiaddress</c> of an API's section.</summary>
/// <param name="Key">The identity of the host.</param>
/// <param name="ListenAddresses">Addresses to listen on.</param>
public sealed record Libp2pListenerOptions(PrivateKey Key, IReadOnlyList<Multiaddr> ListenAddresses);
