using static Cluster.Ctl.Tests.StubPeer;

namespace Cluster.Ctl.Tests;

/// <summary>Tests that the last lines after a mistake say what is wrong and what to do.</summary>
public sealed class MistakeTests
{
    private const string Cid = "QmV4STRyo1dygxGhZcr877TQ1M9AZuXhfm6HrXjxW1TYNP";
    private const string Id = "12D3KooWA4Xop1JaT3MHxwYMkCepYsv4iPVopMXwCz5iHYdBfeSB";
    private const string Pin = $$"""{"cid":"{{Cid}}","type":"pin","allocations":["{{Id}}"]}""";
    private const string Names = $$"""{"peers":[{"id":"{{Id}}","name":"one"}]}""";

    [Theory]
    [InlineData("stauts", 3, "Did you mean \"ipfs-cluster-ctl status\"?")]
    [InlineData("pin list", 3, "Did you mean \"ipfs-cluster-ctl pin ls\"?")]
    [InlineData("drain one", 3, "Did you mean \"ipfs-cluster-ctl peers drain\"?")]
    [InlineData("health copy", 3, "Did you mean \"ipfs-cluster-ctl health copies\"?")]
    [InlineData($"pin update {Cid}", 1, "give two CIDs")]
    [InlineData("frobnicate", 3, "\"ipfs-cluster-ctl --help\" lists the commands.")]
    [InlineData("doctor", 3, "\"ipfs-cluster-service doctor\"")]
    [InlineData("add --recursiv x", 1, "Did you mean --recursive?")]
    [InlineData("add -nr x", 1, "error: -nr is not an option of \"ipfs-cluster-ctl add\". Write short options apart: -n -r.")]
    [InlineData("add --name", 1, "--name needs a value")]
    [InlineData("add --expire-in 1y x", 1, "the unit s, m, h, d or w")]
    [InlineData("keys create --expire-in 2y alice", 1, "the unit s, m, h, d or w")]
    [InlineData("--timeout 5s id", 1, "a whole number without a unit")]
    [InlineData("add /", 1, "Add -r")]
    [InlineData("add /nowhere/x", 1, "no such file")]
    [InlineData($"add {Cid}", 1, "use \"pin add\"")]
    [InlineData("pin rm site", 1, "\"site\" is not a CID. To find the CID of a pin by its name, use \"pin ls --search site\".")]
    [InlineData("recover QmV4STRyo1", 1, "cut off")]
    [InlineData("ls", 1, "\"pin ls\" lists the pins")]
    [InlineData("sites publish /tmp docs", 1, "the name of the site comes first, as in: sites publish docs /tmp")]
    [InlineData("status --filter failed", 1, "\"failed\" is not a status")]
    [InlineData($"pin add --metadata team {Cid}", 1, "Write KEY=VALUE")]
    [InlineData("get /ipns/example.org", 1, "ipfs resolve")]
    public async Task A_terminal_shows_one_line_for_a_local_mistake(string command, int exit, string advice)
    {
        await using var peer = new StubPeer();

        var run = await TerminalRun.InProcessAsync(peer, command);

        Assert.Equal((exit, ""), (run.Exit, run.Output));
        Assert.Contains(advice, Assert.Single(run.Error.Split('\n', StringSplitOptions.RemoveEmptyEntries)));
        Assert.Empty(peer.Requests);
    }

    [Theory]
    [InlineData(401, "unauthorized: no auth provided", "--key")]
    [InlineData(500, "empty car, no roots", "Have the tool write a file")]
    [InlineData(500, "multipart: NextPart: EOF", "The data ended too early")]
    [InlineData(404, "pin is not part of the pinset", "pin ls")]
    [InlineData(500, "not enough peers to allocate CID", "--rmin")]
    public async Task An_error_of_the_peer_stays_on_the_output_of_a_script_and_gets_advice(int code, string message, string advice)
    {
        var error = Json($$"""{"code":{{code}},"message":"{{message}}"}""", code);
        await using var peer = new StubPeer(error, error, error);

        var piped = await TerminalRun.InProcessAsync(peer, "pin add " + Cid, width: null);
        var json = await TerminalRun.InProcessAsync(peer, "--enc json pin add " + Cid, width: null);
        var shown = await TerminalRun.InProcessAsync(peer, "pin add " + Cid);

        Assert.Equal((2, $"An error occurred:\n  Code: {code}\n  Message: {message}\n"), (piped.Exit, piped.Output));
        Assert.Contains(advice, piped.Error);
        Assert.Equal((2, ""), (json.Exit, json.Error));
        Assert.Equal(new CtlResult(2, "", $"error: {message}\n{piped.Error}"), shown);
    }

