using System.Net;
using System.Net.Security;
using System.Security.Authentication;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Cluster.Gateway.Http;
using Cluster.Gateway.Tests.Http;
using Cluster.Hosting.Tls;

namespace Cluster.Gateway.Tests.Transport;

public sealed class TlsListenerTests : IDisposable
{
    private readonly TestCertificate _certificate = new();

    public void Dispose() => _certificate.Dispose();

    [Fact]
    public async Task New_connections_get_a_renewed_certificate_and_open_ones_stay()
    {
        var clock = new FakeTimeProvider();
        await using var server = await TestApiServer.StartAsync(clock, options => options with { Tls = _certificate.Paths }, null);
        var url = new Uri($"https://{server.Endpoint}/version");
        using var before = new HttpClient(_certificate.CreateHandler());
        using var after = new HttpClient(_certificate.CreateHandler());
        Assert.Contains("1.1.6", await before.GetStringAsync(url));

        _certificate.Renew();
        await Assert.ThrowsAsync<HttpRequestException>(() => after.GetStringAsync(url));
        Assert.Contains("1.1.6", await before.GetStringAsync(url));
        clock.Advance(TlsFiles.CheckInterval);

        Assert.Contains("1.1.6", await after.GetStringAsync(url));
        Assert.Contains("1.1.6", await before.GetStringAsync(url));
    }

    [Theory]
    [InlineData(2, 0)]
    [InlineData(1, 1)]
    public async Task A_server_that_prefers_HTTP_2_speaks_the_newest_version_of_its_client(int major, int minor)
    {
        await using var server = await StartContentServerAsync(request => request.AnswerTextAsync(200, "text/plain", request.Protocol));
        using var http = new HttpClient(_certificate.CreateHandler()) { DefaultRequestVersion = new(major, minor) };

        Assert.Equal(major == 2 ? "HTTP/2" : "HTTP/1.1", await http.GetStringAsync(new Uri($"https://{server.Endpoint}/")));
    }

    [Fact]
    public async Task An_aborted_body_resets_its_stream_and_leaves_the_others_of_the_connection()
    {
        var (started, broken) = (new TaskCompletionSource(), new TaskCompletionSource());
        await using var server = await StartContentServerAsync(async request =>
        {
            await request.Output.WriteAsync("begun"u8.ToArray());
            await (request.Path == "/broken" ? started : broken).Task;
            if (request.Path == "/broken")
                request.Abort();
        });
        using var http = new HttpClient(_certificate.CreateHandler()) { DefaultRequestVersion = HttpVersion.Version20 };
        using var whole = await http.GetAsync(new Uri($"https://{server.Endpoint}/whole"), HttpCompletionOption.ResponseHeadersRead);
        using var cut = await http.GetAsync(new Uri($"https://{server.Endpoint}/broken"), HttpCompletionOption.ResponseHeadersRead);

        started.SetResult();
        await Assert.ThrowsAsync<HttpRequestException>(() => cut.Content.ReadAsStringAsync());
        broken.SetResult();

        Assert.Equal("begun", await whole.Content.ReadAsStringAsync());
    }

    [Theory]
    [InlineData(TlsCipherSuite.TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256, true, false)]
    [InlineData(TlsCipherSuite.TLS_ECDHE_RSA_WITH_CHACHA20_POLY1305_SHA256, true, false)]
    [InlineData(TlsCipherSuite.TLS_ECDHE_RSA_WITH_AES_256_GCM_SHA384, true, true)]
    [InlineData(TlsCipherSuite.TLS_ECDHE_RSA_WITH_AES_256_CBC_SHA, false, true)]
    [InlineData(TlsCipherSuite.TLS_RSA_WITH_AES_256_GCM_SHA384, false, true)]
    public async Task The_content_gateway_has_modern_suites_and_the_APIs_keep_theirs(TlsCipherSuite suite, bool forContent, bool forApis)
    {
        using var key = RSA.Create(2048);
        using var certificate = new CertificateRequest("CN=localhost", key, HashAlgorithmName.SHA256, RSASignaturePadding.Pkcs1)
            .CreateSelfSigned(DateTimeOffset.UtcNow.AddDays(-1), DateTimeOffset.UtcNow.AddDays(1));
        await File.WriteAllTextAsync(_certificate.KeyPath, key.ExportPkcs8PrivateKeyPem());
        await File.WriteAllTextAsync(_certificate.CertificatePath, certificate.ExportCertificatePem());
        await using var content = await StartContentServerAsync(request => request.AnswerTextAsync(200, "text/plain", "page"));
        await using var api = await TestApiServer.StartAsync(options => options with { Tls = _certificate.Paths });
        using var http = new HttpClient(new SocketsHttpHandler
        {
            SslOptions =
            {
                EnabledSslProtocols = SslProtocols.Tls12,
                CipherSuitesPolicy = new([suite]),
                RemoteCertificateValidationCallback = (_, sent, _, _) => certificate.Equals(sent),
            },
        });

        Assert.Equal((forContent, forApis), (await AcceptsAsync(content), await AcceptsAsync(api)));

        async Task<bool> AcceptsAsync(TestApiServer server) =>
            await Record.ExceptionAsync(() => http.GetStringAsync(new Uri($"https://{server.Endpoint}/version"))) is null;
    }

    private Task<TestApiServer> StartContentServerAsync(RequestHandler handler) => TestApiServer.StartAsync(options =>
        options with { Tls = _certificate.Paths, HasModernTls = true, RunsInline = true, Handler = handler });
}
