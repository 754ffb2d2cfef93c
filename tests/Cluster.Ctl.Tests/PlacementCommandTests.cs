using Cluster.Contracts.Api.V1;
using Cluster.Ctl.Output;

namespace Cluster.Ctl.Tests;

public sealed class PlacementCommandTests
{
    private const string Id = "12D3KooWA4Xop1JaT3MHxwYMkCepYsv4iPVopMXwCz5iHYdBfeSB";
    private const string Content = "QmUNLLsPACCz1vLxQVkXqqLX5R1X345qqfHbsf67hvA3Nn";

    [Theory]
    [InlineData("repair", "/StartRepair ")]
    [InlineData("repair --dry-run", "/GetRepair ")]
    [InlineData("rebalance stop", "/CancelRebalance ")]
    [InlineData("peers drain --list", "/ListJobs ")]
    [InlineData($"peers drain {Id} --cancel", $"/CancelDrain .*{Id}")]
    [InlineData($"peers maintenance {Id} --for 2s", $"/StartMaintenance .*{Id}.*\"2s")]
    [InlineData($"peers rm {Id} --force", $"DELETE /peers/{Id}.force=true ")]
    [InlineData($"pin move {Content} --to {Id}", $"/StartMove .*{Content}.*{Id}")]
    public async Task A_command_sends_its_order(string command, string request)
    {
        await using var peer = new StubPeer(StubPeer.Json("{}"), StubPeer.Json("{}"));
        Assert.Equal(0, (await RunAsync(peer, "--enc json " + command)).Exit);
        Assert.Matches("(?s)" + request, peer.Requests.First());
    }

    [Theory]
    [InlineData("peers drain", "give the name or the ID")]
    [InlineData($"peers drain {Id} --wait --cancel", "exclude each other")]
    [InlineData($"peers maintenance {Id}", "--for")]
    [InlineData($"repair {Content}", "unexpected")]
    [InlineData($"pin move {Content}", "--to")]
    public async Task Wrong_arguments_send_nothing(string command, string advice)
    {
        await using var peer = new StubPeer(StubPeer.Json("{}"));
        var run = await RunAsync(peer, command);
        Assert.Equal(1, run.Exit);
        Assert.Contains(advice, run.Error, StringComparison.Ordinal);
        Assert.Empty(peer.Requests);
    }

    [Theory]
    [InlineData("""{"ordered":true,"settled":true}""", 0)]
    [InlineData("""{"ordered":true,"settled":true,"blocked":1}""", 1)]
    [InlineData("""{"ordered":false,"fetching":1}""", 1)]
    public async Task The_wait_for_a_drain_fails_if_it_is_blocked_or_cancelled(string last, int exit)
    {
        await using var peer = new StubPeer(StubPeer.Json("{}"), StubPeer.Json("""{"ordered":true,"queued":1}"""), StubPeer.Json(last));
        Assert.Equal(exit, (await RunAsync(peer, $"--enc json peers drain {Id} --wait")).Exit);
    }

    [Fact]
    public async Task The_wait_for_a_drain_outlasts_a_pin_that_is_blocked_only_until_its_copy_is_healed()
    {
        var blocked = StubPeer.Json("""{"ordered":true,"settled":true,"blocked":1}""");
        await using var peer = new StubPeer(StubPeer.Json("{}"), blocked, StubPeer.Json("""{"ordered":true,"settled":true}"""));
        Assert.Equal(0, (await RunAsync(peer, $"--enc json peers drain {Id} --wait")).Exit);
    }

    [Fact]
    public async Task All_drains_are_started_before_the_wait_for_the_first()
    {
        const string Other = "12D3KooWHfVCWrdyYBK6RtzKWwcUJv2mZTfLHi4aRXhpHZrgKpsf";
        var (empty, blocked) = (StubPeer.Json("{}"), StubPeer.Json("""{"ordered":true,"settled":true,"blocked":1}"""));
        await using var peer = new StubPeer(empty, empty, StubPeer.Json("""{"ordered":true,"settled":true}"""), blocked);

        Assert.Equal(1, (await RunAsync(peer, $"--enc json peers drain {Id} {Other} --wait")).Exit);
        var requests = string.Concat(peer.Requests);
        Assert.Matches($"(?s)/StartDrain .*{Id}.*/StartDrain .*{Other}.*/GetDrain .*{Id}.*/GetDrain .*{Other}", requests);
    }

    [Fact]
    public void A_wait_names_the_peers_that_it_waits_for_and_the_first_obstacle()
    {
        var report = new MoveReport { Queued = 2, Fetching = 1, Blocked = 3 };
        report.Pins.Add(new PinMove { Stage = MoveStage.Fetching, TargetPeers = { "b", "a" } });
        report.Pins.Add(new PinMove { Stage = MoveStage.Blocked, Obstacle = "c is full" });

        Assert.Equal(
            "2 pins are waiting for the start of a move; 1 pin is waiting for A, B to fetch the content; 3 pins are blocked: C is full\n",
            MoveOutput.FormatWait(report, id => id.Length == 1 ? id.ToUpperInvariant() : id));
    }

    [Fact]
    public void A_pipe_hears_of_a_wait_soon_of_a_change_later_and_of_no_change_rarely()
    {
        var clock = new FakeTimeProvider();
        var notices = new WaitNotices(clock);
        var written = new List<int>();
        for (var second = 0; second < 100; second++, clock.Advance(TimeSpan.FromSeconds(1)))
        {
            if (notices.IsDue(second < 5 ? "queued" : "fetching"))
                written.Add(second);
        }

        Assert.Equal([2, 12, 72], written);
    }

    [Theory]
    [InlineData("repair", true)]
    [InlineData("health copies --list", true)]
    [InlineData("id", false)]
    public async Task A_command_that_an_older_peer_lacks_says_so(string command, bool isNew)
    {
        await using var peer = new StubPeer(StubPeer.Json("""{"code":404,"message":"not found"}""", 404));
        var run = await RunAsync(peer, command);
        Assert.Equal((2, isNew), (run.Exit, run.Output.Contains("an upgraded peer", StringComparison.Ordinal)));
    }

    [Fact]
    public async Task A_plan_shows_moves_shares_and_sums_with_names()
    {
        const string Report = """
            {"queued":3,"remainingBytes":3000,"pins":[{"cid":"c","stage":"MOVE_STAGE_QUEUED","sourcePeers":["x"],"targetPeers":["y"]}],
             "peers":[{"peer":"y","capacityBytes":10000,"usedBytes":0,"plannedBytes":3000}]}
            """;
        await using var peer = new StubPeer(StubPeer.Json(Report), StubPeer.Json("""{"peers":[{"id":"y","name":"new"}]}"""));
        Assert.Equal(
            "c  queued  x -> new\nand 2 more\nnew: 0.0% -> 30.0% of 10 kB\npins: 3 queued; 3.0 kB to fetch\n",
            (await RunAsync(peer, "rebalance plan")).Output);
    }

    private static Task<CtlResult> RunAsync(StubPeer peer, string command) =>
        CtlResult.OfAsync(["--host", peer.Host, .. command.Split(' ')]);
}
