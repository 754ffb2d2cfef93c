using static Cluster.Ctl.Tests.StubPeer;

namespace Cluster.Ctl.Tests;

public sealed class AddCommandTests : IDisposable
{
    private const string Cid = "QmV4STRyo1dygxGhZcr877TQ1M9AZuXhfm6HrXjxW1TYNP";

    private readonly string _folder = Directory.CreateTempSubdirectory("add-").FullName;

    public AddCommandTests()
    {
        Directory.CreateDirectory($"{_folder}/site/.git");
        File.WriteAllText($"{_folder}/site/index.html", "hello");
        File.WriteAllText($"{_folder}/site/.env", "secret");
    }

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public async Task A_dash_uploads_standard_input()
    {
        await using var peer = new StubPeer(Added("stdin"));

        var run = await TerminalRun.InProcessAsync(peer, "add -Q -", input: "from a pipe");

        Assert.Equal(new CtlResult(0, Cid + "\n", ""), run);
        Assert.Matches("(?s)&name=stdin&.*\r\n\r\nfrom a pipe\r\n", peer.Requests.Single());
    }

    [Theory]
    [InlineData(120, "&name=site&", "note: left out .env, .git. Add --hidden to upload names that start with a dot.\n")]
    [InlineData(null, "&name=&", "note: left out .env, .git. Add --hidden to upload names that start with a dot.\n")]
    public async Task Only_a_terminal_names_the_pin_but_dot_files_are_always_mentioned(int? width, string query, string error)
    {
        await using var peer = new StubPeer(Added("site"));

        var run = await TerminalRun.InProcessAsync(peer, $"add -r -Q {_folder}/site", width);

        Assert.Contains(query, peer.Requests.Single());
        Assert.Equal(error, run.Error);
    }

    [Fact]
    public async Task A_link_to_a_folder_is_followed_and_one_to_a_file_is_mentioned()
    {
        File.CreateSymbolicLink($"{_folder}/current", "site");
        File.CreateSymbolicLink($"{_folder}/page", "site/index.html");
        await using var peer = new StubPeer(Added("current"), Added("current"), Added("page"));

        Assert.Contains("Add -r", (await TerminalRun.InProcessAsync(peer, $"add {_folder}/current", null)).Error);
        await TerminalRun.InProcessAsync(peer, $"add -r {_folder}/current", null);
        Assert.Matches("(?s)filename=\"current%2Findex.html\".*hello", peer.Requests.Last());
        Assert.Contains("only the link was stored", (await TerminalRun.InProcessAsync(peer, $"add {_folder}/page", null)).Error);
    }

    [Theory]
    [InlineData("-r")]
    [InlineData("-r -Q", "site/index.html")]
    [InlineData("-r -w", "site/index.html", "site")]
    public async Task A_response_that_ends_before_the_root_is_an_error(string options, params string[] names)
    {
        await using var peer = new StubPeer(Added(names));

        var run = await TerminalRun.InProcessAsync(peer, $"add {options} {_folder}/site", null);

        Assert.Equal(2, run.Exit);
        Assert.Contains("may not be pinned", run.Error);
    }

    [Fact]
    public async Task A_list_says_how_many_pins_keep_more_copies_for_the_requests_of_users()
    {
        await using var peer = new StubPeer(Json("""{"results":[{"keepsMoreCopies":true},{}]}"""));

        var run = await TerminalRun.InProcessAsync(peer, "pin add --from - -r 1", null, $"bafkqaaa\n{Cid}\n");

        Assert.StartsWith("note: users have requested 1 of the 2 items, so these keep more copies than you asked for.", run.Error);
    }

    [Fact]
    public async Task A_list_sends_only_what_it_or_an_option_names_and_claims_no_copies()
    {
        const string List = $$"""
            ["bafkqaaa",
            {"cid":"{{Cid}}","mode":"recursive","replication_factor_min":1,"replication_factor_max":3,"metadata":{"a":"1","b":"2"},
             "expire_at":"0001-01-01T00:00:00Z"}]
            """;
        await using var peer = new StubPeer(Json("""{"results":[{},{}]}"""));

        var run = await TerminalRun.InProcessAsync(peer, "pin add --from - --rmin 2 --metadata b=3", null, List);

        Assert.Equal("Accepted: 2 of 2\n", run.Output);
        Assert.Contains(
            $$$"""
            {"cid":"bafkqaaa","options":{"metadata":{"b":"3"},"minCopies":2},"merge":{}},{"cid":"{{{Cid}}}","options":
            {"metadata":{"a":"1","b":"3"},"minCopies":2,"maxCopies":3},"merge":{"replaceMode":true,"replaceExpiry":true}}
            """.Replace("\n", ""),
            peer.Requests.Single().Replace(" ", ""));
    }

    private static string Added(params string[] names) => Stream(names.Select(name => $$"""{"name":"{{name}}","cid":"{{Cid}}"}"""));
}
