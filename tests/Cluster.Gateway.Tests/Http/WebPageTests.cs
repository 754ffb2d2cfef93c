using System.Net;
using Cluster.Gateway.Access;
using Cluster.Gateway.Http;
using Cluster.Gateway.Tests.IpfsProxy;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;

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
    [InlineData("POST", "127.0.0.1.other.example", 403, 403)]
    [InlineData("GET", "other.example", 403, 403)]
    [InlineData("GET", "localhost", 200, 200, "Sec-Fetch-Site: cross-site")]
    [InlineData("GET", "localhost", 403, 403, Foreign, "Sec-Fetch-Site: cross-site")]
    public async Task Foreign_and_rebound_pages_are_rejected(string method, string host, int old, int current, params string[] headers)
    {
        await using var server = await TestApiServer.StartAsync(options => options with { Hosts = ["mine.example"] }, null, Routes);
        Assert.Equal(old, Send(server, method == "GET" ? "GET /version" : "POST /echo", host, headers).Status);
        Assert.Equal(current, Send(server, $"{method} /api/v1/x", host, headers).Status);
    }

    [Theory]
    [InlineData("*", 403, null)]
    [InlineData("http://other.example", 200, "http://other.example")]
    public async Task An_API_without_credentials_serves_only_named_origins(string origin, int status, string? allowed)
    {
        var cors = new CorsOptions([origin], ["GET", "POST"], [], [], false, TimeSpan.Zero);
        KeyValuePair<string, string>[] extra = [new("Access-Control-Allow-Origin", "*")];
        await using var server = await TestApiServer.StartAsync(o => o with { Cors = cors, ExtraHeaders = extra }, null, Routes);

        Assert.Equal(status, server.Request("POST", "/echo", Foreign, "Sec-Fetch-Site: cross-site").Status);
        Assert.Equal(allowed, server.Get("/version", Foreign)["Access-Control-Allow-Origin"]);
        Assert.Equal(status, Send(server, "GET /version", "unknown.example", Foreign).Status);
        Assert.Equal(status, server.Request("POST", "/api/v1/x", Foreign, "Sec-Fetch-Site: cross-site").Status);
        Assert.Equal(allowed, server.Get("/api/v1/x", Foreign)["Access-Control-Allow-Origin"]);
        RawAnswer preflight = server.Request("OPTIONS", "/api/v1/x", Foreign, "Access-Control-Request-Method: POST");
        Assert.Equal(allowed, preflight["Access-Control-Allow-Origin"]);
    }

    [Theory]
    [InlineData("*")]
    [InlineData(null)]
    public async Task Any_origin_counts_only_with_credentials_and_for_the_health_check(string? origin)
    {
        var cors = new CorsOptions(origin is null ? [] : [origin], [], [], [], false, TimeSpan.Zero);
        var users = new Dictionary<string, string> { ["a"] = "b" };
        await using var open = await TestApiServer.StartAsync(options => options with { Cors = cors });
        await using var closed = await TestApiServer.StartAsync(options => options with { Cors = cors, Credentials = users });
        const string Allowed = "Access-Control-Allow-Origin", Preflight = "Access-Control-Request-Method: GET";

        Assert.Null(open.Get("/version", Foreign)[Allowed]);
        Assert.Null(open.Request("OPTIONS", "/version", Foreign, Preflight)[Allowed]);
        Assert.Equal("*", Send(open, "GET /health", "other.example", "Origin: http://third.example")[Allowed]);
        Assert.Equal("*", closed.Get("/version", Foreign, "Authorization: Basic YTpi")[Allowed]);
        Assert.Equal("*", closed.Request("OPTIONS", "/version", Foreign, Preflight)[Allowed]);
    }

    [Theory]
    [InlineData(200, "User-Agent: curl/8.5.0")]
    [InlineData(200, "User-Agent: node", "Accept-Language: *", "Sec-Fetch-Mode: cors")]
    [InlineData(200, "User-Agent: Mozilla/5.0 (Windows NT 10.0; en-US) PowerShell/7.4")]
    [InlineData(403, "User-Agent: Mozilla/5.0 (X11; Linux x86_64; rv:140.0) Gecko/20100101 Firefox/140.0")]
    [InlineData(403, "User-Agent: curl/8.5.0", "Accept-Language: en-US,en;q=0.5")]
    [InlineData(403, "User-Agent: curl/8.5.0", "Referer: http://other.example/")]
    [InlineData(403, "User-Agent: curl/8.5.0", Foreign)]
    public void On_all_addresses_only_browsers_need_a_known_name(int status, params string[] lines)
    {
        var policy = new HostNamePolicy([], [new IPEndPoint(IPAddress.Any, 9094)]);
        var connection = new HttpConnectionFeature { LocalIpAddress = IPAddress.Loopback, LocalPort = 9094 };
        var headers = new HeaderDictionary { ["Host"] = "other.example" };
        foreach (var parts in lines.Select(line => line.Split(": ", 2)))
            headers[parts[0]] = parts[1];

        Assert.Equal(status, policy.Check(headers, connection, isStrict: false) is null ? 200 : 403);
    }

    [Fact]
    public async Task The_proxy_serves_no_page_under_its_own_name()
    {
        await using var proxy = await ProxyFixture.StartAsync();
        var response = RawHttp.Once(proxy.Endpoint, "GET /api/v0/pin/ls HTTP/1.1\r\nHost: other.example\r\n\r\n");
        Assert.Equal(403, response.Status);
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
