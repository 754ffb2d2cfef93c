using System.Net;
using System.Text.Json.Nodes;
using Cluster.EndToEnd.Tests.Content;
using Ipld;

namespace Cluster.EndToEnd.Tests.Users;

/// <content>What a key allows, and when that ends.</content>
public sealed partial class UserTests
{
    [KuboFact]
    public async Task An_upload_url_works_on_every_peer_within_its_limits_and_ends_with_its_key()
    {
        var key = await AddUserAsync("--max-bytes 150KB heidi");
        var terms = """{"maxBytes":100000,"options":{"pin":{"name":"avatar","metadata":{"app":"shop"}}}}""";
        var path = (string)JsonNode.Parse((await SendAsync(key, "POST", $"{First.Rest}api/v1/uploadUrls", terms))[4..])!["path"]!;
        var (url, file) = (new Uri(Second.Rest, path), IpfsContent.CreateFile(90_000));

        Assert.Equal(HttpStatusCode.NoContent, (await SendFromPageAsync(HttpMethod.Options, url, null)).Status);
        var added = await SendFromPageAsync(HttpMethod.Post, url, CreateForm(file));
        var cid = (string)JsonNode.Parse(added.Body)!["roots"]![0]!["cid"]!;
        using (var client = Second.NewClient())
        {
            client.DefaultRequestHeaders.Authorization = new("Bearer", key);
            Assert.Equal(file, await client.GetByteArrayAsync(new Uri(Second.Rest, $"api/v1/content/{cid}")));
        }

        var pin = $"{Second.Rest}api/v1/pins/{Cid.Parse(cid).ToV1()}";
        var renamed = await SendAsync(key, "PATCH", pin, """{"options":{"name":"new"}}""");
        Assert.Matches("(?s)^200.*\"name\": \"new\".*\"app\": \"shop\"", renamed);
        Assert.Matches($"^404.*{cid}", await SendAsync(key, "DELETE", pin));

        Assert.Equal(HttpStatusCode.RequestEntityTooLarge, await PostAsync(url, CreateForm(IpfsContent.CreateFile(100_001))));
        Assert.Equal(HttpStatusCode.RequestEntityTooLarge, await PostAsync(url, new ByteArrayContent(new byte[100_001])));
        Assert.Equal(HttpStatusCode.Forbidden, await PostAsync(url, new ByteArrayContent(IpfsContent.CreateFile(90_000))));
        Assert.Equal(HttpStatusCode.OK, await PostAsync(url, new StringContent("small")));

        // The names of empty files count, against the limit of a URL and against the quota.
        Assert.Equal(HttpStatusCode.RequestEntityTooLarge, await PostAsync(url, CreateNames(30)));
        Assert.Equal(HttpStatusCode.Forbidden, await PostAsync(url, CreateNames(20)));
        Assert.Equal(HttpStatusCode.Unauthorized, await PostAsync(new(url.AbsoluteUri[..^4]), new StringContent("small")));
        await WaitAsync(key, $"{First.Rest}api/v1/caller", "\"usedPins\": \"2\"");

        await Second.RunAsAsync(Root, "users rm --unpin heidi");
        Assert.Equal(HttpStatusCode.Unauthorized, await PostAsync(url, new StringContent("small")));
        Assert.DoesNotContain(path[^40..], Second.Log);

        static MultipartFormDataContent CreateForm(byte[] content) =>
            new() { { new StringContent("a field"), "note" }, { new ByteArrayContent(content), "file", "me.png" } };

        static MultipartFormDataContent CreateNames(int count)
        {
            var form = new MultipartFormDataContent();
            for (var number = 0; number < count; number++)
                form.Add(new ByteArrayContent([]), "file", $"folder/{number}{new string('x', 4000)}");
            return form;
        }

        async Task<HttpStatusCode> PostAsync(Uri target, HttpContent content) =>
            (await SendFromPageAsync(HttpMethod.Post, target, content)).Status;
    }

