using static Cluster.Ctl.Tests.StubPeer;

namespace Cluster.Ctl.Tests;

public sealed class ErrorCauseTests
{
    private const string Cid = "QmV4STRyo1dygxGhZcr877TQ1M9AZuXhfm6HrXjxW1TYNP";

    [Theory]
    [InlineData("X-Error-Cause: NOT_ENOUGH_PEERS\r\n", "reworded")]
    [InlineData("", "not enough peers to allocate CID.")]
    public async Task Advice_follows_from_the_cause_or_from_the_text_of_an_older_peer(string header, string message)
    {
        var response = Json($$"""{"code":500,"message":"{{message}}"}""", 500);
        await using var peer = new StubPeer(response.Insert(response.IndexOf('\n', StringComparison.Ordinal) + 1, header));

        var run = await TerminalRun.InProcessAsync(peer, "pin add " + Cid);

        Assert.StartsWith($"error: {message}\nAsk for fewer copies", run.Error);
    }

    [Theory]
    [InlineData("reworded\r\nX-Error-Cause: QUOTA_EXCEEDED", 403)]
    [InlineData("quota exceeded: says an older peer", 403)]
    [InlineData("forbidden: the role pin cannot add in shards or without a pin", 403)]
    [InlineData("failed to put block on all destinations", 500)]
    public async Task A_denial_in_the_trailer_of_an_upload_has_the_code_403(string trailer, int code)
    {
        await using var peer = new StubPeer(Stream([], trailer));

        var run = await TerminalRun.InProcessAsync(peer, "add -", width: null);

        Assert.Equal(2, run.Exit);
        Assert.Contains($"Code: {code}\n", run.Output);
        Assert.Equal(code == 403, run.Error.Contains("users ls --me", StringComparison.Ordinal));
    }

    [Theory]
    [InlineData("404 Not Found", "text/plain", "404 page not found")]
    [InlineData("200 OK", "text/html", "<html>")]
    public async Task Another_server_at_the_address_is_named(string status, string type, string body)
    {
        await using var peer = new StubPeer($"HTTP/1.1 {status}\r\nContent-Type: {type}\r\nContent-Length: {body.Length}\r\n\r\n{body}");

        Assert.Contains("This is not the REST API of a peer", (await TerminalRun.InProcessAsync(peer, "id")).Error);
    }
}
