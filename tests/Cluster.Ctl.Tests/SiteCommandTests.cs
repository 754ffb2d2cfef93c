using Cluster.CommandLine;
using static Cluster.Ctl.Tests.StubPeer;

namespace Cluster.Ctl.Tests;

public sealed class SiteCommandTests : IDisposable
{
    private const string Cid = "bafkqaefmoi3iuwdkddazbcbzgvz44ayh";
    private const string Site = """{"name":"docs","id":"1a","replicationMin":2,"replicationMax":3,"url":"http://docs.localhost:9098/","""
        + """ "upload":{"name":"site docs","ttl":"86400s"}}""";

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
        string[] parts = ["replication-min=2", "replication-max=3", "expire-in=", "text of index.html", "text of .well-known/security.txt"];
        Assert.All(parts, part => Assert.Contains(part, upload));
        Assert.DoesNotContain(".env", upload);
        Assert.Contains("\"endUpload\": true", peer.Requests.ElementAt(2));
    }

    [Fact]
    public async Task The_wait_outlasts_a_peer_that_does_not_know_the_version_yet()
    {
        var unknown = Json("""{"code":404,"message":"the site docs has no version 2b"}""", 404);
        await using var peer = new StubPeer(Json(Site), Version("WAITING"), unknown, Version("LIVE", """ "served":true, """));
        Assert.Contains("is live", (await CtlResult.OfAsync("-l", peer.Host, "sites", "publish", "docs", Cid)).Output);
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
    public async Task A_rejected_version_ends_the_command_with_its_findings()
    {
        var findings = """ "errors":["_redirects:7: bad","_headers:1: \u001b"], "warnings":["a link"], """;
        await using var peer = new StubPeer(Json(Site), Version("WAITING"), Version("FAILED", findings));
        var result = await CtlResult.OfAsync("-l", peer.Host, "sites", "publish", "docs", Cid);
        Assert.Equal(2, result.Exit);
        Assert.Contains("Version 7 of docs was rejected:\n  _redirects:7: bad\n  _headers:1: ", result.Error);
        Assert.Contains("a link", result.Error);
        Assert.DoesNotContain('\u001b', result.Error);
    }

    [Fact]
    public async Task A_preview_is_uploaded_as_the_peer_announces_and_prints_its_own_address()
    {
        await File.WriteAllTextAsync(Path.Combine(_folder, "index.html"), "text");
        await using var peer = new StubPeer(
            Json("""{"name":"docs","id":"1a","replicationMin":2,"replicationMax":3,"style":2,"upload":{"name":"announced","ttl":"60s"}}"""),
            Json("{}"),
            Stream([Added("site")]),
            Version("PREVIEW", """ "url":"http://docs--a.localhost/", "unchanged":true, """));
        var result = await CtlResult.OfAsync("-l", peer.Host, "sites", "publish", "--preview", "-m", "New prices", "docs", _folder);
        Assert.Equal((0, $"Version 7 of docs is a preview: {Cid}\nhttp://docs--a.localhost/\n"), (result.Exit, result.Output));
        Assert.Contains("no version was added", result.Error);
        Assert.Contains("name=announced", peer.Requests.ElementAt(2));
        Assert.Contains("\"preview\": true, \"message\": \"New prices\"", peer.Requests.ElementAt(3));
    }

    [Fact]
    public async Task A_message_is_checked_before_the_upload()
    {
        await File.WriteAllTextAsync(Path.Combine(_folder, "index.html"), "text");
        var refusal = Json("""{"code":400,"message":"a message has at most 2000 characters"}""", 400);
        await using var peer = new StubPeer(Json(Site), refusal);
        var result = await CtlResult.OfAsync("-l", peer.Host, "sites", "publish", "-m", "New prices", "docs", _folder);
        Assert.Equal((false, 2), (result.Exit == 0, peer.Requests.Count));
        Assert.Contains("\"validateOnly\": true", peer.Requests.ElementAt(1));
    }

    [Fact]
    public async Task Promote_names_the_preview_and_only_the_served_version_is_listed_as_live()
    {
        const string Kept = """ "state":"SITE_VERSION_STATE_LIVE","createTime":"2026-01-01T00:00:00Z" """;
        await using var peer = new StubPeer(
            Json(Site),
            Version("WAITING"),
            Json($$"""{"versions":[{"number":"7","shortNumber":2,"served":true,"message":"New\nb",{{Kept}}},{"number":"6",{{Kept}}}]}"""));
        Assert.Equal(0, (await CtlResult.OfAsync("-l", peer.Host, "sites", "promote", "--no-wait", "--version", "5", "docs")).Exit);
        Assert.Contains("\"version\": \"5\"", peer.Requests.ElementAt(1));
        Assert.Matches(@"\n7 +live .*New\n6 +kept ", (await CtlResult.OfAsync("-l", peer.Host, "sites", "versions", "docs")).Output);
    }

    [Theory]
    [InlineData(120, @"^NO +VERSION .*\n3 +90 +live .* rollback to 1\n- +80 +kept .* - +rolled back; bad\n1 +70 +kept .*\n3: odd\n$")]
    [InlineData(null, @"^VERSION +STATE .*\n90 +live .* rollback to 70\n80 +kept .* - +bad\n70 +kept .*\n90: odd\n$")]
    public async Task Versions_have_short_numbers_only_on_a_terminal(int? width, string expected)
    {
        const string Kept = """ "state":"SITE_VERSION_STATE_LIVE","createTime":"2026-01-01T00:00:00Z" """;
        await using var peer = new StubPeer(Json($$"""
            {"versions":[
              {"number":"90","shortNumber":3,"served":true,"restoredNumber":"70","warnings":["odd"],{{Kept}}},
              {"number":"80","rolledBack":true,"message":"bad",{{Kept}}},
              {"number":"70","shortNumber":1,{{Kept}}}]}
            """));
        Assert.Matches(expected, (await TerminalRun.InProcessAsync(peer, "sites versions docs", width)).Output);
    }

    [Theory]
    [InlineData("y", 0, 2)]
    [InlineData("", 1, 1)]
    public async Task Removing_a_site_on_a_terminal_says_what_is_lost_and_asks(string answer, int exit, int requests)
    {
        await using var peer = new StubPeer(Json("""{"name":"docs","hosts":["example.org"],"versionCount":3}"""), Json("{}"));
        var error = new StringWriter();
        var terminal = new StandardStreams(new StringWriter(), error, new StringReader(answer), new Dictionary<string, string>())
        {
            IsTerminal = true,
            IsInputTerminal = true,
        };
        var code = await CommandLineRunner.RunAsync(CtlProgram.Create(), ["-l", peer.Host, "sites", "rm", "docs"], terminal, default);
        Assert.Equal((exit, requests), (code, peer.Requests.Count));
        Assert.Matches("offline at example.org.*\n.*its 3 versions", error.ToString());
    }

    [Fact]
    public async Task Denying_a_path_denies_its_entry_and_not_its_directory()
    {
        await using var peer = new StubPeer(Json("""{"cid":"bafkqaaa"}"""), Json("{}"));
        var result = await CtlResult.OfAsync("-l", peer.Host, "deny", "add", $"{Cid}/secret.txt");
        Assert.Equal((0, "Denied bafkqaaa.\n"), (result.Exit, result.Output));
        Assert.DoesNotContain(Cid, peer.Requests.Last());
    }

    [Fact]
    public async Task Denying_an_entity_tag_denies_its_file()
    {
        await using var peer = new StubPeer(Json("{}"));
        Assert.Equal($"Denied {Cid}.\n", (await CtlResult.OfAsync("-l", peer.Host, "deny", "add", $"\"{Cid}.0123abcd.br\"")).Output);
    }

    [Fact]
    public async Task A_link_is_printed_alone_with_notes_on_what_it_cannot_hide()
    {
        await using var peer = new StubPeer(
            Json("""{"url":"https://a.org/link/t/b","expireTime":"2026-01-01T00:00:00Z","gatewayOpen":true}"""),
            Json("""{"isPublic":true}"""));
        var result = await CtlResult.OfAsync("-l", peer.Host, "link", "--expire-in", "1h", $"{Cid}/b");
        Assert.Equal((0, "https://a.org/link/t/b\n"), (result.Exit, result.Output));
        Assert.Matches("until 2026-01-01T00:00:00Z\n.*the CID alone would do.*\n.*network is public", result.Error);
        Assert.Contains("\"path\": \"b\", \"ttl\": \"3600s\"", peer.Requests.First());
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
