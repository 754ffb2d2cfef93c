using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using Cluster.Fuzzing;
using Cluster.Outgoing;
using static Cluster.Testing.CompanyCertificates;

namespace Cluster.Ctl.Tests;

/// <summary>The trust and the proxy that the command line, S3, webhooks and remote configurations share.</summary>
public sealed class OutgoingHttpTests
{
    [Theory]
    [InlineData("root", null)]
    [InlineData("issuing", null)]
    [InlineData("issuing, which the server omits", null)]
    [InlineData("the server's own", null)]
    [InlineData("sibling", "its authority is not trusted")]
    [InlineData("namesake of the issuer", "is rejected")]
    [InlineData("namesake, which the server omits", "NotSignatureValid")]
    [InlineData("namesake of the server", "its authority is not trusted")]
    [InlineData("expired issuer", "has expired")]
    [InlineData("expired server", "has expired")]
    [InlineData("for clients", "NotValidForUsage")]
    [InlineData("issued by a server", "is rejected")]
    public async Task Any_authority_in_a_valid_chain_can_be_the_trusted_one(string kind, string? problem)
    {
        var root = Issue("root");
        var issuing = Issue("issuing", root, kind == "issued by a server" ? ForServers : null, kind == "expired issuer");
        var server = Issue("server", issuing, kind == "for clients" ? ForClients : ForServers, kind == "expired server");
        var trusted = kind switch
        {
            "root" => root,
            "the server's own" => server,
            "sibling" => Issue("sibling", root),
            "namesake of the issuer" or "namesake, which the server omits" => Issue("issuing", root),
            "namesake of the server" => Issue("server", issuing, ForServers),
            _ => issuing,
        };
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        var serving = Record.ExceptionAsync(() => ServeAsync(listener, server, kind.EndsWith("omits") ? [] : [issuing])).AsTask();
        using var client = new HttpClient(OutgoingHttp.CreateHandler(new(_ => null), new([trusted])));

        var error = await Record.ExceptionAsync(() => client.GetAsync($"https://{listener.LocalEndpoint}"));

        Assert.Contains(problem ?? "accepted", error?.GetBaseException().Message ?? "accepted");
        client.Dispose();
        await serving;
    }

    [Theory]
    [InlineData("HTTP_PROXY=me:p@ss@a", "a p@ss", "a p@ss")]
    [InlineData("HTTP_PROXY=http://me:p%40s:s@a:1/", "a p@s:s", "a p@s:s")]
    [InlineData("HTTP_PROXY=me:p#ss@a", "", "a p#ss")]
    [InlineData("HTTP_PROXY=a http_proxy=b", "a", "b")]
    [InlineData("ALL_PROXY=socks5://a:1", "", "a")]
    [InlineData("ALL_PROXY=socks5h://a:1", "", "a")]
    [InlineData("HTTPS_PROXY=a", "", "")]
    [InlineData("HTTP_PROXY=a no_proxy=10.0.0.0/8", "", "")]
    public void Each_client_reads_the_proxy_variables_as_it_was_released(string assignments, string forPeers, string forOthers)
    {
        var variables = assignments.Split(' ').Select(word => word.Split('=')).ToDictionary(pair => pair[0], pair => pair[1]);
        Assert.Equal((forPeers, forOthers), (Describe(followsGo: true), Describe(followsGo: false)));

        string Describe(bool followsGo)
        {
            var proxy = new ProxyVariables(name => variables.GetValueOrDefault(name)) { FollowsGo = followsGo }
                .Find("http", ["10.7.0.1"], 80);
            return $"{proxy?.Address.Host} {proxy?.Credential?.Password}".Trim();
        }
    }

    [Theory]
    [InlineData("")]
    [InlineData("\uFEFF")]
    [InlineData("\r\n\uFEFF")]
    public void Joined_files_of_authorities_lose_no_certificate(string between)
    {
        var text = Issue("first").ExportCertificatePem() + between + Issue("second").ExportCertificatePem();
        Assert.Equal(2, AuthorityFile.Parse(Encoding.UTF8.GetBytes(text)).Count);
    }

    [Fact]
    public void A_fuzzed_proxy_never_has_credentials_in_its_address() => FuzzRunner.Run(
        data =>
        {
            var value = Encoding.UTF8.GetString(data);
            Assert.Empty(new ProxyVariables(_ => value).Find("http")?.Address.UserInfo ?? "");
        },
        [[.. "http://me:p@s%40@[fd00::1]:3128/"u8]],
        3000,
        32);

