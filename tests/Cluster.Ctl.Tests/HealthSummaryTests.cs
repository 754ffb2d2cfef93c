namespace Cluster.Ctl.Tests;

public sealed class HealthSummaryTests
{
    [Theory]
    [InlineData("NO_SOURCE", "The repair of 3 pins waits for a holder to return, because no peer that responds has a copy.")]
    [InlineData("NO_PEER", "The repair of 3 pins waits for it to return, because no other peer may take a further copy.")]
    [InlineData("NO_ROOM", "The repair of 3 pins waits, because the other peers have too little free capacity.")]
    [InlineData("OFF", "Automatic repair is off on this peer. \"ipfs-cluster-ctl repair\" makes new copies of 3 pins.")]
    [InlineData("MAINTENANCE", "The repair of 3 pins waits for the end of the maintenance, at 2031-02-03T04:05:06Z.")]
    [InlineData("DELAYED", "The repair of 3 pins waits for it to return until 2031-02-03T04:05:06Z. \"ipfs-cluster-ctl repair\" starts")]
    [InlineData("QUEUED", "The repair of 3 pins is queued.")]
    [InlineData("COPYING", "Other peers are fetching new copies of 3 pins.")]
    [InlineData("UNNEEDED", "Its pins have enough copies on other peers.")]
    public async Task An_outage_is_followed_by_what_its_repair_waits_for(string state, string line) =>
        Assert.Contains($"  - two does not answer.\n    {line}", await SummarizeOutageAsync(state));

    [Theory]
    [InlineData("NO_MAJORITY")]
    [InlineData("LAST_COPY")]
    public async Task A_state_that_is_a_problem_of_its_own_gets_no_line(string state) =>
        Assert.Contains("  - two does not answer.\n\nPins", await SummarizeOutageAsync(state));

    [Theory]
    [InlineData("CONFIRMING")]
    [InlineData("RELEASING")]
    public async Task A_drain_whose_copies_are_made_says_that_it_waits_for_confirmations(string stage)
    {
        var output = await SummarizeAsync($$"""
            "peers": [{"id": "p", "name": "two"}],
            "jobs": [{
              "type": "JOB_TYPE_DRAIN", "peer": "p",
              "progress": {"stage": "MOVE_STAGE_{{stage}}", "copiedPins": "2", "remainingPins": "2", "remainingBytes": "9"}
            }]
            """);

        Assert.Matches("Job    drain of two.*: the copies of 2 pins are made, and wait to be confirmed\n", output);
    }

    private static Task<string> SummarizeOutageAsync(string state) => SummarizeAsync($$"""
        "problems": [{
          "type": "PROBLEM_TYPE_PEER_AWAY", "message": "two does not answer.",
          "repairs": [{"state": "REPAIR_STATE_{{state}}", "pins": "3", "waitEndTime": "2031-02-03T04:05:06Z"}]
        }]
        """);

    private static async Task<string> SummarizeAsync(string fields)
    {
        await using var peer = new StubPeer(StubPeer.Json($$"""{"verdict": "VERDICT_WARNING", {{fields}} }"""));
        return (await CtlResult.OfAsync("--host", peer.Host, "health", "summary")).Output;
    }
}
