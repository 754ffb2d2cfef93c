using System.Net;
using System.Net.Sockets;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.AspNetCore.Server.Kestrel.Https;
using Microsoft.Extensions.Logging;

namespace Cluster.Hosting.Server;

/// <summary>The listeners of a service: its Unix socket, and a TCP port if its endpoint names one.</summary>
internal sealed class ServiceListener(
    ServiceName service, ServiceEndpoint endpoint, ServiceEndpoints endpoints, ServiceTls? tls, ILogger logger)
{
    public void Configure(KestrelServerOptions kestrel)
    {
        kestrel.AddServerHeader = false;
        kestrel.Limits.MaxRequestBodySize = null;
        kestrel.Limits.MinRequestBodyDataRate = null;
        kestrel.Limits.MinResponseDataRate = null;
        // One connection carries all calls of another service, among them one for each watch of the gateway's clients.
        kestrel.Limits.Http2.MaxStreamsPerConnection = 10_000;
        kestrel.Limits.Http2.InitialStreamWindowSize = 1 << 20;
        // Uploads that are held back leave their streams unread. If they could fill the connection's window, no other call would pass.
        kestrel.Limits.Http2.InitialConnectionWindowSize = 1 << 30;
        kestrel.RequestHeaderEncodingSelector = AuthorityEncoding.Select;
        kestrel.ConfigureEndpointDefaults(static listen =>
        {
            listen.Protocols = HttpProtocols.Http2;
            listen.Use(SparseHeartbeat.Use);
        });

        // TCP comes first: Consul is told the first address.
        if (endpoint is ServiceEndpoint.Tcp tcp)
            ListenOnTcp(kestrel, tcp);
        var socket = endpoint as ServiceEndpoint.Socket ?? endpoints.GetSocket(service);
        if (endpoints.GetTarget(service) == socket)
            PreparePath(socket);
        else if (!TryPreparePath(socket))
            return;
        kestrel.ListenUnixSocket(socket.SocketPath);
    }

    private void PreparePath(ServiceEndpoint.Socket socket)
    {
        endpoints.CreateSocketFolder();
        Directory.CreateDirectory(Path.GetDirectoryName(socket.SocketPath)!);
        // Left by a process that was killed. The supervisor lets only one process of a service run.
        File.Delete(socket.SocketPath);
    }

    /// <summary>Tries a socket that no other service needs. A container's volume may be read-only, or unable to hold sockets.</summary>
    private bool TryPreparePath(ServiceEndpoint.Socket socket)
    {
        try
        {
            PreparePath(socket);
            // Disposing removes its file.
            using var probe = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
            probe.Bind(new UnixDomainSocketEndPoint(socket.SocketPath));
            return true;
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException or SocketException)
        {
            ServiceHostLog.NoSocket(logger, socket, error.Message);
            return false;
        }
    }

    private void ListenOnTcp(KestrelServerOptions kestrel, ServiceEndpoint.Tcp tcp)
    {
        var operation = $"opening the endpoint {tcp}";
        var isMutual = tls is { IsMutual: true };
        if (tcp.Tls && tls is not { HasCertificate: true })
            throw new StartupException(operation, "https needs a certificate: set CLUSTER_TLS_CERT_FILE and CLUSTER_TLS_KEY_FILE");
        if (!tcp.Tls && isMutual)
            throw new StartupException(operation, $"{ServiceTls.ClientAuthorityVariable} is set, so the endpoint must start with https://");

        // The variable names the service as the others find it; a name that is not an address means every interface of the container.
        if (IPAddress.TryParse(tcp.Host == "localhost" ? "127.0.0.1" : tcp.Host, out var address))
            kestrel.Listen(address, tcp.Port, Secure);
        else
            kestrel.ListenAnyIP(tcp.Port, Secure);
        if (!isMutual && (address is null || !IPAddress.IsLoopback(address)))
            ServiceHostLog.NoMutualTls(logger, service, tcp);

        void Secure(ListenOptions listen)
        {
            if (!tcp.Tls)
                return;
            listen.UseHttps(new TlsHandshakeCallbackOptions { OnConnection = call => tls!.GetServerOptionsAsync(call.CancellationToken) });
        }
    }
}
