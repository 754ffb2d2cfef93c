using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using Cluster.Fuzzing;
using Cluster.Outgoing;
using Cluster.RestClient;
using static Cluster.Ctl.Tests.StubPeer;

namespace Cluster.Ctl.Tests;

/// <summary>Tests of the client behind proxies, redirects and private certificate authorities.</summary>
public sealed class NetworkTests
{
    private const string Cid = "QmV4STRyo1dygxGhZcr877TQ1M9AZuXhfm6HrXjxW1TYNP";

    private static readonly string Version = Json("""{"version":"x"}""");

    [Fact]
    public async Task The_address_that_works_is_used_and_probed_when_it_goes_silent()
    {
        await using var peer = new StubPeer();
        using var refusing = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        var other = IPAddress.Parse("127.0.0.2");
        refusing.Bind(new IPEndPoint(other, peer.Port));

        using var socket = await TcpDialer.ConnectToAnyAsync([other, IPAddress.Loopback], peer.Port, new FakeTimeProvider(), default);

        int Get(SocketOptionName name) => (int)socket.GetSocketOption(SocketOptionLevel.Tcp, name)!;
        var probing = Get(SocketOptionName.TcpKeepAliveInterval) * Get(SocketOptionName.TcpKeepAliveRetryCount);
        Assert.Equal(1, socket.GetSocketOption(SocketOptionLevel.Socket, SocketOptionName.KeepAlive));
        Assert.Equal(60, Get(SocketOptionName.TcpKeepAliveTime) + probing);
    }

    [Fact]
    public async Task A_handshake_without_an_answer_times_out()
    {
        using var listener = Listen();
        var time = new FakeTimeProvider();
        var dial = EndpointResolver.FromUrl(new($"https://{listener.LocalEndpoint}"), new() { Time = time }).Dial(default);
        using var accepted = await listener.AcceptTcpClientAsync();
        await accepted.GetStream().ReadExactlyAsync(new byte[1]);

        time.Advance(TimeSpan.FromSeconds(30));

        Assert.Contains("handshake timeout", (await Assert.ThrowsAsync<ConnectException>(() => dial)).Message);
    }

    [Theory]
    [InlineData("10.0.0.0/8", "10.7.0.1", "11.7.0.1")]
    [InlineData("10.7.0.9/24", "10.7.0.1", "10.7.1.1")]
    [InlineData("10.7.0.1:9094, 10.7.0.2:80", "10.7.0.1", "10.7.0.2")]
    [InlineData("fd00::/8", "fd00::1", "10.7.0.1")]
    [InlineData("[fd00::1]:9094,[fd00::2]:80", "fd00::1", "fd00::2")]
    [InlineData("fd00:0::1", "fd00::1", "fd00::2")]
    [InlineData("a.test:9094,b.test:80", "x.A.test", "b.test")]
    [InlineData("*.a.test", "x.a.test", "xa.test")]
    [InlineData(",.,:9094,/", "::1", "a.test")]
    public void NO_PROXY_takes_domains_networks_and_ports(string list, string direct, string proxied) =>
        Assert.Equal((true, false), (ProxyExclusions.Contains(list, direct, 9094), ProxyExclusions.Contains(list, proxied, 9094)));

    [Fact]
    public void Fuzzed_entries_of_NO_PROXY_do_not_disturb_the_others() => FuzzRunner.Run(
        data => Assert.True(ProxyExclusions.Contains(Encoding.UTF8.GetString(data) + ",10.7.0.1", "10.7.0.1", 80)),
        [[.. "11.0.0.0/8,[fd00::1]:80,*.a.test:1"u8]],
        3000,
        32);

    [Theory]
    [InlineData("http", "the proxy has answered 407")]
    [InlineData("socks5", "only proxies with http:// or https://")]
    public async Task A_failure_of_the_proxy_is_not_blamed_on_the_peer(string scheme, string text)
    {
        await using var proxy = new StubPeer(Json("", 407));
        var variables = new Dictionary<string, string> { ["HTTPS_PROXY"] = $"{scheme}://127.0.0.1:{proxy.Port}" };

        var run = await CtlResult.OfAsync(["-l", "https://cluster.invalid", "id"], variables);

        Assert.Contains(text, run.Output);
        Assert.Contains("NO_PROXY", run.Error);
    }

