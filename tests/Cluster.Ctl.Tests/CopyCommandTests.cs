using System.Text.Json.Nodes;
using Cluster.Ctl.Output;

namespace Cluster.Ctl.Tests;

public sealed class CopyCommandTests
{
    private const string Id = "12D3KooWA4Xop1JaT3MHxwYMkCepYsv4iPVopMXwCz5iHYdBfeSB";

    private const string Names =
        $$"""{"peers":[{"id":"{{Id}}","name":"a"},{"id":"x","name":"twin"},{"id":"y","name":"twin"}]}""";

    [Theory]
    [InlineData("healthy", 0)]
    [InlineData("misplaced", 0)]
    [InlineData("pending", 4)]
    [InlineData("degraded", 1)]
    [InlineData("unavailable", 1)]
    [InlineData("unfetched", 1)]
    public async Task The_exit_code_tells_whether_copies_are_missing(string state, int exit)
    {
        var summary = $$"""{"pins":{"{{state}}":"2"},"peers":[{"peer":{"name":"old"},"good":"2","state":"PEER_STATE_LEGACY"}]}""";
        var pin = $$$"""{"result":{"pins":[{"cid":"c","health":"PIN_HEALTH_{{{state.ToUpperInvariant()}}}","good":1,"needed":2,"""
            + """ "copies":[{"peer":{"name":"a"},"health":"COPY_HEALTH_ABSENT","error":"down\u001b"}]}]}}""";
        await using var peer = new StubPeer(StubPeer.Json(summary), StubPeer.Json(summary), StubPeer.Stream([pin]));
        var text = await CtlResult.OfAsync("--host", peer.Host, "health", "copies");
        var json = await CtlResult.OfAsync("--host", peer.Host, "--enc", "json", "health", "copies");
        var list = await CtlResult.OfAsync("--host", peer.Host, "health", "copies", "--list");

        Assert.Equal((exit, exit, exit), (text.Exit, json.Exit, list.Exit));
        Assert.Matches($"(?s){state} +2\n.*old +: 2 good . unverified", text.Output);
        Assert.Equal("2", (string?)JsonNode.Parse(json.Output)!["pins"]![state]);
        Assert.Equal($"c | {state.ToUpperInvariant()} | 1 of 2 copies\n    > a                    : ABSENT: down\\u001b\n", list.Output);
    }

