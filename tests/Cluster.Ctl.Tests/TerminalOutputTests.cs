using Cluster.CommandLine;
using static Cluster.Ctl.Tests.StubPeer;

namespace Cluster.Ctl.Tests;

/// <summary>Tests of what people see on a terminal, and of what scripts keep getting.</summary>
public sealed class TerminalOutputTests
{
    private const string A = "QmV4STRyo1dygxGhZcr877TQ1M9AZuXhfm6HrXjxW1TYNP";
    private const string B = "QmUNLLsPACCz1vLxQVkXqqLX5R1X345qqfHbsf67hvA3Nn";
    private const string One = "12D3KooWA4Xop1JaT3MHxwYMkCepYsv4iPVopMXwCz5iHYdBfeSB";
    private const string Two = "12D3KooWK99VoVxNE7XzyBwXEzW7xhK7Gpv85r9F3V3fyKSUKPH5";
    private const string Hostile = @"x\nFORGED\u001b[2J\u009b";

    private const string Counts = $$"""
        {"statuses": [{"found": true, "goodCopies": 1, "neededCopies": 2, "sizeBytes": 1500000,
           "copies": [{"peer": "{{Two}}", "peerName": "two", "state": "PIN_COPY_STATE_UNREACHABLE"}]},
          {"found": true, "goodCopies": 2, "neededCopies": 2, "sizeBytes": 12}]}
        """;

    private const string Peers = $$"""
        "peers": [
          {"id": "{{One}}", "name": "one", "state": "PEER_STATE_PRESENT", "counts": {"copies": 12, "failed": 1},
           "space": {"usedBytes": 5000000, "capacityBytes": 20000000} },
          {"id": "{{Two}}", "name": "two", "state": "PEER_STATE_UNREACHABLE"}]
        """;

    private static readonly string Missing = Json("""{"code":404,"message":"not found"}""", 404);

    [Fact]
    public async Task Pins_are_aligned_and_long_names_are_cut_to_the_width_of_the_terminal()
    {
        await using var peer = new StubPeer(Stream([Pin(A, "写真"), Pin(B, "a name that is much too long for this")]), Json(Counts));

        var (exit, screen) = await TerminalRun.OnPseudoTerminalAsync(84, "-l", peer.Host, "pin", "ls");

        Assert.Equal(
            $"""
            CID                                             NAME                    SIZE  COPIES
            {A}  写真                  1.5 MB  1 of 2
            {B}  a name that is much…    12 B  2 of 2

            """,
            screen);
        Assert.Equal(0, exit);
    }

    [Fact]
    public async Task No_text_of_a_peer_controls_the_terminal_even_in_JSON()
    {
        await using var peer = new StubPeer(Stream([Pin(A, Hostile)]));

        var (_, screen) = await TerminalRun.OnPseudoTerminalAsync(80, "-l", peer.Host, "--enc", "json", "pin", "ls");

        Assert.Contains($"\"{Hostile}\"", screen);
    }

    [Fact]
    public async Task Help_is_wrapped_to_the_width_of_the_terminal()
    {
        var (_, screen) = await TerminalRun.OnPseudoTerminalAsync(72, "add", "--help");

        Assert.Contains("--wrap-with-directory", screen);
        Assert.All(screen.Split('\n'), line => Assert.True(line.Length <= 72 || line.StartsWith("     ipfs-cluster-ctl "), line));
    }

    [Fact]
    public async Task No_help_in_a_pipe_is_wider_than_120_columns()
    {
        foreach (var command in CommandLineRunner.AllCommands(CtlProgram.Create()).Append(CtlProgram.Name))
        {
            var help = await CtlResult.OfAsync([.. command.Split(' ').Skip(1), "--help"]);
            Assert.InRange(help.Output.Split('\n').Max(line => line.Length), 20, 120);
        }
    }

    [Theory]
    [InlineData("pin ls", null)]
    [InlineData("pin ls", 200)]
    [InlineData("status", null)]
    [InlineData("status", 200)]
    [InlineData("recover", null)]
    public async Task A_name_stays_text_on_one_line(string command, int? width)
    {
        await using var peer = new StubPeer(Stream([command == "pin ls" ? Pin(A, Hostile) : Status(Hostile)]), Json(Counts));

        Assert.Contains(@"x\u000aFORGED\u001b[2J\u009b", (await TerminalRun.InProcessAsync(peer, command, width)).Output);
    }

    [Fact]
    public async Task Status_names_the_holder_that_the_REST_API_has_dropped()
    {
        await using var peer = new StubPeer(Stream([Status("site")]), Json(Counts), Json(Status("site")), Json(Counts));

        Assert.EndsWith($"{A}  site  1.5 MB  1 of 2  offline: two\n", (await TerminalRun.InProcessAsync(peer, "status")).Output);
        Assert.EndsWith(
            "Copies    1 of 2\n\nPEER  STATUS   SINCE\none   pinned\ntwo   offline\n",
            (await TerminalRun.InProcessAsync(peer, "status " + A)).Output);
    }

