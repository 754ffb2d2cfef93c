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