    [Theory]
    [InlineData("pin ls --key hunter2", "ipfs-cluster-ctl --key SECRET pin ls")]
    [InlineData("status --key=hunter2", "ipfs-cluster-ctl --key=SECRET status")]
    [InlineData("add x --basic-auth me:hunter2", "--basic-auth SECRET add x")]
    [InlineData("id --host /ip4/127.0.0.1/tcp/1 -secret hunter2", "id -secret SECRET")]
    [InlineData("cmk_hunter2hunter2hunter2 id", "\"cmk_...\" is not a command")]
    [InlineData("status cmk_hunter2hunter2hunter2", "\"cmk_...\" is not a CID")]
    public async Task A_misplaced_secret_is_not_repeated(string command, string advice)
    {
        await using var peer = new StubPeer();

        var run = await TerminalRun.InProcessAsync(peer, command);

        Assert.Contains(advice, run.Error);
        Assert.DoesNotContain("hunter2", run.Output + run.Error);
    }

    [Theory]
    [InlineData(400)]
    [InlineData(409)]
    public async Task A_script_sees_a_rejected_pin_with_the_code_of_v1_1_6(int code)
    {
        await using var peer = new StubPeer(Json($$"""{"code":{{code}},"message":"no"}""", code));

        var run = await TerminalRun.InProcessAsync(peer, "pin add " + Cid, width: null);

        Assert.Equal((2, "An error occurred:\n  Code: 500\n  Message: no\n"), (run.Exit, run.Output));
    }

    [Theory]
    [InlineData(
        "not enough peers to allocate CID. Needed at least: 1. Wanted at most: 2. Available candidates: 0. See logs for more info. More.",
        "not enough peers: the pin is 1 short of its minimum of copies, and no peer can take a new one. More.")]
    [InlineData("pin.ExpireAt set before current time", "the expiry of the pin is in the past")]
    [InlineData($@"failed to dial: failed to dial {Id}: all dials failed\n  * [/ip4/10.0.0.1/tcp/1] dial backoff", "it cannot be reached")]
    [InlineData($@"failed to dial: failed to dial {Id}: all dials failed\n  * a\n  * b\nWrong key.", "it cannot be reached. Wrong key.")]
    public async Task A_terminal_shows_the_errors_of_the_peer_in_plain_words(string message, string shown)
    {
        await using var peer = new StubPeer(Json($$"""{"code":500,"message":"{{message}}"}""", 500));

        Assert.StartsWith($"error: {shown}\n", (await TerminalRun.InProcessAsync(peer, "pin add " + Cid)).Error);
    }

    [Fact]
    public async Task A_peer_that_is_not_running_is_named_without_a_log_line()
    {
        var run = await CtlResult.OfAsync("--host", $"/unix{Path.GetTempPath()}{Guid.NewGuid():N}", "status");

        Assert.StartsWith("No peer is running at that address. Start it", run.Error);
    }

    [Theory]
    [InlineData($"pin add --ns {Cid} bafkqaaa", "note: ignoring bafkqaaa")]
    [InlineData($"pin add --ns {Cid} --nmae x", "Did you mean --name?")]
    [InlineData($"pin add --ns --mode drect {Cid}", "taken as recursive")]
    public async Task What_v1_1_6_ignores_silently_gets_a_note(string command, string note)
    {
        await using var peer = new StubPeer(Json(Pin));

        var run = await TerminalRun.InProcessAsync(peer, command, width: null);

        Assert.Equal(0, run.Exit);
        Assert.Contains(note, run.Error);
    }

