using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Cluster.EndToEnd.Tests.Content;
using Cluster.Testing.LocalIpfs;

namespace Cluster.EndToEnd.Tests.Users;

[Trait("Category", "Slow"), Trait("Category", "Main")]
public sealed partial class UserTests(UsersFixture fixture) : IClassFixture<UsersFixture>
{
    private const string Unavailable = "bafkreicz44ewevuc3ds2k4ncwep2is2uyojynhz2jg5wppvbqax4ne3zoi";

    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(1);

    private PeerProcess First => fixture.Cluster.Members[0].Peer;

    private PeerProcess Second => fixture.Cluster.Members[1].Peer;

    private IpfsDaemon Ipfs => fixture.Cluster.Members[0].Ipfs;

    private string Root => fixture.AdminKey;

    [KuboFact]
    public async Task Two_users_of_ipfs_pin_remote_neither_see_nor_harm_each_other()
    {
        var alice = await AddUserAsync("alice");
        var bob = await AddUserAsync("bob");
        var shared = await AddBlocksAsync();
        var own = await AddBlocksAsync();
        await RemoteAsync($"service add alice {First.PinningService} {alice}");
        await RemoteAsync($"service add bob {Second.PinningService} {bob}");
        await Task.WhenAll(
            RemoteAsync($"add --service=alice --name=alices {shared}"),
            RemoteAsync($"add --service=alice --name=alices {own}"),
            RemoteAsync($"add --service=bob --name=bobs {shared}"));
        await WaitAsync(Root, $"{Second.PinningService}pins?name=alices", "\"count\":2");
        Assert.Equal($"{shared}\tpinned\tbobs\n", await RemoteAsync("ls --service=bob"));

        string[] lists = ["pins", "pins?local=true", "allocations", $"pins/{shared}", $"allocations/{shared}", "api/v1/pins"];
        foreach (var url in lists.Select(path => Second.Rest + path).Append($"{Second.Proxy}api/v0/pin/ls?names=true"))
        {
            var list = await SendAsync(bob, "GET", url);
            Assert.Contains(shared, list);
            Assert.DoesNotMatch($"\"alice|{own}", list);
        }

        Assert.DoesNotContain("pinning-service", await SendAsync(Root, "GET", $"{Second.Rest}api/v1/pins"));
        Assert.StartsWith("404", await SendAsync(bob, "DELETE", $"{Second.Rest}pins/{own}"));
        Assert.StartsWith("404", await SendAsync(bob, "DELETE", $"{Second.PinningService}pins/{own}"));
        Assert.StartsWith("403", await SendAsync(bob, "POST", $"{Second.Proxy}api/v0/refs/local"));
        await RemoteAsync("rm --service=bob --force");
        await WaitAsync(Root, $"{First.PinningService}pins?name=bobs", "\"count\":0");
        Assert.Contains($"{shared}\tpinned\talices\n", await RemoteAsync("ls --service=alice"));
        await WaitAsync(alice, $"{Second.Rest}api/v1/caller", "usedBytes\": ?\"120\\d{4}\"");

        Assert.Contains("Pins removed: 2", await First.RunAsAsync(Root, "users rm --unpin alice"));
        await WaitAsync(Root, $"{Second.Rest}allocations/{shared}", "^404");
        await WaitAsync(Root, $"{Second.Rest}api/v1/changes?author=root&types=request.removed", shared);
    }

