using Cluster.Contracts;
using Cluster.Model.PinLists;

namespace Cluster.Ctl.Tests;

public sealed class OwnerCommandTests : IDisposable
{
    private const string Cid = "bafkqaalb";
    private const string Removed = $$"""{"results":[{"cid":"{{Cid}}"}]}""";

    private readonly string _list = Path.GetTempFileName();

    public void Dispose() => File.Delete(_list);

    [Fact]
    public async Task Joined_lists_of_two_owners_remove_the_pin_of_each_and_no_other()
    {
        var page = StubPeer.Json($$"""{"pins":[{"cid":"{{Cid}}","type":"PIN_TYPE_DATA"}]}""");
        await using var peer = new StubPeer(page, page, StubPeer.Json(Removed), StubPeer.Json(Removed));
        foreach (var owner in (string[])["alice", "bob"])
            await File.AppendAllTextAsync(_list, (await RunAsync(peer, $"--enc json pin ls --owner {owner}")).Output);

        var run = await RunAsync(peer, $"pin rm --from {_list}");

        Assert.Equal((0, "Unpinned: 2 of 2\n", ""), (run.Exit, run.Output, run.Error));
        Assert.Matches("(?s)\"owner\": ?\"alice\".*\"owner\": ?\"bob\"", string.Concat(peer.Requests.Skip(2)));
        Assert.Single(PinListParser.Parse(await File.ReadAllTextAsync(_list)));
    }

    [Theory]
    [InlineData("pin rm --owner bob --from LIST", "line 1 is a pin of alice")]
    [InlineData("pin rm --owner= --from LIST", "--owner needs a value")]
    [InlineData($"pin rm --owner= {Cid}", "--owner needs a value")]
    [InlineData("pin restore --owner= --since 1h", "--owner needs a value")]
    [InlineData("pin ls --removed --owner=", "--owner needs a value")]
    public async Task A_doubtful_owner_changes_nothing(string command, string error)
    {
        await using var peer = new StubPeer();
        await File.WriteAllTextAsync(_list, $$"""{"cid":"{{Cid}}","owner":"alice"}""");

        var run = await RunAsync(peer, command.Replace("LIST", _list, StringComparison.Ordinal));

        Assert.Contains(error, run.Error);
        Assert.Equal((1, 0), (run.Exit, peer.Requests.Count));
    }

    [Fact]
    public async Task An_unpin_for_all_names_the_users_who_lose_the_content()
    {
        await using var peer = new StubPeer(
            StubPeer.Json($$"""{"cid":"{{Cid}}","type":"pin","owners":["alice","bob"]}"""),
            StubPeer.Json($$"""{"results":[{"cid":"{{Cid}}","owners":["bob"]}]}"""));
        await File.WriteAllTextAsync(_list, Cid);

        Assert.Contains("users: alice, bob.", (await RunAsync(peer, $"pin rm --no-status {Cid}")).Error);
        Assert.Contains("users: bob (1).", (await RunAsync(peer, $"pin rm --from {_list}")).Error);
    }

    [Fact]
    public async Task A_leaked_key_is_revoked_without_sending_or_printing_it()
    {
        var secret = KeySecret.Create();
        await using var peer = new StubPeer(StubPeer.Json("""{"user":"alice"}"""));

        var run = await RunAsync(peer, $"keys revoke {secret}");

        Assert.Equal($"Revoked the key {KeySecret.Hash(secret)[..16]} of alice.\n", run.Output);
        Assert.DoesNotContain(secret, string.Concat(peer.Requests));
    }

    [Fact]
    public async Task A_rotation_warns_of_the_links_first_and_renews_the_login()
    {
        var old = KeySecret.Create();
        await using var peer = new StubPeer(StubPeer.Json($$"""{"key":{"previousId":"{{KeySecret.ToId(old)}}"},"secret":"cmk_new"}"""));
        await File.WriteAllTextAsync(_list, $$"""{"url":"http://127.0.0.1:{{peer.Host.Split('/')[4]}}","key":"{{old}}"}""");
        var environment = new Dictionary<string, string> { ["IPFS_CLUSTER_LOGIN"] = _list };

        var refused = await CtlResult.OfAsync(["keys", "rotate"], environment);
        Assert.Contains("share links", refused.Error);
        Assert.Equal((1, 0), (refused.Exit, peer.Requests.Count));

        Assert.Equal("cmk_new\n", (await CtlResult.OfAsync(["keys", "rotate", "--force"], environment)).Output);
        Assert.Contains("cmk_new", await File.ReadAllTextAsync(_list));
    }

    [Fact]
    public async Task A_restore_that_exceeds_the_quota_fails()
    {
        await using var peer = new StubPeer(
            StubPeer.Json($$$"""{"result":{"removedPins":[{"pin":{"cid":"{{{Cid}}}"},"skipReason":"full","overQuota":true}]}}"""));

        var run = await RunAsync(peer, "pin restore --since 1h");

        Assert.Contains("exceed your limits: 1", run.Error);
        Assert.Equal(1, run.Exit);
    }

    [Fact]
    public async Task The_usage_has_exact_numbers_and_no_formula()
    {
        await using var peer = new StubPeer(StubPeer.Json("""
            {"users":[{"name":"alice","role":"USER_ROLE_PIN","usedPins":"2","usedBytes":"12345678901","limits":{"maxPins":"5"},
            "suspendTime":"2026-12-26T03:25:41Z"},
            {"name":"=A1,\"","usedPins":"1","limits":{}}]}
            """));

        var run = await RunAsync(peer, "users usage");

        Assert.Equal(
            "user,role,pins,bytes,max_pins,max_bytes,suspended\n"
                + "alice,pin,2,12345678901,5,0,true\n\"'=A1,\"\"\",removed,1,0,0,0,false\n",
            run.Output);
    }

    private static Task<CtlResult> RunAsync(StubPeer peer, string command) =>
        CtlResult.OfAsync(["--host", peer.Host, .. command.Split(' ')]);
}
