using Cluster.Ctl.Commands;
using static Cluster.Ctl.Tests.StubPeer;

namespace Cluster.Ctl.Tests;

/// <summary>Tests of the forms in which commands take a CID, of <c>ls</c>, and of a user's <c>pin ls</c>.</summary>
public sealed class ContentArgumentTests
{
    private const string Cid = "bafybeigpdsugnqenbxdvjj4lvbhrnf3jwfh5ail3uusdxpvqt5n54cghna";
    private const string Inner = "QmV4STRyo1dygxGhZcr877TQ1M9AZuXhfm6HrXjxW1TYNP";

    [Theory]
    [InlineData($"ipfs://{Cid}/a%20b/c?filename=x#top", "a b/c")]
    [InlineData($"/ipfs/{Cid}/a%20b%2525", "a b%25")]
    [InlineData($"https://example.org/ipfs/{Cid}/a%20b%2525?download=true", "a b%25")]
    [InlineData($"https://{Cid}.ipfs.example.org/", "")]
    [InlineData($"{Cid}/a%20b?", "a%20b?")]
    public void Links_are_decoded_once_and_a_path_after_a_bare_CID_is_not(string text, string path) =>
        Assert.Equal((Ipld.Cid.Parse(Cid), path), CidArgument.ParseContent(text));

    [Fact]
    public void Any_name_survives_each_kind_of_link()
    {
        var random = new Random(57);
        for (var i = 0; i < 1000; i++)
        {
            var name = $"a{string.Concat(random.GetItems(["%", "20", " ", "?", "#", "é", "+", "\\", "."], random.Next(6)))}z";
            foreach (var start in new[] { "ipfs://", "/ipfs/", "http://example.org/ipfs/" })
                Assert.Equal(name, CidArgument.ParseContent($"{start}{Cid}/{Uri.EscapeDataString(name)}").Path);
        }
    }

    [Theory]
    [InlineData("status")]
    [InlineData("recover")]
    [InlineData("scrub")]
    [InlineData("pin ls")]
    [InlineData("pin ls --removed")]
    [InlineData("pin restore")]
    [InlineData("health copies")]
    [InlineData("deny add")]
    [InlineData("deny rm")]
    public async Task A_command_takes_a_link_and_has_the_peer_resolve_its_path(string command)
    {
        var refusal = Json("""{"code":500,"message":"no"}""", 500);
        await using var peer = new StubPeer(refusal, Json($$"""{"cid":"{{Inner}}"}"""), refusal);

        await TerminalRun.InProcessAsync(peer, $"{command} https://example.org/ipfs/{Cid}/", width: null);
        await TerminalRun.InProcessAsync(peer, $"{command} ipfs://{Cid}/a%20b", width: null);

        Assert.Collection(
            peer.Requests,
            request => Assert.Contains(Cid, request),
            request => Assert.Contains("\"path\": \"a b\"", request),
            request => Assert.Contains(Inner, request));
    }

    [Fact]
    public async Task A_link_to_pin_keeps_its_escapes_in_the_request()
    {
        await using var peer = new StubPeer();

        await TerminalRun.InProcessAsync(peer, $"pin add ipfs://{Cid}/a%3Fb%25");

        Assert.StartsWith($"POST /pins/ipfs/{Cid}/a%3Fb%25?", peer.Requests.First());
    }

    [Theory]
    [InlineData(null, "^y 0 a\nx 0 b\n$", "a is a symbolic link")]
    [InlineData(120, "\ny +- +a@\nx .* b\n$", "^$")]
    [InlineData(null, "^x 0 b\ny 0 a\n$", "a is a symbolic link", "ls --unsorted")]
    public async Task Ls_sorts_by_name_and_shows_links_without_changing_piped_names(
        int? width, string output, string error, string command = "ls")
    {
        await using var peer = new StubPeer(Json("""{"type":"ENTRY_TYPE_DIRECTORY"}"""), Stream(
        [
            """{"result":{"name":"b","cid":"x","type":"ENTRY_TYPE_FILE"}}""",
            """{"result":{"name":"a","cid":"y","type":"ENTRY_TYPE_SYMLINK"}}""",
        ]));

        var run = await TerminalRun.InProcessAsync(peer, $"{command} {Cid}", width);

        Assert.Matches(output, run.Output);
        Assert.Matches(error, run.Error);
    }

    [Theory]
    [InlineData(null, $"{Inner} 1500 a\\u001b.txt\n{Inner} - css/\n")]
    [InlineData(120, $"CID                                               SIZE  NAME\n"
        + $"{Inner}  1.5 kB  a\\u001b.txt\n{Inner}       -  css/\n")]
    public async Task Ls_lists_a_directory(int? width, string expected)
    {
        await using var peer = new StubPeer(Json("""{"type":"ENTRY_TYPE_DIRECTORY"}"""), Stream(
        [
            $$"""{"result":{"name":"a\u001b.txt","cid":"{{Inner}}","type":"ENTRY_TYPE_FILE","sizeBytes":"1500"} }""",
            $$"""{"result":{"name":"css","cid":"{{Inner}}","type":"ENTRY_TYPE_DIRECTORY"} }""",
        ]));

        Assert.Equal(new CtlResult(0, expected, ""), await TerminalRun.InProcessAsync(peer, $"ls {Cid}/site", width));
    }

    [Fact]
    public async Task A_user_sees_that_an_administrator_has_unpinned_its_content()
    {
        var pins = Stream([$$"""{"cid":"{{Cid}}","type":"pin"}"""]);
        var statuses = Json($$"""{"statuses":[{"cid":"{{Cid}}","found":true,"error":"it was unpinned"}]}""");
        await using var peer = new StubPeer(pins, statuses, pins, Json("""{"user":{"role":"USER_ROLE_PIN"} }"""), statuses);

        var shown = await TerminalRun.InProcessAsync(peer, "--key k pin ls");
        var piped = await TerminalRun.InProcessAsync(peer, "--key k pin ls", width: null);

        Assert.EndsWith($"\n{Cid}: it was unpinned\n", shown.Output);
        Assert.Equal((0, $"note: {Cid}: it was unpinned\n"), (piped.Exit, piped.Error));
        Assert.Single(piped.Output.Split('\n', StringSplitOptions.RemoveEmptyEntries));
    }

    [Fact]
    public async Task A_list_succeeds_although_the_check_for_failed_pins_is_refused()
    {
        await using var peer = new StubPeer(
            Stream([$$"""{"cid":"{{Cid}}","type":"pin"}"""]), Json("""{"code":429,"message":"too many requests"}""", 429));

        var run = await TerminalRun.InProcessAsync(peer, "--key k pin ls", width: null);

        Assert.Equal(0, run.Exit);
        Assert.StartsWith("note: could not check", run.Error);
    }
}