    [Fact]
    public async Task A_healthy_pin_without_its_second_copy_fails_the_check_even_beside_a_pending_one()
    {
        const string Summary = """{"pins":{"healthy":"1","pending":"1","lackingSecondCopy":"1"}}""";
        const string Pin = """{"cid":"c","health":"PIN_HEALTH_HEALTHY","good":1,"needed":1,"lacksSecondCopy":true}""";
        await using var peer = new StubPeer(StubPeer.Json(Summary), StubPeer.Json(Pin));

        var all = await CtlResult.OfAsync("--host", peer.Host, "health", "copies");
        var one = await CtlResult.OfAsync("--host", peer.Host, "health", "copies", "bafkqaaa");

        Assert.Equal((1, 1), (all.Exit, one.Exit));
        Assert.Contains("no second copy", one.Output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_list_of_spare_copies_ends_with_the_times_and_commands_of_their_waits()
    {
        var report = StubPeer.Json("""
            {"peers":[{"peer":{"name":"a"},"garbage":{"command":"ctl ipfs gc"},"groups":[
              {"reason":"SPARE_REASON_MEMBER","message":"b is down","copies":"2","cids":["c1","c2"],"oldestTime":"2020-01-01T00:00:00Z",
               "command":"ctl peers drain b","remainingSeconds":"7200"}]}]}
            """);
        await using var peer = new StubPeer(report);

        var list = await CtlResult.OfAsync("--host", peer.Host, "health", "spare", "--list");

        Assert.StartsWith("CID  PEER  REASON\nc1   a     b is down\nc2   a     b is down\n\nPEER ", list.Output, StringComparison.Ordinal);
        Assert.EndsWith(
            "b is down  in 2h, or with: ctl peers drain b\nThe next garbage collection of a comes with: ctl ipfs gc\n",
            list.Output,
            StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_list_of_spare_copies_names_the_command_for_a_wait_without_CIDs()
    {
        var report = StubPeer.Json("""
            {"peers":[{"peer":{"name":"a"},"groups":[
              {"reason":"SPARE_REASON_OLD_BLOCKS","message":"old blocks","oldestTime":"2020-01-01T00:00:00Z","command":"ctl allow-gc a"}]}]}
            """);
        await using var peer = new StubPeer(report);

        var list = await CtlResult.OfAsync("--host", peer.Host, "health", "spare", "--list");

        Assert.Matches("^PEER .*\na .* old blocks  with: ctl allow-gc a\n$", list.Output);
    }

    [Fact]
    public async Task A_purge_of_many_CIDs_goes_on_after_one_that_fails()
    {
        await using var peer = new StubPeer(
            StubPeer.Json(Names), StubPeer.Json("""{"peers":[{"peer":"x","error":"away"}]}"""),
            StubPeer.Json("""{"peers":[{"peer":"x","purged":true}]}"""));

        var run = await CtlResult.OfAsync("--host", peer.Host, "pin", "purge", "bafkqaaa", "bafkqaalb");

        Assert.Equal(1, run.Exit);
        Assert.Matches("^bafkqaaa . .+: not purged: away\nbafkqaalb . .+: purged\n$", run.Output);
    }

    [Theory]
    [InlineData("""{"ok":true}""", 0)]
    [InlineData("""{"lastCopies":"3"}""", 1)]
    [InlineData("{}", 1)]
    public async Task A_stop_is_ok_only_without_last_copies(string summary, int exit)
    {
        await using var peer = new StubPeer(StubPeer.Json(Names), StubPeer.Json(summary));
        var run = await CtlResult.OfAsync("--host", peer.Host, "peers", "ok-to-stop", "a", Id);
        Assert.Equal((exit, exit == 0), (run.Exit, run.Output.Contains("ok to stop", StringComparison.Ordinal)));
        Assert.Contains($"[ \"{Id}\" ]", peer.Requests.Last(), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("""{"ok":true}""", 0, "2 left")]
    [InlineData("""{"lastCopies":"2","verifying":"1"}""", 1, "1 pin has no reliable copy")]
    public async Task A_stop_waits_for_the_copies_that_are_being_hashed(string second, int exit, string error)
    {
        var hashing = StubPeer.Json("""{"lastCopies":"2","verifying":"2"}""");
        await using var peer = new StubPeer(StubPeer.Json(Names), hashing, StubPeer.Json(second));
        var run = await CtlResult.OfAsync("--host", peer.Host, "peers", "ok-to-stop", "a");
        Assert.Equal(exit, run.Exit);
        Assert.Contains(error, run.Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_stop_before_an_erasure_asks_for_the_checks_of_a_drain()
    {
        await using var peer = new StubPeer(StubPeer.Json(Names), StubPeer.Json("""{"ok":true}"""));
        var run = await CtlResult.OfAsync("--host", peer.Host, "peers", "ok-to-stop", "--erase", "a");
        Assert.Equal(0, run.Exit);
        Assert.Contains("\"erase\": true, \"waited\": \"0s\"", peer.Requests.Last(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_stop_beside_a_maintenance_names_it_and_advises_no_drain()
    {
        var refusal = StubPeer.Json("""
            {"lastCopies":"2","obstacles":[
              {"reason":"STOP_REASON_MAINTENANCE","peer":{"name":"b"},"pins":"2","maintenanceEndTime":"2027-01-01T00:00:00Z"}]}
            """);
        await using var peer = new StubPeer(StubPeer.Json(Names), refusal);
        var run = await CtlResult.OfAsync("--host", peer.Host, "peers", "ok-to-stop", "a");
        Assert.Contains("the other holder is b, which is in maintenance until 2027-01-01T00:00:00Z", run.Error, StringComparison.Ordinal);
        Assert.DoesNotContain("drain", run.Error, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("twin", "Use an ID: x, y")]
    [InlineData("b", "Known peers: a, x, y")]
    [InlineData("", "give the name or the ID")]
    public async Task A_name_must_belong_to_one_peer(string name, string advice)
    {
        await using var peer = new StubPeer(StubPeer.Json(Names));
        var run = await CtlResult.OfAsync("--host", peer.Host, "peers", "ok-to-stop", name);
        Assert.Equal(1, run.Exit);
        Assert.Contains(advice, run.Error, StringComparison.Ordinal);
    }

    [Fact]
    public void A_full_bar_names_the_stage_that_it_waits_for()
    {
        var terminal = new StringWriter();
        using var bar = new ProgressBar(terminal, new FakeTimeProvider());
        bar.Report(0, 1, 5000, 5000, "confirming");
        Assert.EndsWith("5.0 kB of 5.0 kB, confirming", terminal.ToString(), StringComparison.Ordinal);
    }

    [Fact]
    public void A_job_that_knows_its_time_left_shows_it_from_the_first_report()
    {
        var terminal = new StringWriter();
        using var bar = new ProgressBar(terminal, new FakeTimeProvider());
        bar.Report(4, 10, 4000, 10_000, secondsLeft: 65);
        Assert.EndsWith("4.0 kB of 10 kB, 1m05s left", terminal.ToString(), StringComparison.Ordinal);
    }

    [Fact]
    public void The_time_left_follows_from_the_progress_since_the_first_report()
    {
        var terminal = new StringWriter();
        var timeProvider = new FakeTimeProvider();
        using (var bar = new ProgressBar(terminal, timeProvider))
        {
            bar.Report(4, 10, 4000, 10_000);
            timeProvider.Advance(TimeSpan.FromSeconds(13));
            bar.Report(5, 10, 5000, 10_000);
        }

        var lines = terminal.ToString().Split('\r');
        Assert.Equal(" [========        ] 5/10 pins, 5.0 kB of 10 kB, 1m05s left", lines[2]);
        Assert.Equal(new string(' ', lines[2].Length), lines[3]);
    }
}