    [Theory]
    [InlineData("http")]
    [InlineData("https")]
    public async Task A_proxy_gets_its_password_and_no_error_quotes_it(string scheme)
    {
        const string Challenge = "HTTP/1.1 407 No\r\nProxy-Authenticate: Basic\r\nConnection: close\r\nContent-Length: 0\r\n\r\n";
        await using var proxy = new StubPeer(Challenge, StubPeer.Json("", 403));
        var variables = new ProxyVariables(name => name == "ALL_PROXY" ? $"me:hidden@1@127.0.0.1:{proxy.Port}" : null);
        var handler = OutgoingHttp.CreateHandler(variables, ServerTrust.Default);
        using var client = new HttpClient(handler);

        var error = await Assert.ThrowsAsync<HttpRequestException>(() => client.GetStringAsync($"{scheme}://store.invalid"));

        Assert.Contains(Convert.ToBase64String("me:hidden@1"u8), proxy.Requests.Last());
        Assert.DoesNotContain("hidden", error.ToString());
        Assert.All(["localhost", "a.ipfs.localhost", "[::1]"], host => Assert.True(handler.Proxy!.IsBypassed(new($"{scheme}://{host}"))));
    }

    [Theory]
    [InlineData(false, true)]
    [InlineData(true, false)]
    public async Task A_proxy_gets_its_password_before_it_asks_unless_a_redirect_could_leak_it(bool followsRedirects, bool isSent)
    {
        await using var proxy = new StubPeer(StubPeer.Json("{}"));
        var handler = OutgoingHttp.CreateHandler(new(name => name == "http_proxy" ? $"me:pw@127.0.0.1:{proxy.Port}" : null), new([]));
        handler.AllowAutoRedirect = followsRedirects;
        using var client = new HttpClient(new ProxyPasswordHandler(handler));

        await client.GetStringAsync("http://store.invalid");

        Assert.Equal(isSent, Assert.Single(proxy.Requests).Contains(Convert.ToBase64String("me:pw"u8)));
    }

    [Theory]
    [InlineData("http://secret@127.0.0.1:195o3")]
    [InlineData("htp://127.0.0.1:3128")]
    public void A_proxy_that_cannot_be_used_is_named_once(string value)
    {
        var warnings = new List<string>();
        using var handler = OutgoingHttp.CreateHandler(new(name => name == "all_proxy" ? value : null, warnings.Add), ServerTrust.Default);

        Assert.Matches("^ALL_PROXY(?!.*secret).*no proxy is used", Assert.Single(warnings));
    }

    [Theory]
    [InlineData("issuing", null)]
    [InlineData("old root", "has expired")]
    [InlineData("namesake", "is rejected")]
    public async Task An_expired_cross_certificate_counts_only_below_the_trusted_authority(string kind, string? problem)
    {
        var oldRoot = Issue("old root");
        var cross = Issue("root", oldRoot, isExpired: true);
        var issuing = Issue("issuing", cross);
        var server = Issue("server", kind == "namesake" ? Issue("issuing", cross) : issuing, ForServers);
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        var serving = Record.ExceptionAsync(() => ServeAsync(listener, server, [issuing, cross])).AsTask();
        using var client = new HttpClient(OutgoingHttp.CreateHandler(new(_ => null), new([kind == "old root" ? oldRoot : issuing])));

        var error = await Record.ExceptionAsync(() => client.GetAsync($"https://{listener.LocalEndpoint}"));

        Assert.Contains(problem ?? "accepted", error?.GetBaseException().Message ?? "accepted");
        client.Dispose();
        await serving;
    }

    private static async Task ServeAsync(TcpListener listener, X509Certificate2 certificate, X509Certificate2Collection chain)
    {
        using var client = await listener.AcceptTcpClientAsync().WaitAsync(TimeSpan.FromMinutes(1));
        await using var stream = new SslStream(client.GetStream());
        var context = SslStreamCertificateContext.Create(certificate, chain, offline: true);
        await stream.AuthenticateAsServerAsync(new SslServerAuthenticationOptions { ServerCertificateContext = context });
        await stream.ReadExactlyAsync(new byte[1]);
        await stream.WriteAsync(Encoding.ASCII.GetBytes(StubPeer.Json("{}")));
        await stream.CopyToAsync(Stream.Null);
    }
}