    [KuboFact]
    public async Task Uploads_count_and_stop_at_the_quota()
    {
        var key = await AddUserAsync("--max-bytes 1MB --max-pins 2 --max-replication 1 carol");
        var file = Path.Combine(First.Folder, "upload");
        await File.WriteAllBytesAsync(file, IpfsContent.CreateFile());
        var cid = await First.RunAsAsync(key, $"add -Q {file}");
        Assert.StartsWith("200", await SendAsync(key, "GET", $"{First.Rest}api/v1/content/{cid.Trim()}?length=1"));
        Assert.Single(JsonNode.Parse(await First.RunAsAsync(Root, $"--enc json pin ls {cid}"))!["allocations"]!.AsArray());
        await File.WriteAllBytesAsync(file, IpfsContent.CreateFile(3_000_000));
        Assert.Contains("the upload does not fit", await First.RunAsAsync(key, $"add {file}", fails: true));
        using var export = await First.Http.PostAsync(new Uri(Ipfs.ApiUri, $"dag/export?arg={await AddBlocksAsync()}"), null);
        var car = await export.Content.ReadAsByteArrayAsync();
        var header = car[0] + 1;
        Assert.True(Ipld.Varint.TryRead(car.AsSpan(header), out var rootBlock, out var prefix, out _));
        await File.WriteAllBytesAsync(file, car[..(header + prefix + (int)rootBlock)]);
        Assert.Contains("whole DAG", await First.RunAsAsync(key, $"add --format car --partial {file}", fails: true));
        Assert.Matches("^403.*in shards", await SendFileAsync(key, "shard=true"));
        Assert.Matches("carol +pin +1 of 2 +600 kB of 1.0 MB +1", await First.RunAsAsync(Root, "users ls"));

        Assert.StartsWith("200", await SendAsync(key, "POST", $"{First.Rest}pins/{InlineCids.Create(30, 1)}"));
        Assert.StartsWith("403", await SendAsync(key, "POST", $"{First.Rest}pins/{Unavailable}"));
        Assert.Matches("^409.*INSUFFICIENT_FUNDS", await RequestAsync(key, Unavailable));
    }

    [KuboFact]
    public async Task A_fetch_fails_past_the_quota_or_when_nobody_has_the_content()
    {
        // Without its last block the fetch cannot complete before it is measured.
        var large = await AddBlocksAsync();
        var blocks = await KuboCommand.RunAsync(Ipfs.Repository, ["refs", large]);
        await Ipfs.CallAsync($"block/rm?arg={blocks.Output.Trim().Split('\n')[^1]}");
        var dave = await AddUserAsync("--max-bytes 100kB dave");
        var erin = await AddUserAsync("--fetch-timeout 1s erin");
        Assert.StartsWith("202", await RequestAsync(dave, large));
        Assert.StartsWith("202", await RequestAsync(erin, Unavailable));
        await WaitAsync(dave, $"{Second.PinningService}pins?status=failed", "quota exceeded");
        await WaitAsync(erin, $"{Second.Rest}pins?filter=pin_error", "no part of the content was found within 1s");
        await WaitAsync(Root, $"{Second.Rest}allocations/{large}", "^404");
        await WaitAsync(dave, $"{First.Rest}api/v1/pins/{large}", "quota exceeded");
        Assert.Contains(large, await First.RunAsAsync(dave, "pin ls --status failed"));
        Assert.Matches($@"{large} \|.*\| skipped: no request", await Second.RunAsAsync(Root, "pin restore --since 1m"));
        foreach (var read in new[] { "", "?car=true", "/entries" })
            Assert.Matches("(?s)^400.*quota exceeded", await SendAsync(dave, "GET", $"{First.Rest}api/v1/content/{large}{read}"));
    }

    [Fact]
    public async Task A_revocation_reaches_every_api_and_an_open_stream_of_another_peer()
    {
        var key = await AddUserAsync("--role read frank");
        using var client = Second.NewClient();
        client.DefaultRequestHeaders.Authorization = new("Bearer", key);
        await using var events = await client.GetStreamAsync(new Uri(Second.Rest, "api/v1/events"));
        var id = (await First.RunAsAsync(Root, "keys ls frank")).Split('\n')[1].Split(' ')[0];
        await First.RunAsAsync(Root, $"keys revoke {id}");
        using var rest = new StreamReader(events);
        Assert.Contains("\"status\":\"UNAUTHENTICATED\"", await rest.ReadToEndAsync().WaitAsync(Limit));
        foreach (var url in new[] { $"{Second.Rest}pins", $"{Second.PinningService}pins", $"{Second.Proxy}api/v0/pin/ls" })
        {
            Assert.StartsWith("401", await SendAsync(key, "GET", url));
            Assert.StartsWith("401", await SendAsync(null, "GET", url));
        }
    }

