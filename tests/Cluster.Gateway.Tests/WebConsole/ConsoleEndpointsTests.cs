using System.Text;
using Cluster.Gateway.Tests.Http;
using Cluster.Gateway.WebConsole;

namespace Cluster.Gateway.Tests.WebConsole;

public sealed class ConsoleEndpointsTests
{
    [Theory]
    [InlineData("/console", "gzip, deflate, br", "index.html.br", "br")]
    [InlineData("/console/pins/abc?query=x", "gzip, br;q=0", "index.html.gzip", "gzip")]
    [InlineData("/console/assets/app.js", "identity", "assets/app.js", null)]
    [InlineData("/console/assets/app.js", ";;", "assets/app.js", null)]
    public async Task Files_come_in_an_accepted_encoding_without_credentials(string path, string accepted, string file, string? encoding)
    {
        using var response = await SendAsync("GET", path, "Accept-Encoding", accepted);

        Assert.Equal(file, await response.Content.ReadAsStringAsync());
        Assert.Equal(encoding, response.Content.Headers.ContentEncoding.SingleOrDefault());
        Assert.Contains("Accept-Encoding", response.Headers.Vary);
    }

    [Theory]
    [InlineData("/console", "text/html", "no-store")]
    [InlineData("/console/assets/app.js", "text/javascript", "public, max-age=31536000, immutable")]
    public async Task Only_assets_are_cached_and_all_have_the_security_headers(string path, string type, string caching)
    {
        using var response = await SendAsync("HEAD", path, "Accept", "*/*");

        Assert.Equal((type, caching), (response.Content.Headers.ContentType?.MediaType, response.Headers.CacheControl?.ToString()));
        Assert.Equal(["nosniff"], response.Headers.GetValues("X-Content-Type-Options"));
        Assert.Equal(["no-referrer"], response.Headers.GetValues("Referrer-Policy"));
        var policy = Assert.Single(response.Headers.GetValues("Content-Security-Policy"));
        Assert.Matches("^default-src 'none'; script-src 'self';.* frame-ancestors 'none';.* trusted-types 'none'$", policy);
    }

    [Theory]
    [InlineData("GET", "/", "text/html,*/*", 302, "/console")]
    [InlineData("GET", "/webui", "*/*", 302, "/console")]
    [InlineData("GET", "/console/", "*/*", 307, "/console")]
    [InlineData("GET", "/console/assets/gone.js", "*/*", 404, null)]
    [InlineData("GET", "/console/assets/app.js.br", "*/*", 404, null)]
    [InlineData("GET", "/", "*/*", 401, null)]
    [InlineData("GET", "/consoles", "text/html", 401, null)]
    [InlineData("POST", "/console", "text/html", 401, null)]
    public async Task Browsers_are_led_to_the_console_and_all_else_stays_closed(
        string method, string path, string accepted, int status, string? location)
    {
        using var response = await SendAsync(method, path, "Accept", accepted);

        Assert.Equal((status, location), ((int)response.StatusCode, response.Headers.Location?.OriginalString));
    }

    [Theory]
    [InlineData("http://0.0.0.0:9094", "http://127.0.0.1:9094/console")]
    [InlineData("https://[::]:9094", "https://[::1]:9094/console")]
    [InlineData("http://10.0.0.0:9094", "http://10.0.0.0:9094/console")]
    public void The_printed_address_is_one_that_a_browser_opens(string listener, string url) =>
        Assert.Equal(url, ConsoleEndpoints.GetUrl(listener));

    private static async Task<HttpResponseMessage> SendAsync(string method, string path, string header, string value)
    {
        var endpoints = new ConsoleEndpoints(file => file == "assets/gone.js" ? null : new MemoryStream(Encoding.UTF8.GetBytes(file)));
        var passwords = new Dictionary<string, string> { ["ann"] = "secret" };
        await using var server = await TestApiServer.StartAsync(
            options => options with { FindPage = endpoints.Find, Credentials = passwords });
        using var client = new HttpClient(new SocketsHttpHandler { AllowAutoRedirect = false });
        using var request = new HttpRequestMessage(new HttpMethod(method), $"http://{server.Endpoint}{path}");
        request.Headers.TryAddWithoutValidation(header, value);
        return await client.SendAsync(request);
    }
}
