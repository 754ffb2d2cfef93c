using Cluster.CommandLine;
using Cluster.Ctl.Commands;

namespace Cluster.Ctl.Tests;

public sealed class AddLinkTests : IDisposable
{
    private const string Cid = "bafkqaefmoi3iuwdkddazbcbzgvz44ayh";
    private const string Gateways = """{"gateways":["https://example.org","https://example.net"]}""";

    private readonly string _file = Path.GetTempFileName();

    public AddLinkTests() => File.WriteAllText(_file, "content");

    public void Dispose() => File.Delete(_file);

    [Theory]
    [InlineData(200, Gateways, $"https://example.org/ipfs/{Cid}")]
    [InlineData(200, """{"gateways":["https://example.org/\u001bc"]}""", $"https://example.org/%1Bc/ipfs/{Cid}")]
    [InlineData(200, "{}", $"ipfs://{Cid} (for an HTTP link, set api.restapi.console.gateways)")]
    [InlineData(404, """{"code":404,"message":"not found"}""", $"ipfs://{Cid} (the peer did not name a gateway)")]
    [InlineData(200, "<html>", $"ipfs://{Cid} (the peer did not name a gateway)")]
    public async Task A_terminal_shows_progress_and_then_a_link(int status, string overview, string link)
    {
        var result = await AddAsync(isTerminal: true, StubPeer.Json(overview, status), "add");

        Assert.Equal($"added {Cid} file\n", result.Output);
        Assert.Contains(" / 7 B [", result.Error);
        Assert.EndsWith($"\rlink: {link}\n", result.Error);
    }

    [Fact]
    public async Task An_add_without_a_pin_gets_no_link()
    {
        var result = await AddAsync(isTerminal: true, StubPeer.Json(Gateways), "add --no-pin");

        Assert.Contains("no link, because only pinned content is served", result.Error);
        Assert.DoesNotContain("example.org", result.Error);
    }

    [Theory]
    [InlineData("127.0.0.1:9094", "http://127.0.0.1:9098 https://example.org", "http://127.0.0.1:9098", false)]
    [InlineData("[::1]:9094", "http://localhost:9098", "http://localhost:9098", false)]
    [InlineData("unix", "http://127.0.0.1:9098", "http://127.0.0.1:9098", false)]
    [InlineData("storage:9094", "http://127.0.0.1:9098 https://example.org", "https://example.org", false)]
    [InlineData("storage:9094", "http://127.0.0.1:9098", "http://127.0.0.1:9098", true)]
    public void A_link_to_loopback_is_avoided_or_explained_on_another_machine(string peer, string gateways, string chosen, bool isExplained)
    {
        var line = ContentLink.Describe(Ipld.Cid.Parse(Cid), gateways.Split(' '), peer);

        Assert.StartsWith($"link: {chosen}/ipfs/{Cid}", line);
        Assert.Equal(isExplained, line.Contains("only on the peer's machine", StringComparison.Ordinal));
    }

    [Theory]
    [InlineData(false, "add")]
    [InlineData(true, "add -q")]
    [InlineData(true, "add -Q")]
    [InlineData(true, "--enc json add")]
    public async Task Piped_quiet_and_JSON_output_have_neither(bool isTerminal, string command) =>
        Assert.Empty((await AddAsync(isTerminal, StubPeer.Json(Gateways), command)).Error);

    private async Task<CtlResult> AddAsync(bool isTerminal, string overview, string command)
    {
        await using var peer = new StubPeer(StubPeer.Stream([$$"""{"name":"file","cid":"{{Cid}}"}"""]), overview);
        var (output, error) = (new StringWriter(), new StringWriter());
        var streams = new StandardStreams(output, error, TextReader.Null, new Dictionary<string, string>()) { IsTerminal = isTerminal };
        var exit = await CommandLineRunner.RunAsync(CtlProgram.Create(), ["-l", peer.Host, .. command.Split(' '), _file], streams, default);
        Assert.Equal(0, exit);
        return new(exit, output.ToString(), error.ToString());
    }
}