    [Fact]
    public async Task A_user_is_changed_gets_a_labelled_key_and_leaves_its_pins_behind()
    {
        var key = await AddUserAsync("--max-pins 1 grace");
        var cid = InlineCids.Create(30, 2);
        Assert.StartsWith("200", await SendAsync(key, "POST", $"{First.Rest}pins/{cid}"));
        await First.RunAsAsync(Root, "users set --max-bytes 5MB grace");
        Assert.Matches("grace +pin +1 of 1 .* of 5.0 MB", await First.RunAsAsync(Root, "users ls"));

        await First.RunAsAsync(Root, "keys create --label laptop --expire-in 1h grace");
        Assert.Matches("(?s)laptop.*expire_?[tT]ime|expire_?[tT]ime.*laptop", await First.RunAsAsync(Root, "--enc json keys ls grace"));

        Assert.Contains("--keep-pins", await First.RunAsAsync(Root, "users rm grace", fails: true));
        await First.RunAsAsync(Root, "users rm --keep-pins grace");
        await WaitAsync(key, $"{Second.Rest}version", "^401");
        await WaitAsync(Root, $"{Second.Rest}allocations/{cid}", "^200");
    }

    [Fact]
    public async Task The_pins_of_one_owner_are_removed_and_restored_alone_and_the_key_is_on_record()
    {
        var nina = await AddUserAsync("nina");
        var otto = await AddUserAsync("otto");
        var shared = InlineCids.Create(30, 71);
        var list = Path.Combine(First.Folder, "pins-of-nina");
        await First.RunAsAsync(nina, $"pin add --no-status --name hers --expire-in 48h {InlineCids.Create(30, 72)}");
        await First.RunAsAsync(nina, $"pin add --no-status --name hers {shared}");
        await First.RunAsAsync(otto, $"pin add --no-status --name his {shared}");
        await WaitAsync(Root, $"{Second.Rest}api/v1/pins/{InlineCids.Create(30, 72)}", "expireTime\": ?\"2");
        await WaitAsync(Root, $"{Second.Rest}allocations/{InlineCids.Create(30, 72)}", "expire_at\":\"2");
        Assert.Contains("no user has the name", await First.RunAsAsync(Root, $"pin rm --owner nnia {shared}", fails: true));
        await File.WriteAllTextAsync(list, await First.RunAsAsync(Root, "--enc json pin ls --owner nina"));

        Assert.Equal("Unpinned: 2 of 2", await First.RunAsAsync(Root, $"pin rm --wait --from {list}"));

        await WaitAsync(Root, $"{Second.Rest}allocations/{shared}", "^200.*\"name\":\"his\"");
        Assert.Matches($@"{shared} \| hers .* Still pinned", await First.RunAsAsync(Root, "pin ls --removed --owner nina"));
        Assert.Contains("Pins restored: 2", await First.RunAsAsync(Root, "pin restore --since 5m --owner nina"));
        Assert.Contains("users: nina, otto.", await First.RunAsAsync(Root, $"pin rm --no-status {shared}"));

        await First.RunAsAsync(otto, $"pin rm --no-status {shared}");
        var id = (await First.RunAsAsync(Root, $"keys ls {otto}")).Split('\n')[1].Split(' ')[0];
        Assert.Contains($"by otto | with the key {id}", await First.RunAsAsync(Root, $"events --last 1 --type request.removed {shared}"));
        await WaitAsync(Root, $"{Second.Rest}api/v1/changes?types=request.removed&cid={shared}", $"authorKeyId\": ?\"{id}");
        Assert.Contains(id, await First.RunAsAsync(otto, "users ls --me"));
    }

    [Fact]
    public async Task A_suspension_stops_keys_and_upload_urls_on_all_peers_until_it_ends()
    {
        var judy = await AddUserAsync("judy");
        var cid = InlineCids.Create(30, 81);
        await First.RunAsAsync(judy, $"pin add --no-status --name draft --expire-in 48h {cid}");
        var created = await SendAsync(judy, "POST", $"{First.Rest}api/v1/uploadUrls", """{"maxBytes":"1000"}""");
        var url = new Uri(First.Rest, (string)JsonNode.Parse(created[4..])!["url"]!);

        Assert.Matches($"(?s)Suspended judy.*{cid}  draft", await First.RunAsAsync(Root, "users suspend judy"));

        await WaitAsync(judy, $"{Second.Rest}allocations", "^401.*suspended");
        Assert.Equal(401, await UploadAsync());
        Assert.Matches(@"judy +pin \(suspended\) +1 ", await Second.RunAsAsync(Root, "users ls"));
        await First.RunAsAsync(Root, "users resume judy");
        await WaitAsync(judy, $"{Second.Rest}allocations", "^200.*draft");
        Assert.Equal(200, await UploadAsync());

        async Task<int> UploadAsync()
        {
            using var form = new MultipartFormDataContent { { new StringContent("visit"), "file", "file" } };
            using var response = await First.Http.PostAsync(url, form);
            return (int)response.StatusCode;
        }
    }