    [Theory]
    [InlineData("http://me:hidden#1@proxy.invalid:3128", "", 1)]
    [InlineData("proxy.invalid:hidden", "", 1)]
    [InlineData("proxy.invalid:hidden", "*", 0)]
    public async Task An_invalid_proxy_is_reported_once_without_its_value(string value, string excluded, int notes)
    {
        var variables = new Dictionary<string, string> { ["http_proxy"] = value, ["NO_PROXY"] = excluded };
        var backups = Path.Combine(RepositoryPaths.Root, "tests", "data", "backups", "format-1");

        // This command chooses the proxy like any other, but opens no connection.
        var run = await CtlResult.OfAsync(["-l", "http://a.invalid,http://b.invalid", "backup", "ls", backups], variables);

        Assert.Equal((0, notes), (run.Exit, run.Error.AsSpan().Count("(or http_proxy) is not a valid URL")));
        Assert.DoesNotContain("hidden", run.Error);
    }

    [Fact]
    public async Task A_proxy_with_TLS_gets_the_whole_URL_and_its_password()
    {
        using var certificate = new TestCertificate();
        using var listener = Listen();
        var variables = new Dictionary<string, string> { ["HTTP_PROXY"] = $"https://me:p%40ss@{listener.LocalEndpoint}" };
        var serving = ServeTlsAsync(listener, certificate);

        var run = await CtlResult.OfAsync(["--ca-file", certificate.CertificatePath, "-l", "http://cluster.invalid", "version"], variables);

        Assert.Equal("x\n", run.Output);
        Assert.StartsWith("GET http://cluster.invalid/version ", await serving);
        Assert.Contains($"Proxy-Authorization: Basic {Convert.ToBase64String("me:p@ss"u8)}\r\n", await serving);
    }

    [Theory]
    [InlineData(200, 60_000)]
    [InlineData(200_000, 1)]
    public async Task Headers_that_are_too_long_or_too_many_are_rejected(int count, int length)
    {
        var text = string.Concat(Enumerable.Repeat($"a:{new string('b', length)}\r\n", count)) + "\r\n";
        var reader = new LineReader(new MemoryStream(Encoding.ASCII.GetBytes(text)));

        Assert.Contains("10 MiB", (await Assert.ThrowsAsync<IOException>(() => reader.ReadFieldsAsync(default).AsTask())).Message);
    }

    [Theory]
    [InlineData("POST", 301, "http://a.test", "https://a.test:8443/cluster/pins?x=1", true, null)]
    [InlineData("GET", 302, "http://a.test", "http://b.test/pins?x=1", false, null)]
    [InlineData("GET", 307, "https://a.test", "https://b.a.test/pins?x=1", true, "it is another host")]
    [InlineData("POST", 307, "https://a.test", "https://b.test/pins?x=1", false, "it is another host")]
    [InlineData("GET", 301, "https://a.test", "http://a.test/pins?x=1", false, "it has no TLS")]
    [InlineData("GET", 301, "http://a.test", "http://a.test:81/pins?x=1", true, "your credentials would go to another port without TLS")]
    [InlineData("POST", 302, "http://a.test", "http://a.test/login?x=1", false, "it would change the request")]
    [InlineData("POST", 308, "http://a.test", "https://a.test/pins", false, "it would change the request")]
    public void Only_safe_redirects_are_followed(string method, int status, string from, string to, bool hasKey, string? obstacle)
    {
        var request = new HttpRequest(method, "/pins?x=1") { Headers = hasKey ? [("Authorization", "key")] : [] };

        Assert.Equal(obstacle, RedirectPolicy.FindObstacle(request, status, new(from + request.Target), new(to)));
    }