    [KuboTheory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task An_upload_url_without_a_name_names_each_pin_after_its_file(bool hasQuota)
    {
        var (key, mark) = hasQuota ? (await AddUserAsync("uma"), "u") : (await AddUserAsync("--role admin ursula"), "a");
        var terms = """{"maxBytes":100000}""";
        var url = (string)JsonNode.Parse((await SendAsync(key, "POST", $"{First.Rest}api/v1/uploadUrls", terms))[4..])!["url"]!;
        var form = new MultipartFormDataContent();
        foreach (var name in (string[])["beach.png", "papers/invoice.pdf", new('x', 300)])
            form.Add(new StringContent(mark + name), "file", name);

        Assert.Equal(["beach.png", "papers", new string('x', 255)], await UploadAsync(url, form));
        Assert.Equal(["a b.txt"], await UploadAsync($"{url}&filename=a%20b.txt", new StringContent($"{mark} named")));
        Assert.Equal([""], await UploadAsync(url, new StringContent($"{mark} unnamed")));

        // A second visitor with the same bytes does not rename the pin.
        Assert.Equal(["a b.txt"], await UploadAsync($"{url}&filename=other.txt", new StringContent($"{mark} named")));

        // It learns that the pin existed only if the signer wants that.
        terms = """{"maxBytes":100000,"options":{"merge":true}}""";
        var telling = (string)JsonNode.Parse((await SendAsync(key, "POST", $"{First.Rest}api/v1/uploadUrls", terms))[4..])!["url"]!;
        foreach (var (target, existed) in new[] { (telling, false), (telling, true), (url, false) })
        {
            var response = await SendFromPageAsync(HttpMethod.Post, new(target), new StringContent($"{mark} twice"));
            Assert.Equal(existed, (bool)JsonNode.Parse(response.Body)!["roots"]![0]!["existed"]!);
        }

        async Task<string[]> UploadAsync(string target, HttpContent content)
        {
            var roots = JsonNode.Parse((await SendFromPageAsync(HttpMethod.Post, new(target), content)).Body)!["roots"]!.AsArray();
            var pins = await Task.WhenAll(roots.Select(root => SendAsync(key, "GET", $"{First.Rest}api/v1/pins/{root!["cid"]}")));
            return [.. pins.Select(pin => (string)JsonNode.Parse(pin[4..])!["name"]!)];
        }
    }

    [Fact]
    public async Task A_key_that_is_revoked_while_a_peer_is_down_never_works_there_again()
    {
        var key = await AddUserAsync("--role admin ivan");
        var id = (string)JsonNode.Parse((await SendAsync(Root, "GET", $"{First.Rest}api/v1/keys?user=ivan"))[4..])!["keys"]![0]!["id"]!;
        await Second.StopDaemonAsync();
        Assert.Matches("^503.*not caught up", await SendAsync(Root, "POST", $"{First.Rest}api/v1/keys", """{"user":"ivan"}"""));
        Assert.StartsWith("200", await SendAsync(Root, "DELETE", $"{First.Rest}api/v1/keys/{id}"));

        var starting = Second.StartDaemonAsync();
        string? first = null;

        // A gateway that does not listen yet counts as missing.
        await Eventually.HoldsAsync(Limit, async () =>
        {
            first = starting.IsFaulted ? null : await SendAsync(key, "GET", $"{Second.Rest}version");
            return null;
        });

        await starting;
        Assert.StartsWith("401", first);

        // The other tests of this class need both peers for their pins.
        foreach (var peer in new[] { First, Second })
        {
            await Eventually.HoldsAsync(Limit, async () =>
            {
                var plan = await SendAsync(Root, "POST", $"{peer.Rest}api/v1/plan", """{"minCopies":2,"maxCopies":2}""");
                return plan.Contains("\"possible\": true") ? null : plan;
            });
        }
    }

    /// <summary>Sends a request as a browser does for a page of another origin, which must be allowed to read the response.</summary>
    private async Task<(HttpStatusCode Status, string Body)> SendFromPageAsync(HttpMethod method, Uri url, HttpContent? content)
    {
        using var request = new HttpRequestMessage(method, url) { Content = content };
        request.Headers.Add("Origin", "https://shop.example");
        request.Headers.Add("Sec-Fetch-Site", "cross-site");
        if (method == HttpMethod.Options)
            request.Headers.Add("Access-Control-Request-Method", "POST");
        using var response = await First.Http.SendAsync(request);
        Assert.Equal(["*"], response.Headers.GetValues("Access-Control-Allow-Origin"));
        return (response.StatusCode, await response.Content.ReadAsStringAsync());
    }
}
