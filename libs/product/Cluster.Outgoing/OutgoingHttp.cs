using System.Net;
using System.Net.Security;
using System.Security.Authentication;

namespace Cluster.Outgoing;

/// <summary>Sets up the proxy and the trust of an HTTP client whose requests may leave this machine.</summary>
public static class OutgoingHttp
{
    /// <summary>Creates a handler with the variables of this process and the authorities of the system.</summary>
    /// <param name="warn">Receives a warning about each variable that names no usable proxy.</param>
    public static SocketsHttpHandler CreateHandler(Action<string> warn) =>
        CreateHandler(new(Environment.GetEnvironmentVariable, warn), ServerTrust.Default);

    public static SocketsHttpHandler CreateHandler(ProxyVariables proxies, ServerTrust trust)
    {
        ProxyServer[] servers = [.. new[] { proxies.Find("https"), proxies.Find("http") }.OfType<ProxyServer>()];
        var handler = new SocketsHttpHandler();

        // Without the variables, Windows and macOS use the proxy in the settings of the system.
        if (servers.Length > 0 || OperatingSystem.IsLinux())
            handler.Proxy = new ProxyChooser(proxies) { Credentials = new ProxyCredentials(servers) };

        handler.SslOptions.RemoteCertificateValidationCallback = (stream, certificate, chain, errors) =>
        {
            var problem = trust.FindProblem(((SslStream)stream).TargetHostName, certificate, chain, errors);
            return problem is null || Reject(problem);
        };
        return handler;

        // Returning false would replace the reason with a general message.
        static bool Reject(string problem) => throw new AuthenticationException($"the server's certificate is rejected, because {problem}");
    }

    private sealed class ProxyChooser(ProxyVariables proxies) : IWebProxy
    {
        public ICredentials? Credentials { get; set; }

        public Uri? GetProxy(Uri destination) => proxies.Find(destination.Scheme, [destination.IdnHost], destination.Port)?.Address;

        public bool IsBypassed(Uri host) => GetProxy(host) is null;
    }

    private sealed class ProxyCredentials(ProxyServer[] servers) : ICredentials
    {
        public NetworkCredential? GetCredential(Uri uri, string authType) =>
            Array.Find(servers, server => server.Address == uri && server.Credential is not null)?.Credential;
    }
}
