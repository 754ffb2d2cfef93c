using System.Text;
using Cluster.Outgoing;

namespace Cluster.RestClient;

/// <summary>The proxy that the environment names: <c>HTTP_PROXY</c>, <c>HTTPS_PROXY</c>, <c>NO_PROXY</c>, in upper or lower case.</summary>
internal sealed record HttpProxy(string Scheme, string Host, int Port, string? Authorization)
{
    private const int MaxResponseBytes = 16 * 1024;

    /// <summary>Null where the peer is reached directly: always for this machine.</summary>
    public static HttpProxy? For(string scheme, string[] namesOfHost, int port, EndpointOptions options)
    {
        var variables = new ProxyVariables(name => options.Environment.GetValueOrDefault(name), options.Warn) { FollowsGo = true };
        if (variables.Find(scheme, namesOfHost, port) is not var (url, login))
            return null;
        var authorization = login is null
            ? null
            : "Basic " + Convert.ToBase64String(Encoding.UTF8.GetBytes($"{login.UserName}:{login.Password}"));
        return new HttpProxy(url.Scheme, url.IdnHost, url.Port, authorization);
    }

    /// <summary>Connects to the proxy, and through it to <paramref name="tunnelTarget"/> unless that is null.</summary>
    public async Task<Stream> DialAsync(string? tunnelTarget, EndpointOptions options, CancellationToken cancel)
    {
        Stream? stream = null;
        try
        {
            if (Scheme is not ("http" or "https"))
                throw new ConnectException("only proxies with http:// or https:// are supported");
            stream = await TcpDialer.DialAsync(Host, Port, options.Time, cancel);
            if (Scheme == "https")
                stream = await TlsHandshake.RunAsync(stream, Host, options, cancel);
            if (tunnelTarget is not null)
                await ConnectAsync(stream, tunnelTarget, cancel);
            return stream;
        }
        catch (Exception e)
        {
            if (stream is not null)
                await stream.DisposeAsync();
            if (e is IOException)
                throw new ConnectException("proxyconnect tcp: " + e.Message, e) { Failure = RequestFailure.ProxyFailed };
            throw;
        }
    }

    /// <summary>Requests a tunnel from the proxy.</summary>
    private async Task ConnectAsync(Stream stream, string target, CancellationToken cancel)
    {
        var request = $"CONNECT {target} HTTP/1.1\r\nHost: {target}\r\n"
            + (Authorization is null ? string.Empty : $"Proxy-Authorization: {Authorization}\r\n") + "\r\n";
        await stream.WriteAsync(Encoding.ASCII.GetBytes(request), cancel);
        // Byte by byte: what follows the head belongs to the tunnel.
        var head = new StringBuilder();
        var octet = new byte[1];
        while (!head.ToString().EndsWith("\r\n\r\n", StringComparison.Ordinal))
        {
            if (head.Length > MaxResponseBytes || await stream.ReadAsync(octet, cancel) == 0)
                throw new ConnectException("unexpected EOF");
            head.Append((char)octet[0]);
        }

        var status = head.ToString().Split('\r')[0].Split(' ', 3);
        if (status.Length < 2 || status[1] != "200")
            throw new ConnectException(status.Length > 1 ? $"the proxy has answered {string.Join(' ', status[1..])}" : "malformed HTTP response");
    }
}
