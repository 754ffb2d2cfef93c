using System.Text;

namespace Cluster.Outgoing;

/// <summary>
/// Sends the proxy's password with the first attempt of a request without TLS, as curl and Go do. .NET waits for the proxy to ask, and so
/// sends every body twice. With TLS that costs nothing, because the proxy asks when the tunnel is opened.
/// </summary>
public sealed class ProxyPasswordHandler(SocketsHttpHandler inner) : DelegatingHandler(inner)
{
    protected override Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
    {
        // A redirect would take the header along to a server that is reached directly or through a tunnel. SOCKS passes it on too.
        if (!inner.AllowAutoRedirect && request.RequestUri is { Scheme: "http" } target
            && inner.Proxy?.GetProxy(target) is { Scheme: "http" or "https" } proxy
            && inner.Proxy.Credentials?.GetCredential(proxy, "Basic") is { } login)
        {
            var token = Convert.ToBase64String(Encoding.UTF8.GetBytes($"{login.UserName}:{login.Password}"));
            request.Headers.ProxyAuthorization = new("Basic", token);
        }

        return base.SendAsync(request, cancellationToken);
    }
}
