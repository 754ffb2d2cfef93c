using static Cluster.Ctl.Tests.StubPeer;

namespace Cluster.Ctl.Tests;

public sealed class SiteCommandTests : IDisposable
{
    private const string Cid = "bafkqaefmoi3iuwdkddazbcbzgvz44ayh";
    private const string Site = """{"name":"docs","id":"1a","replicationMin":2,"replicationMax":3,"url":"http://docs.localhost:9098/"}""";

    private readonly string _folder = Directory.CreateTempSubdirectory("site-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public async Task A_directory_is_uploaded_without_dot_files_and_the_command_waits()
    {
        Directory.CreateDirectory(Path.Combine(_folder, ".well-known"));
        foreach (var name in (string[])["index.html", ".env", ".well-known/security.txt"])
            await File.WriteAllTextAsync(Path.Combine(_folder, name), $"text of {name}");
        await using var peer = new StubPeer(
            Json(Site),
            Stream([Added("site/index.html"), Added("site")]),
            Version("WAITING"),
            Version("WAITING", """ "reason":"1 of 2 copies", """),
            Version("LIVE", """ "served":true, """));

        var result = await CtlResult.OfAsync("-l", peer.Host, "sites", "publish", "docs", _folder);

        Assert.Equal((0, $"Version 7 of docs is live: {Cid}\nhttp://docs.localhost:9098/\n"), (result.Exit, result.Output));
        Assert.Contains("waiting with 1 of 2 copies", result.Error);
        var upload = peer.Requests.ElementAt(1);
        string[] parts = ["replication-min=2", "replication-max=3", "expire-at=", "text of index.html", "text of .well-known/security.txt"];
        Assert.All(parts, part => Assert.Contains(part, upload));
        Assert.DoesNotContain(".env", upload);
        Assert.Contains("\"endUpload\": true", peer.Requests.ElementAt(2));
    }

    [Fact]
    public async Task A_failed_version_ends_the_command_with_its_reason()
    {
        await using var peer = new StubPeer(Json(Site), Version("WAITING"), Version("FAILED", """ "reason":"quota exceeded", """));
        var result = await CtlResult.OfAsync("-l", peer.Host, "sites", "publish", "docs", Cid);
        Assert.Equal((2, "error publishing: version 7 has failed: quota exceeded\n"), (result.Exit, result.Error));
        Assert.DoesNotContain("endUpload", peer.Requests.ElementAt(1));
    }

    [Fact]
    public async Task An_upload_that_ends_before_its_root_is_not_published()
    {
        await File.WriteAllTextAsync(Path.Combine(_folder, "index.html"), "text");
        await using var peer = new StubPeer(Json(Site), Stream([Added("site/index.html")]));
        Assert.Equal(2, (await CtlResult.OfAsync("-l", peer.Host, "sites", "publish", "docs", _folder)).Exit);
        Assert.Equal(2, peer.Requests.Count);
    }

    [Theory]
    [InlineData("", "has no files to publish")]
    [InlineData("missing", "neither a directory nor a CID")]
    [InlineData(".hidden", "is a file")]
    public async Task A_wrong_path_publishes_nothing(string name, string error)
    {
        await File.WriteAllTextAsync(Path.Combine(_folder, ".hidden"), "text");
        await using var peer = new StubPeer(Json(Site));
        var result = await CtlResult.OfAsync("-l", peer.Host, "sites", "publish", "docs", Path.Combine(_folder, name));
        Assert.Equal(1, result.Exit);
        Assert.Contains(error, result.Error);
    }

    [Fact]
    public async Task A_directory_with_unreadable_redirects_is_not_uploaded()
    {
        await File.WriteAllTextAsync(Path.Combine(_folder, "_redirects"), "/old /new", System.Text.Encoding.Unicode);
        await using var peer = new StubPeer(Json(Site));
        var result = await CtlResult.OfAsync("-l", peer.Host, "sites", "publish", "docs", _folder);
        Assert.Equal((1, 1), (result.Exit, peer.Requests.Count));
        Assert.Contains("_redirects begins with a byte order mark", result.Error);
    }

    [Fact]
    public async Task Denying_a_path_does_not_suggest_the_CID_of_its_directory()
    {
        await using var peer = new StubPeer(Json(Site));
        var result = await CtlResult.OfAsync("-l", peer.Host, "deny", "add", $"{Cid}/secret.txt");
        Assert.Equal((1, 0), (result.Exit, peer.Requests.Count));
        Assert.Contains("a path cannot be denied", result.Error);
    }

    [Fact]
    public async Task Set_sends_only_what_is_given_and_prints_texts_of_the_peer_escaped()
    {
        await using var peer = new StubPeer(Json("""{"name":"docs","keep":3,"ipnsName":"/ipns/k51","nameStatus":"a\u001bc"}"""));
        var result = await CtlResult.OfAsync("-l", peer.Host, "sites", "set", "--host", "a.org", "--owner", "", "--ipns=false", "docs");
        Assert.Contains("""{ "name": "docs", "addHosts": [ "a.org" ], "owner": "", "ipns": false }""", Assert.Single(peer.Requests));
        Assert.Contains("docs: /ipns/k51\n", result.Output);
        Assert.DoesNotContain('\u001b', result.Output);
    }

    private static string Added(string name) => $$"""{"name":"{{name}}","cid":"{{Cid}}"}""";

    private static string Version(string state, string fields = "") =>
        Json($$"""{{{fields}} "number":"7","id":"2b","cid":"{{Cid}}","state":"SITE_VERSION_STATE_{{state}}"}""");
}