    [Theory]
    [InlineData(1, "note: the pin keeps 2 to 2 copies, more than you asked for, because users have requested this content")]
    [InlineData(2, "")]
    public async Task A_pin_that_requests_keep_stronger_gets_a_note(int copies, string note)
    {
        await using var peer = new StubPeer(Json(Pin[..^1] + ""","replication_factor_min":2,"replication_factor_max":2}"""));

        var run = await TerminalRun.InProcessAsync(peer, $"pin add --ns -r {copies} {Cid}", width: null);

        Assert.Equal(note, run.Error.Split('.')[0]);
    }

    [Theory]
    [InlineData($"pin add --ns -r 1 --allocations one {Cid}", $"user-allocations={Id}")]
    [InlineData("add --rmin 1 --rmax 1 --allocations one -", $"user-allocations={Id}")]
    [InlineData("peers rm one", $"DELETE /peers/{Id} ")]
    public async Task A_name_of_a_peer_works_like_its_ID_and_nonsense_changes_nothing(string command, string request)
    {
        await using var peer = new StubPeer(Json(Names), Json(Names), Json(Pin));

        var wrong = await TerminalRun.InProcessAsync(peer, command.Replace(" one", " nobody"), width: null);
        Assert.Equal((1, 1), (wrong.Exit, peer.Requests.Count));
        Assert.EndsWith("Known peers: one\n", wrong.Error);

        Assert.Equal(0, (await TerminalRun.InProcessAsync(peer, command, width: null)).Exit);
        Assert.Contains(request, peer.Requests.Last());
    }

    [Theory]
    [InlineData("--rmin 2", -1, -1, "replication-max=2&replication-min=2")]
    [InlineData("--rmin 2", 1, 3, "replication-max=3&replication-min=2")]
    [InlineData("--rmin 4", 1, 3, "replication-max=4&replication-min=4")]
    [InlineData("--rmax 1", 2, 3, "replication-max=1&replication-min=1")]
    [InlineData("--rmin -1", 2, 3, "replication-max=-1&replication-min=-1")]
    public async Task One_factor_works_alone(string option, int min, int max, string query)
    {
        await using var peer = new StubPeer(Json($$"""{"minCopies":{{min}},"maxCopies":{{max}} }"""), Json(Pin));

        await TerminalRun.InProcessAsync(peer, $"pin add --ns {option} {Cid}", width: null);

        Assert.Contains(query, peer.Requests.Last());
    }

    [Fact]
    public async Task A_move_tells_a_terminal_what_it_waits_for()
    {
        // The polls take at least four seconds, and the first notice is due after two.
        var confirming = Json("""{"ordered":true,"confirming":1}""");
        var responses = Enumerable.Repeat(confirming, 12).Concat(Enumerable.Repeat(Json("""{"settled":true}"""), 3));
        await using var peer = new StubPeer([.. responses]);

        var (exit, screen) = await TerminalRun.OnPseudoTerminalAsync(120, "-l", peer.Host, "pin", "move", Cid, "--to", Id, "--wait");

        Assert.Equal(0, exit);
        Assert.Contains("1 pin is waiting for the other peers to verify and confirm the copies\n", screen);
    }

    [Theory]
    [InlineData($"pin add --wait {Cid}", $$"""{"cid":"{{Cid}}","peer_map":{"{{Id}}":{"status":"pinning"} } }""")]
    [InlineData("repair --wait", """{"ordered":true,"queued":1}""")]
    [InlineData("scrub", """{"peers":[{"peer":"a","remaining":1}]}""")]
    public async Task The_global_timeout_ends_a_wait(string command, string response)
    {
        await using var peer = new StubPeer([.. Enumerable.Repeat(Json(response), 50)]);

        Assert.Equal(62, (await TerminalRun.InProcessAsync(peer, "--timeout 3 " + command, width: null)).Exit);
    }
}
