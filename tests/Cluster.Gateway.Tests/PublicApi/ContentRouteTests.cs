using System.Net;
using Cluster.Contracts;
using Cluster.Contracts.Api.V1;
using Cluster.Gateway.Http;
using Cluster.Gateway.PublicApi.Content;
using Cluster.Gateway.Tests.Rest;
using Ipld;
using Microsoft.Extensions.Logging.Abstractions;

namespace Cluster.Gateway.Tests.PublicApi;

public sealed class ContentRouteTests : IAsyncLifetime
{
    private const string Root = "QmZLRFWaz9Kypt2ACNMDzA5uzACDRiCqwdkNSP1UZsu56D";
    private const string Digits = $"/api/v1/content/{Root}?path=digits";

    private readonly FakeTimeProvider _timeProvider = new();
    private ContentLinks _links = null!;
    private FakePeer _peer = null!;
    private PublicApiFixture _api = null!;

    private ContentService.ContentServiceClient Content => new(_api.Channel);

    public async ValueTask InitializeAsync()
    {
        _peer = await FakePeer.StartAsync();
        _links = new(_timeProvider);
        var cid = Cid.Parse(Root).ToByteString();
        _peer.Cluster.Pins[cid] = new() { Cid = cid, Options = new() { Name = "../größe\r\n\"1\"" } };
        _peer.Files.Contents["digits"] = "0123456789"u8.ToArray();
        _api = await PublicApiFixture.StartAsync(
            [new ContentApi(_peer.Client, _links, NullLogger.Instance).Service],
            plainRoutes: [.. new ContentRoutes(_peer.Client, _links, CancellationToken.None).Routes]);
    }

    public async ValueTask DisposeAsync()
    {
        await _api.DisposeAsync();
        await _peer.DisposeAsync();
    }

    [Theory]
    [InlineData("", "", "200 0123456789 ")]
    [InlineData("", "Range: bytes=2-4", "206 234 bytes 2-4/10")]
    [InlineData("", "Range: bytes=8-", "206 89 bytes 8-9/10")]
    [InlineData("", "Range: bytes=-3", "206 789 bytes 7-9/10")]
    [InlineData("", "Range: bytes=-30", "206 0123456789 bytes 0-9/10")]
    [InlineData("", "Range: bytes=8-9223372036854775807", "206 89 bytes 8-9/10")]
    [InlineData("", "Range: bytes=10-", "416  bytes */10")]
    [InlineData("", "Range: bytes=-0", "416  bytes */10")]
    [InlineData("", "Range: bytes=0-1,4-5", "200 0123456789 ")]
    [InlineData("", "Range: bytes=4-2", "200 0123456789 ")]
    [InlineData("", $"Range: bytes=8-|If-Range: \"{Root}\"", "206 89 bytes 8-9/10")]
    [InlineData("", "Range: bytes=8-|If-Range: \"other\"", "200 0123456789 ")]
    [InlineData("", $"If-None-Match: \"other\", W/\"{Root}\"", "304  ")]
    [InlineData("&offset=2&length=4", $"If-None-Match: \"{Root}\"", "200 2345 ")]
    [InlineData("&offset=2&length=4", "Range: bytes=1-", "206 345 bytes 1-3/4")]
    [InlineData("&offset=20", "", "200  ")]
    public async Task Ranges_and_conditions_select_the_bytes_of_a_file(string query, string headers, string expected)
    {
        using var request = new HttpRequestMessage(HttpMethod.Get, Digits + query);
        foreach (var header in headers.Split('|', StringSplitOptions.RemoveEmptyEntries).Select(line => line.Split(": ")))
            request.Headers.TryAddWithoutValidation(header[0], header[1]);

        using var response = await _api.Http.SendAsync(request);

        var body = await response.Content.ReadAsStringAsync();
        Assert.Equal(expected, $"{(int)response.StatusCode} {body} {response.Content.Headers.ContentRange}");
    }

    [Fact]
    public async Task HEAD_tells_length_type_and_ETag_for_either_version_of_the_CID()
    {
        using var request = new HttpRequestMessage(HttpMethod.Head, $"/api/v1/content/{Cid.Parse(Root).ToV1()}?path=/./digits");

        using var response = await _api.Http.SendAsync(request);

        var headers = response.Content.Headers;
        Assert.Equal($"10 text/plain \"{Root}\"", $"{headers.ContentLength} {headers.ContentType!.MediaType} {response.Headers.ETag}");
    }

