using System.Net;
using System.Net.Sockets;
using Cluster.Gateway.Http;
using Cluster.Model.Configuration;
using KuboRpc;

namespace Cluster.Gateway.IpfsProxy;

/// <summary>Connections to the RPC API of the IPFS daemon, for requests that are passed on as they are. Thread-safe.</summary>
internal sealed class IpfsRpcClient : IDisposable
{
    private static readonly TimeSpan ConnectTimeout = TimeSpan.FromSeconds(10);

    private readonly KuboEndpoint address;

    /// <summary>Prepares the connections; nothing is sent yet.</summary>
    /// <exception cref="FormatException"><c>node_multiaddress</c> is not the address of an IPFS daemon.</exception>
    public IpfsRpcClient(IpfsProxySection section)
    {
        address = KuboEndpoint.Parse(section.NodeAddress.ToString());
        Prefix = $"{(section.NodeHttps ? "https" : "http")}://{address.Authority}";
        Http = new HttpMessageInvoker(new SocketsHttpHandler
        {
            AllowAutoRedirect = false,
            AutomaticDecompression = DecompressionMethods.None,
            ActivityHeadersPropagator = null,
            ConnectTimeout = ConnectTimeout,
            ConnectCallback = address.SocketPath is null ? null : ConnectAsync,
            // Closing the connection of an abandoned response stops the daemon's work; reading the rest of it would not.
            MaxResponseDrainSize = 0,
            PooledConnectionIdleTimeout = TimeSpan.FromMinutes(1),
            UseCookies = false,
            UseProxy = false,
        });
    }

    /// <summary>Scheme and authority of the RPC API.</summary>
    public string Prefix { get; }

    /// <summary>Sends requests.</summary>
    public HttpMessageInvoker Http { get; }

    /// <summary>The URL of a path with its query, which is sent without any normalisation.</summary>
    public Uri GetUri(string pathAndQuery) =>
        new(pathAndQuery.StartsWith('/') ? Prefix + pathAndQuery : $"{Prefix}/{pathAndQuery}", new UriCreationOptions { DangerousDisablePathAndQueryCanonicalization = true });

    /// <summary>Creates the request for a further command on behalf of a client, with its credentials for the IPFS daemon.</summary>
    public HttpRequestMessage CreateCommand(RequestContext exchange, string command)
    {
        var request = new HttpRequestMessage(HttpMethod.Post, GetUri($"/api/v0/{command}"));
        ForwardedHeaders.Copy(exchange, request);
        request.Headers.Remove("Accept-Encoding");
        request.Headers.Remove("Expect");
        return request;
    }

    /// <inheritdoc/>
    public void Dispose() => Http.Dispose();

    private async ValueTask<Stream> ConnectAsync(SocketsHttpConnectionContext context, CancellationToken cancellationToken)
    {
        var socket = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        try
        {
            await socket.ConnectAsync(new UnixDomainSocketEndPoint(address.SocketPath!), cancellationToken);
            return new NetworkStream(socket, ownsSocket: true);
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }
}
