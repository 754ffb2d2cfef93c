namespace Cluster.Ctl.Tests;

public sealed class HandoverCommandTests
{
    [Fact]
    public async Task A_dry_run_shows_the_quota_and_fails_if_the_handover_would_be_refused()
    {
        await using var peer = new StubPeer(StubPeer.Json("""
            {"pinCount":"5","sharedPinCount":"1","folderCount":2,"sites":["www"],"before":{"usedPins":"2","usedBytes":"1000"},
            "after":{"usedPins":"6","usedBytes":"9000","limits":{"maxPins":"4"}},"warnings":["too many"],"refusal":"taken: \u001b[2J"}
            """));

        var run = await CtlResult.OfAsync(["--host", peer.Host, "users", "handover", "--dry-run", "--rename", "a=1, b=new", "kim", "lee"]);

        Assert.Equal(
            """
            Would hand over from kim to lee:
              Pins: 5 (1 that lee has too)
              Folders: 2
              Sites: 1 (www)
            Usage of lee:
              Pins: 2 -> 6 of 4
              Bytes: 1.0 kB -> 9.0 kB

            """,
            run.Output);
        Assert.Matches("(?s)note: too many.*taken: ", run.Error);
        Assert.DoesNotContain('\u001b', run.Error);
        Assert.Equal(1, run.Exit);
        Assert.Matches("(?s)\"dryRun\": ?true.*\"a=1, b\": ?\"new\"", Assert.Single(peer.Requests));
    }

    [Theory]
    [InlineData("kim")]
    [InlineData("kim lee max")]
    [InlineData("--rename docs kim lee")]
    [InlineData("--rename a=b --rename a=c kim lee")]
    public async Task Wrong_arguments_send_nothing(string arguments)
    {
        await using var peer = new StubPeer();
        var run = await CtlResult.OfAsync(["--host", peer.Host, "users", "handover", .. arguments.Split(' ')]);
        Assert.Equal((1, 0), (run.Exit, peer.Requests.Count));
    }
}