    [Theory]
    [InlineData("page.html", "<script>alert(1)</script>", "text/html", true)]
    [InlineData("logo.SVG", "<svg onload='alert(1)'/>", "image/svg+xml", true)]
    [InlineData("worker.js", "alert('ü')", "text/plain", true)]
    [InlineData("unnamed", "<html><script>alert(1)</script>", "text/plain", true)]
    [InlineData("unnamed", "GIF89a\0", "image/gif", true)]
    [InlineData("unnamed", "a\0b", "application/octet-stream", true)]
    [InlineData("unnamed", "%PDF-1.7", "application/pdf", false)]
    public async Task No_file_can_run_in_the_origin_of_the_console(string name, string content, string type, bool isSandboxed)
    {
        _peer.Files.Contents[name] = System.Text.Encoding.UTF8.GetBytes(content);

        using var response = await _api.Http.GetAsync($"/api/v1/content/{Root}?path={name}");

        Assert.Equal(type, response.Content.Headers.ContentType!.MediaType);
        Assert.Equal(["nosniff"], response.Headers.GetValues("X-Content-Type-Options"));
        var policy = response.Headers.TryGetValues("Content-Security-Policy", out var values) ? values.Single() : "";
        Assert.Equal(isSandboxed, policy.StartsWith("sandbox;", StringComparison.Ordinal));
    }

    [Theory]
    [InlineData($"{Root}?path=a/../../other", 400, "must not contain")]
    [InlineData($"{Root}?path=%2e%2e%2fother", 400, "must not contain")]
    [InlineData($"{Root}/info?path=..", 400, "must not contain")]
    [InlineData($"{Root}?tar=true&offset=1", 400, "read whole")]
    [InlineData($"{Root}?pth=digits", 400, "pth")]
    [InlineData(Root, 400, "this is a directory")]
    [InlineData($"{Root}?path=absent", 404, "no such file")]
    [InlineData("bafkqaaa", 404, "bafkqaaa is not pinned")]
    public async Task A_mistake_is_a_client_error_that_names_it(string target, int status, string message)
    {
        using var response = await _api.Http.GetAsync($"/api/v1/content/{target}");

        Assert.Equal((status, "application/json"), ((int)response.StatusCode, response.Content.Headers.ContentType!.MediaType));
        Assert.Contains(message, await response.Content.ReadAsStringAsync());
    }

    [Theory]
    [InlineData("?path=photo.png")]
    [InlineData("?tar=true")]
    public async Task A_read_that_breaks_off_does_not_look_complete(string query)
    {
        _peer.Files.BreaksOff = true;
        _peer.Files.Contents["photo.png"] = [1, 2, 3];

        await Assert.ThrowsAsync<HttpRequestException>(() => _api.Http.GetAsync($"/api/v1/content/{Root}{query}"));
    }

    [Theory]
    [InlineData("Title deed", "Title deed.pdf")]
    [InlineData("deed.scan", "deed.scan")]
    public async Task A_download_gets_the_extension_that_the_name_of_its_pin_lacks(string title, string expected)
    {
        _peer.Cluster.Pins[Cid.Parse(Root).ToByteString()].Options.Name = title;
        _peer.Files.Contents[""] = "%PDF-1.7"u8.ToArray();
        var link = await Content.CreateContentLinkAsync(new() { Cid = Root });

        using var response = await _api.Http.GetAsync(link.Url + "&download=true");

        Assert.Equal(expected, response.Content.Headers.ContentDisposition!.FileNameStar);
    }

    [Fact]
    public async Task A_link_sends_a_directory_as_an_archive_under_a_safe_name()
    {
        var link = await Content.CreateContentLinkAsync(new() { Cid = Root });

        using var response = await _api.Http.GetAsync(link.Url);

        Assert.Equal((EntryType.Directory, "tar"), (link.Info.Type, await response.Content.ReadAsStringAsync()));
        var disposition = response.Content.Headers.ContentDisposition!;
        Assert.Equal(("attachment", ".._größe__\"1\".tar"), (disposition.DispositionType, disposition.FileNameStar));
        Assert.EndsWith("?secret=***", QuerySecrets.Remove(link.Url));
    }

    [Fact]
    public async Task A_link_reads_only_its_file_and_ends_with_the_pin_or_after_an_hour()
    {
        _peer.Files.Contents["other"] = [1];
        var url = (await Content.CreateContentLinkAsync(new() { Cid = Root, Path = "digits" })).Url;

        Assert.Equal("0123456789", await _api.Http.GetStringAsync(url.Replace("digits", "other") + "&path=other"));
        _peer.Cluster.Pins.Clear();
        Assert.Contains("is not pinned", await ReadErrorAsync(url));
        _timeProvider.Advance(ContentLinks.Ttl);
        Assert.Contains("this link has expired", await ReadErrorAsync(url));
    }

    [Fact]
    public void Links_end_with_their_key_and_are_limited_for_each_user()
    {
        using var key = new CancellationTokenSource();
        var annas = _links.Add(new(), new() { User = "anna" }, key.Token).Secret;
        var bens = Enumerable.Range(0, ContentLinks.MaxLinksPerUser + 1)
            .Select(_ => _links.Add(new(), new() { User = "ben" }, CancellationToken.None).Secret).ToArray();

        Assert.Equal([bens[0]], bens.Where(secret => _links.Find(secret) is null));
        Assert.Equal("anna", _links.Find(annas)?.Caller?.User);
        key.Cancel();
        Assert.Null(_links.Find(annas));
    }

    private async Task<string> ReadErrorAsync(string url)
    {
        using var response = await _api.Http.GetAsync(url);
        Assert.Equal(HttpStatusCode.NotFound, response.StatusCode);
        return await response.Content.ReadAsStringAsync();
    }
}
