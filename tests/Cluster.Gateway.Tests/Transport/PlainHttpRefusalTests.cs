using System.Buffers;
using System.Net;
using System.Text;
using Cluster.Gateway.Access;
using Cluster.Gateway.Http;
using Cluster.Gateway.Tests.Http;

namespace Cluster.Gateway.Tests.Transport;

public sealed class PlainHttpRefusalTests
{
    private const string Sentence = "Client sent an HTTP request to an HTTPS server.\n";

    [Theory]
    [InlineData("GET /version HTTP/1.1\r\nHost: x\r\n\r\n")]
    [InlineData("DELETE /pins/x HTTP/1.1\r\nHost: x\r\n\r\n")]
    [InlineData("POST /echo HTTP/1.1\r\nHost: x\r\nContent-Length: 5\r\n\r\nhello")]
    public async Task A_TLS_port_tells_a_client_that_speaks_plain_HTTP(string request)
    {
        using var files = new TestCertificate();
        await using TestApiServer server = await TestApiServer.StartAsync(o => o with { Tls = files.Paths });
        using var client = new RawHttp(server.Endpoint);
        RawAnswer answer = client.Exchange(request);
        Assert.Equal("HTTP/1.0 400 Bad Request", answer.StatusLine);
        Assert.Equal(Sentence, answer.Body);
        Assert.True(client.IsClosed());
    }

    [Fact]
    public async Task A_TLS_port_tells_so_over_IPv6_too()
    {
        using var files = new TestCertificate();
        await using TestApiServer server = await TestApiServer.StartAsync(o => o with { Tls = files.Paths, Endpoints = [new IPEndPoint(IPAddress.IPv6Loopback, 0)] });
        using var client = new RawHttp(new IPEndPoint(IPAddress.IPv6Loopback, server.Endpoint.Port));
        Assert.Equal(Sentence, client.Exchange("GET /version HTTP/1.1\r\nHost: x\r\n\r\n").Body);
    }

    [Fact]
    public async Task A_large_upload_to_a_TLS_port_is_answered_too()
    {
        using var files = new TestCertificate();
        await using TestApiServer server = await TestApiServer.StartAsync(o => o with { Tls = files.Paths });
        using var http = new HttpClient();
        using var body = new ByteArrayContent(new byte[200_000]);
        using HttpResponseMessage answer = await http.PostAsync(new Uri($"http://{server.Endpoint}/add"), body);
        Assert.Equal(400, (int)answer.StatusCode);
        Assert.Equal(Sentence, await answer.Content.ReadAsStringAsync());
    }

    [Fact]
    public async Task A_silent_client_of_a_TLS_port_is_cut_after_the_time_of_a_handshake()
    {
        // The time of a handshake passes at once.
        var hurried = new RetimedTimeProvider(static due => due == TimeSpan.FromSeconds(10) ? TimeSpan.FromMilliseconds(1) : due);
        using var files = new TestCertificate();
        await using TestApiServer server = await TestApiServer.StartAsync(hurried, o => o with { Tls = files.Paths }, null);
        using var client = new RawHttp(server.Endpoint);
        Assert.True(client.IsClosed());
    }

    [Fact]
    public async Task Every_API_with_credentials_gives_tokens_and_words_errors_its_own_way()
    {
        await using TestApiServer server = await TestApiServer.StartAsync(
            o => o with
            {
                Credentials = new Dictionary<string, string> { ["user"] = "pass", ["empty"] = "" },
                Errors = new FakeErrors(),
            },
            more: [.. TokenEndpoint.Routes]);
        Assert.Equal("{\"reason\":\"401 unauthorized: no auth provided\"}\n", server.Request("POST", "/token").Body);
        RawAnswer made = server.Request("POST", "/token", "Authorization: Basic " + Convert.ToBase64String("user:pass"u8));
        string token = made.Body.Split('"')[3];
        Assert.Equal(made.Body, server.Request("POST", "/token", "Authorization: Bearer " + token).Body);
        Assert.Equal(200, server.Get("/version", "Authorization: Bearer " + token).Status);
        Assert.Equal("{\"reason\":\"404 not found\"}\n", server.Get("/nothing", "Authorization: Bearer " + token).Body);
    }

    private sealed class FakeErrors : ApiErrors
    {
        public override (int Status, string Message)? Map(Exception exception) => null;

        public override void Write(IBufferWriter<byte> output, int status, string message) =>
            output.Write(Encoding.UTF8.GetBytes($"{{\"reason\":\"{status} {message}\"}}"));
    }
}
