using Cluster.Gateway.Access;
using Cluster.Gateway.Http;
using Cluster.Gateway.Tests.IpfsProxy;

namespace Cluster.Gateway.Tests.Http;

public sealed class WebPageTests
{
    private const string Foreign = "Origin: http://other.example";

    private static readonly Route[] Routes =
    [
        new("GET", "/api/v1/x", Permission.Admin, context => TestApiServer.Json(context, "{}")),
        new("POST", "/api/v1/x", Permission.Admin, context => TestApiServer.Json(context, "{}")),
    ];

    [Theory]
    [InlineData("POST", "localhost", 403, 403, Foreign, "Sec-Fetch-Site: cross-site")]
    [InlineData("POST", "localhost:9094", 403, 403, "Origin: http://localhost:8080", "Sec-Fetch-Site: same-site")]
    [InlineData("POST", "localhost", 403, 403, "Sec-Fetch-Site: cross-site")]
    [InlineData("POST", "peer", 403, 403, Foreign, "User-Agent: Mozilla/5.0")]
    [InlineData("POST", "peer", 403, 403, "Origin: null")]
    [InlineData("POST", "peer", 200, 403, Foreign)]
    [InlineData("POST", "peer", 200, 200, "User-Agent: Mozilla/5.0 PowerShell/7.4")]
    [InlineData("POST", "[::1]:9094", 200, 200, "Origin: http://[::1]:9094", "User-Agent: Mozilla/5.0")]
    [InlineData("POST", "127.0.0.1:9094", 200, 200, "Origin: https://proxy.example", "Sec-Fetch-Site: same-origin")]
    [InlineData("POST", "Mine.example:9094", 200, 200, "Origin: http://mine.example:9094")]
    [InlineData("POST", "other.example", 403, 403, Foreign)]
    [InlineData("POST", "127.0.0.1.other.example", 200, 403)]
    [InlineData("GET", "other.example", 200, 403)]
    [InlineData("GET", "localhost", 200, 200, Foreign, "Sec-Fetch-Site: cross-site")]
    public async Task Foreign_and_rebound_pages_are_rejected(string method, string host, int old, int current, params string[] headers)
    {
        await using var server = await TestApiServer.StartAsync(options => options with { Hosts = ["mine.example"] }, null, Routes);
        Assert.Equal(old, Send(server, method == "GET" ? "GET /version" : "POST /echo", host, headers).Status);
        Assert.Equal(current, Send(server, $"{method} /api/v1/x", host, headers).Status);
    }

    [Theory]
    [InlineData("*", 403, null)]
    [InlineData("http://other.example", 200, "http://other.example")]
    public async Task Cors_settings_allow_writes_but_the_public_API_needs_a_named_origin(string origin, int status, string? allowed)
    {
        var cors = new CorsOptions([origin], ["GET", "POST"], [], [], false, TimeSpan.Zero);
        KeyValuePair<string, string>[] extra = [new("Access-Control-Allow-Origin", "*")];
        await using var server = await TestApiServer.StartAsync(o => o with { Cors = cors, ExtraHeaders = extra }, null, Routes);

        Assert.Equal(200, server.Request("POST", "/echo", Foreign, "Sec-Fetch-Site: cross-site").Status);
        Assert.Equal(status, server.Request("POST", "/api/v1/x", Foreign, "Sec-Fetch-Site: cross-site").Status);
        Assert.Equal(allowed, server.Get("/api/v1/x", Foreign)["Access-Control-Allow-Origin"]);
        RawAnswer preflight = server.Request("OPTIONS", "/api/v1/x", Foreign, "Access-Control-Request-Method: POST");
        Assert.Equal(allowed, preflight["Access-Control-Allow-Origin"]);
    }

    [Fact]
    public async Task Credentials_allow_any_name_but_no_foreign_page()
    {
        const string Password = "Authorization: Basic YTpi";
        var users = new Dictionary<string, string> { ["a"] = "b" };
        await using var server = await TestApiServer.StartAsync(options => options with { Credentials = users }, null, Routes);
        Assert.Equal(200, Send(server, "POST /api/v1/x", "other.example", Foreign, Password).Status);
        Assert.Equal(403, Send(server, "POST /echo", "localhost", Foreign, Password, "Sec-Fetch-Site: cross-site").Status);
    }

    [Fact]
    public async Task The_proxy_pins_only_for_pages_that_the_IPFS_daemon_allows()
    {
        const string Command = "pin/add?arg=bafkqaaa";
        await using var proxy = await ProxyFixture.StartAsync();
        Assert.Equal(403, proxy.Request("GET", Command, "", "Sec-Fetch-Site: cross-site").Status);
        Assert.Equal(403, proxy.Post(Command, "", Foreign, "Sec-Fetch-Site: same-origin").Status);
        Assert.Empty(proxy.Peer.Cluster.Pins);
        Assert.Equal(200, proxy.Post(Command, "", "Origin: http://allowed.example", "Sec-Fetch-Site: cross-site").Status);
    }

    private static RawAnswer Send(TestApiServer server, string request, string host, params string[] headers) =>
        RawHttp.Once(server.Endpoint, $"{request} HTTP/1.1\r\nHost: {host}\r\n{string.Concat(headers.Select(h => h + "\r\n"))}\r\n");
}