    [Fact]
    public async Task An_unpin_that_is_redirected_to_another_port_stays_an_unpin()
    {
        await using var peer = new StubPeer(Json($$"""{"cid":"{{Cid}}"}"""));
        await using var front = new StubPeer(Redirect($"//127.0.0.1:{peer.Port}/pins/ipfs/{Cid}"));

        await CtlResult.OfAsync("-l", front.Host, "pin", "rm", "--no-status", Cid);

        Assert.StartsWith($"DELETE /pins/ipfs/{Cid} ", peer.Requests.Single());
    }

    [Theory]
    [InlineData("--key secret version", "localhost", "/version")]
    [InlineData("add -", "127.0.0.1", "/add")]
    public async Task A_redirect_that_is_not_followed_names_the_new_address(string command, string host, string route)
    {
        await using var other = new StubPeer();
        await using var front = new StubPeer(Redirect($"http://{host}:{other.Port}/cluster{route}"));

        var run = await TerminalRun.InProcessAsync(front, command);

        Assert.Equal(1, run.Exit);
        Assert.Contains($"http://{host}:{other.Port}/cluster was not followed", run.Error);
        Assert.Empty(other.Requests);
    }

    [Theory]
    [InlineData("/cluster/")]
    [InlineData("/cluster/console/pins")]
    public async Task A_login_keeps_the_path_and_the_authority_of_a_peer(string path)
    {
        using var certificate = new TestCertificate();
        using var listener = Listen();
        var variables = new Dictionary<string, string> { ["IPFS_CLUSTER_LOGIN"] = certificate.KeyPath + ".json" };
        var serving = ServeTlsAsync(listener, certificate);
        await CtlResult.OfAsync(["--ca-file", certificate.CertificatePath, "login", $"https://{listener.LocalEndpoint}{path}"], variables);
        Assert.StartsWith("POST /cluster/api/v1/", await serving);

        serving = ServeTlsAsync(listener, certificate);
        Assert.Equal("x\n", (await CtlResult.OfAsync(["version"], variables)).Output);
        Assert.StartsWith("GET /cluster/version ", await serving);
    }

    [Theory]
    [InlineData("127.0.0.1", "der", "x\n")]
    [InlineData("127.0.0.1", "utf-16", "x\n")]
    [InlineData("127.0.0.1", "other", "failed to verify certificate")]
    [InlineData("127.0.0.2", "der", "it is not valid for 127.0.0.2")]
    public async Task A_private_authority_vouches_only_for_its_own_names(string address, string form, string output)
    {
        using var certificate = new TestCertificate();
        using var listener = Listen(address);
        var (file, pem) = (certificate.KeyPath + ".ca", File.ReadAllText(certificate.CertificatePath));
        File.WriteAllBytes(file, form == "der" ? X509Certificate2.CreateFromPem(pem).RawData : Encoding.Unicode.GetBytes("\uFEFF" + pem));
        if (form == "other")
            certificate.Renew();
        var serving = ServeTlsAsync(listener, certificate);

        Assert.Contains(output, (await CtlResult.OfAsync("--ca-file", file, "-l", $"https://{listener.LocalEndpoint}", "version")).Output);
        Assert.Equal(output == "x\n", (await serving).Length > 0);
    }

    private static string Redirect(string location) => $"HTTP/1.1 301 Moved\r\nLocation: {location}\r\nContent-Length: 0\r\n\r\n";

    private static TcpListener Listen(string address = "127.0.0.1")
    {
        var listener = new TcpListener(IPAddress.Parse(address), 0);
        listener.Start();
        return listener;
    }

    /// <summary>Answers one request and returns it; empty if the client has rejected the certificate.</summary>
    private static async Task<string> ServeTlsAsync(TcpListener listener, TestCertificate certificate)
    {
        using var client = await listener.AcceptTcpClientAsync().WaitAsync(TimeSpan.FromMinutes(1));
        await using var stream = new SslStream(client.GetStream());
        try
        {
            await stream.AuthenticateAsServerAsync(X509Certificate2.CreateFromPemFile(certificate.CertificatePath, certificate.KeyPath));
            await stream.WriteAsync(Encoding.ASCII.GetBytes(Version));
            return await new StreamReader(stream).ReadToEndAsync();
        }
        catch (Exception error) when (error is IOException or AuthenticationException)
        {
            return "";
        }
    }
}