    [Fact]
    public async Task A_peer_without_the_public_API_gives_a_table_without_counts()
    {
        await using var peer = new StubPeer(Stream([Status("site")]), Missing);

        Assert.EndsWith($"{A}  site     -  -       pinned\n", (await TerminalRun.InProcessAsync(peer, "status")).Output);
    }

    [Fact]
    public async Task A_size_that_no_peer_has_noted_is_read_from_the_root_block()
    {
        var counts = Json("""{"statuses": [{"found": true, "goodCopies": 1, "neededCopies": 1}]}""");
        await using var peer = new StubPeer(Stream([Status("site")]), counts, Json("""{"dagSizeBytes": 2000}"""));

        Assert.EndsWith($"{A}  site  2.0 kB  1 of 1  pinned\n", (await TerminalRun.InProcessAsync(peer, "status")).Output);
    }

    [Fact]
    public async Task A_dead_peer_stays_listed()
    {
        await using var peer = new StubPeer(Json($"{{{Peers}}}"));

        Assert.Equal(
            $"""
            PEER  STATE    COPIES    USED   FREE  WORK      ID
            one   online       12  5.0 MB  15 MB  1 failed  {One}
            two   offline       -       -      -            {Two}

            """,
            (await TerminalRun.InProcessAsync(peer, "peers ls")).Output);
    }

    [Theory]
    [InlineData("health", 120, "HEALTHY", 0, "Healthy: ")]
    [InlineData("health", 120, "CRITICAL", 1, "Critical: ")]
    [InlineData("health summary", null, "WARNING", 1, "Warning: ")]
    [InlineData("health", null, "CRITICAL", 1, "Critical: ")]
    public async Task Health_prints_the_verdict_unless_a_script_asks(string command, int? width, string verdict, int exit, string start)
    {
        await using var peer = new StubPeer(Json($$"""{"verdict": "VERDICT_{{verdict}}", {{Peers}} }"""));

        var run = await TerminalRun.InProcessAsync(peer, command, width);

        Assert.Equal(exit, run.Exit);
        Assert.StartsWith(start, run.Output);
    }

    [Fact]
    public async Task A_garbage_collection_prints_the_space_freed()
    {
        var collected = $$"""{"peer_map": {"{{One}}": {"peer": "{{One}}", "keys": [{"key": "{{A}}"}]} } }""";
        await using var peer = new StubPeer(Json($"{{{Peers}}}"), Json(collected), Json($"{{{Peers}}}".Replace(" 5000000", " 2000000")));

        Assert.Equal(
            "PEER  BLOCKS   FREED    USED\none        1  3.0 MB  2.0 MB\n\nFreed 3.0 MB.\n",
            (await TerminalRun.InProcessAsync(peer, "ipfs gc")).Output);
    }

    [Theory]
    [InlineData("""{"error": "down"}""")]
    [InlineData("""{"keys": [{"error": "could not retrieve links"}]}""")]
    public async Task A_garbage_collection_that_has_failed_on_a_peer_exits_with_an_error(string result)
    {
        await using var peer = new StubPeer(Json($$"""{"peer_map": {"{{One}}": {{result}} } }"""));
        Assert.Equal(1, (await TerminalRun.InProcessAsync(peer, "ipfs gc", null)).Exit);
    }

    [Fact]
    public async Task A_drain_names_the_uploads_that_it_gives_up()
    {
        var group = $$"""{"reason": "SPARE_REASON_UPLOAD", "awaitedPeer": "{{One}}", "copies": 1, "cids": ["{{A}}"]}""";
        await using var peer = new StubPeer(Json($$"""{"peers": [{"peer": {"name": "two"}, "groups": [{{group}}]}]}"""), Json("{}"));

        var run = await TerminalRun.InProcessAsync(peer, $"peers drain --dry-run {One}", null);

        Assert.Matches($"(?s)two keeps 1 upload.*{A}", run.Error);
    }

    [Theory]
    [InlineData("--version", null, @"^ipfs-cluster-ctl version 1\.1\.6\n$")]
    [InlineData("--version", 80, @"Cluster\.Micro 2\.\d+\.\d+, compatible with IPFS Cluster 1\.1\.6\n$")]
    [InlineData("--help", null, @"VERSION:\n   Cluster\.Micro 2\.")]
    [InlineData("help pin add", 80, "ipfs-cluster-ctl pin add - ")]
    [InlineData("version", null, @"^1\.1\.6\n$")]
    [InlineData("version", 80, @"^Cluster\.Micro 2\.7\.0, compatible")]
    public async Task People_see_the_release_and_scripts_the_version_that_they_compare(string command, int? width, string pattern)
    {
        await using var peer = new StubPeer(Json("""{"version":"1.1.6"}"""), Json("""{"release":"Cluster.Micro 2.7.0"}"""));

        Assert.Matches(pattern, (await TerminalRun.InProcessAsync(peer, command, width)).Output);
    }

    private static string Pin(string cid, string name) => $$"""{"cid":"{{cid}}","name":"{{name}}","type":"pin","max_depth":-1}""";

    private static string Status(string name) =>
        $$"""{"cid":"{{A}}","name":"{{name}}","peer_map":{"{{One}}":{"peername":"one","status":"pinned"} } }""";
}