    [Fact]
    public async Task A_user_sees_where_a_stolen_key_has_gone_revokes_it_and_restores_the_pins()
    {
        var stolen = await AddUserAsync("karl");
        var cid = InlineCids.Create(30, 82);
        var created = await SendAsync(Root, "POST", $"{First.Rest}api/v1/keys", """{"user":"karl"}""");
        var spare = (string)JsonNode.Parse(created[4..])!["secret"]!;
        await First.RunAsAsync(stolen, $"pin add --no-status --name his {cid}");
        await First.RunAsAsync(stolen, $"pin rm --no-status {cid}");
        var rotated = JsonNode.Parse((await SendAsync(stolen, "POST", $"{First.Rest}api/v1/keys:rotate", "{}"))[4..])!;
        var thief = (string)rotated["secret"]!;
        var id = (string)rotated["key"]!["id"]!;
        await WaitAsync(thief, $"{Second.Rest}version", "^200");

        await WaitAsync(spare, $"{First.Rest}api/v1/keys?id={id}", "lastUseTime");
        Assert.DoesNotContain("root", await First.RunAsAsync(spare, "keys ls"));
        Assert.StartsWith("403", await SendAsync(spare, "GET", $"{First.Rest}api/v1/keys?user=root"));
        Assert.Contains($"its successor {id}", await First.RunAsAsync(spare, $"keys revoke {stolen}"));

        await WaitAsync(thief, $"{Second.Rest}version", "^401");
        Assert.StartsWith($"{cid} | his", await First.RunAsAsync(spare, "pin ls --removed"));
        Assert.Contains("Pins restored: 1", await First.RunAsAsync(spare, "pin restore --since 5m"));
    }

    private Task<string> AddBlocksAsync() => Ipfs.AddFileAsync(IpfsContent.CreateFile(), "pin=false");

    private async Task<string> AddUserAsync(string arguments)
    {
        var key = await First.AddUserAsync(Root, arguments);
        await WaitAsync(key, $"{Second.Rest}version", "^200");
        return key;
    }

    private async Task<string> RemoteAsync(string command)
    {
        var result = await KuboCommand.RunAsync(Ipfs.Repository, ["pin", "remote", .. command.Split(' ')]);
        Assert.True(result.ExitCode == 0, result.Errors);
        return result.Output;
    }

    private async Task<string> SendFileAsync(string key, string query)
    {
        using var client = First.NewClient();
        client.DefaultRequestHeaders.Authorization = new("Bearer", key);
        using var form = new MultipartFormDataContent { { new StringContent("text"), "file", "file" } };
        using var response = await client.PostAsync(new Uri(First.Rest, $"add?{query}"), form);
        return $"{(int)response.StatusCode} {await response.Content.ReadAsStringAsync()}";
    }

    private Task<string> RequestAsync(string key, string cid) =>
        SendAsync(key, "POST", $"{First.PinningService}pins", $$"""{"cid":"{{cid}}"}""");

    private Task WaitAsync(string key, string url, string pattern) => Eventually.HoldsAsync(
        Limit, async () => await SendAsync(key, "GET", url) is var response && Regex.IsMatch(response, pattern) ? null : response);

    /// <summary>Returns the status and the body.</summary>
    private async Task<string> SendAsync(string? key, string method, string url, string? body = null)
    {
        using var request = new HttpRequestMessage(new(method), url) { Content = body is null ? null : new StringContent(body) };
        request.Headers.Authorization = key is null ? null : new("Bearer", key);
        using var response = await First.Http.SendAsync(request);
        return $"{(int)response.StatusCode} {await response.Content.ReadAsStringAsync()}";
    }
}
