using System.Net;
using System.Net.Sockets;
using Libp2p;

namespace Cluster.RestClient;

/// <summary>Converts multiaddresses to endpoints.</summary>
public static class EndpointResolver
{
    private const int DefaultPort = 80;

    private const int TlsPort = 443;

    /// <summary>The time for finding the host, connecting, passing a proxy and starting TLS.</summary>
    private static readonly TimeSpan ConnectTimeout = TimeSpan.FromSeconds(30);

    /// <summary>Whether an address needs libp2p, which this library does not include: it ends with a peer id or resolves to such addresses.</summary>
    public static bool IsLibp2p(Multiaddr address)
    {
        ArgumentNullException.ThrowIfNull(address);
        return address.PeerId is not null || Name(address, 0) == "dnsaddr";
    }

    /// <summary>
    /// The endpoints of an address, in order of preference: names of plain HTTP are resolved here, one endpoint for every address that they
    /// have.
    /// </summary>
    /// <exception cref="InvalidRequestException">The address cannot be used, or its name not be resolved.</exception>
    public static async Task<IReadOnlyList<RestEndpoint>> ResolveAsync(Multiaddr address, EndpointOptions options, CancellationToken cancel)
    {
        ArgumentNullException.ThrowIfNull(address);
        ArgumentNullException.ThrowIfNull(options);
        if (IsLibp2p(address))
            throw new InvalidRequestException("not an address of plain HTTP: " + address);

        var first = Name(address, 0);
        if (first == "unix")
        {
            var path = "/" + address.Components[0].Value.TrimStart('/');
            // TLS would have no name to check on a socket: it is plain.
            return [new RestEndpoint("http", "unix", token => DialUnixAsync(path, token))];
        }

        if (first is not ("ip4" or "ip6" or "dns" or "dns4" or "dns6"))
            throw new InvalidRequestException($"{address} is not a \"thin waist\" address");
        var host = address.Components[0].Value;
        var hasTls = address.Components.Any(static component => component.Protocol.ToString() is "https" or "tls");
        options = options with { Https = options.Https || hasTls };
        var port = Name(address, 1) is "tcp" or "udp" ? int.Parse(address.Components[1].Value, null) : hasTls ? TlsPort : DefaultPort;
        var named = first.StartsWith("dns", StringComparison.Ordinal);
        if (!named || options.Https)
            return [Create(host, port, options, address.Components.Count > 1)];

        var family = first switch { "dns4" => AddressFamily.InterNetwork, "dns6" => AddressFamily.InterNetworkV6, _ => AddressFamily.Unspecified };
        try
        {
            var found = await Dns.GetHostAddressesAsync(host, family, cancel);
            return [.. found.Select(ip => Create(ip.ToString(), port, options, withPort: true, host))];
        }
        catch (SocketException e)
        {
            throw new InvalidRequestException($"lookup {host}: no such host", e);
        }
    }

    /// <summary>The endpoint of a web server, for downloads.</summary>
    public static RestEndpoint FromUrl(Uri url, EndpointOptions options)
    {
        ArgumentNullException.ThrowIfNull(url);
        ArgumentNullException.ThrowIfNull(options);
        return Create(url.IdnHost, url.Port, options with { Https = url.Scheme == "https" }, !url.IsDefaultPort);
    }

    private static string Name(Multiaddr address, int index) =>
        index < address.Components.Count ? address.Components[index].Protocol.ToString() ?? string.Empty : string.Empty;

    private static RestEndpoint Create(string host, int port, EndpointOptions options, bool withPort, string? resolvedName = null)
    {
        var shown = TcpDialer.FormatHost(host);
        var scheme = options.Https ? "https" : "http";
        var proxy = HttpProxy.For(scheme, [host, resolvedName ?? host], port, options);
        return new RestEndpoint(scheme, withPort ? $"{shown}:{port}" : shown, cancel => DialAsync(host, port, proxy, options, cancel))
        {
            Options = options,
            NeedsAbsoluteTarget = proxy is not null && !options.Https,
            ProxyAuthorization = options.Https ? null : proxy?.Authorization,
        };
    }

    private static async Task<Stream> DialAsync(string host, int port, HttpProxy? proxy, EndpointOptions options, CancellationToken cancel)
    {
        using var timeout = new CancellationTokenSource(ConnectTimeout, options.Time);
        using var limited = CancellationTokenSource.CreateLinkedTokenSource(cancel, timeout.Token);
        var target = $"{TcpDialer.FormatHost(host)}:{port}";
        Stream? stream = null;
        try
        {
            stream = proxy is null
                ? await TcpDialer.DialAsync(host, port, options.Time, limited.Token)
                : await proxy.DialAsync(options.Https ? target : null, options, limited.Token);
            return options.Https ? await TlsHandshake.RunAsync(stream, host, options, limited.Token) : stream;
        }
        catch (Exception e)
        {
            if (stream is not null)
                await stream.DisposeAsync();
            if (e is not OperationCanceledException || cancel.IsCancellationRequested)
                throw;
            throw stream is not null ? new ConnectException("net/http: TLS handshake timeout", e)
                : proxy is null ? new ConnectException($"dial tcp {target}: i/o timeout", e)
                : new ConnectException("proxyconnect tcp: i/o timeout", e) { Failure = RequestFailure.ProxyFailed };
        }
    }

    private static async Task<Stream> DialUnixAsync(string path, CancellationToken cancel)
    {
        var socket = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        try
        {
            await socket.ConnectAsync(new UnixDomainSocketEndPoint(path), cancel);
            return new NetworkStream(socket, ownsSocket: true);
        }
        catch (SocketException e)
        {
            socket.Dispose();
            throw ConnectException.FromSocketException("unix", path, e);
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }
}
