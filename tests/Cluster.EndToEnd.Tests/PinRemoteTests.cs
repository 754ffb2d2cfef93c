using System.Collections.Concurrent;
using System.Net;
using System.Text;
using System.Text.Json.Nodes;
using System.Web;
using Cluster.EndToEnd.Tests.Clusters;
using Cluster.Testing.FakeIpfs;

namespace Cluster.EndToEnd.Tests;

/// <summary>
/// What Kubo's <c>ipfs pin remote</c> commands send to the Pinning Service API, as recorded, in their order. Requests have ids of their own here,
/// so each id in a recorded request is replaced by the one that the API gave for that CID, as Kubo does.
/// </summary>
[Trait("Category", "Golden")]
[Trait("Category", "Slow")]
public sealed class PinRemoteTests
{
    private const string DaemonId = "12D3KooWHfVCWrdyYBK6RtzKWwcUJv2mZTfLHi4aRXhpHZrgKpsf";

    private static readonly TimeSpan Soon = TimeSpan.FromMinutes(2);

    private readonly ConcurrentDictionary<string, bool> _pinned = new();
    private readonly Dictionary<string, string> _ids = [];

    [Fact]
    public async Task The_pin_remote_commands_of_kubo_get_what_they_need()
    {
        var file = GoldenFiles.GetPath("kubo", "cli-through-proxy", "pin-remote.json");
        var cases = JsonNode.Parse(await File.ReadAllTextAsync(file))!["cases"]!.AsArray();
        await using var ipfs = new FakeIpfsDaemon(Answer);
        await using var peer = await ClusterBuilder.DefaultPeers().StartPeerAsync($"/ip4/127.0.0.1/tcp/{ipfs.Port}");

        // Pins that the cluster had before.
        const int before = 22;
        for (var i = 0; i < before; i++)
            await peer.PinAsync(InlineCids.Create(9098, i));
        await Eventually.HoldsAsync(Soon, async () => await CountAsync(peer, "pinned") == before ? null : "not all pins are pinned", () => peer.Log);

        var exchanges = 0;
        foreach (var recorded in cases)
        {
            foreach (var exchange in recorded!["pinning_service_exchanges"]?.AsArray() ?? [])
            {
                await ReplayAsync(peer, exchange!["request"]!, exchange["response"]!);
                exchanges++;
            }
        }

        Assert.True(exchanges > 0, $"{file} has no exchanges");
        Assert.Equal(before, (await ListAllAsync(peer)).Count(id => !id.Contains('-', StringComparison.Ordinal)));
    }

    private async Task ReplayAsync(PeerProcess peer, JsonNode request, JsonNode response)
    {
        var (method, target) = (request["method"]!.GetValue<string>(), request["target"]!.GetValue<string>());
        if (target.StartsWith("/pins?before=", StringComparison.Ordinal))
        {
            // v1.1.6 left items out here, and repeated others.
            var listed = await ListAllAsync(peer);
            Assert.Equal(await CountAsync(peer, "pinned"), listed.Count);
            Assert.Equal(listed.Count, listed.Distinct().Count());
            return;
        }

        var cid = target.StartsWith("/pins/", StringComparison.Ordinal) ? target["/pins/".Length..] : null;
        var body = request["body"]?["text"]?.GetValue<string>();
        if (method == "POST" && _ids.Remove(JsonNode.Parse(body!)!["cid"]!.GetValue<string>(), out var replaced))
        {
            // v1.1.6 replaces the pin; here the user's older request would stay beside the new one, and Kubo would ask which one is meant.
            Assert.Equal(HttpStatusCode.Accepted, (await SendAsync(peer, "DELETE", $"/pins/{replaced}", null)).Status);
        }

        var expected = response["body"]?["text"]?.GetValue<string>() is { Length: > 0 } text ? JsonNode.Parse(text) : null;
        var state = expected?["status"]?.GetValue<string>();
        await Eventually.HoldsAsync(
            Soon,
            async () =>
            {
                var (status, answer) = await SendAsync(peer, method, cid is null ? target : $"/pins/{_ids[cid]}", body);
                Assert.Equal(method == "GET" ? HttpStatusCode.OK : HttpStatusCode.Accepted, status);
                if (method == "POST")
                    _ids[answer!["pin"]!["cid"]!.GetValue<string>()] = answer["requestid"]!.GetValue<string>();
                if (expected?["pin"] is { } pin)
                {
                    Assert.Equal(pin.ToJsonString(), answer!["pin"]!.ToJsonString());

                    // How far it is at that moment depends on the machine.
                    return method == "POST" || state != "pinned" || answer["status"]!.GetValue<string>() == state ? null : answer.ToJsonString();
                }

                if (expected?["count"] is not { } count || target.EndsWith("status=pinned", StringComparison.Ordinal) && !target.Contains("name=", StringComparison.Ordinal) && !target.Contains("cid=", StringComparison.Ordinal))
                    return null;
                return count.GetValue<int>() == answer!["count"]!.GetValue<int>() ? null : answer.ToJsonString();
            },
            () => $"{method} {target}\n{peer.Log}");
        if (method == "DELETE")
            _ids.Remove(cid!);
    }

    private static async Task<int> CountAsync(PeerProcess peer, string status) =>
        (await SendAsync(peer, "GET", $"/pins?limit=1&status={status}", null)).Body!["count"]!.GetValue<int>();

    /// <summary>Ids of everything that is pinned, in pages, as Kubo asks for them.</summary>
    private static async Task<List<string>> ListAllAsync(PeerProcess peer)
    {
        var ids = new List<string>();
        var page = "";
        while (true)
        {
            var list = (await SendAsync(peer, "GET", $"/pins?{page}limit=10&status=pinned", null)).Body!;
            var results = list["results"]!.AsArray();
            ids.AddRange(results.Select(result => result!["requestid"]!.GetValue<string>()));
            if (list["count"]!.GetValue<int>() == results.Count)
                return ids;
            Assert.NotEmpty(results);
            page = $"before={HttpUtility.UrlEncode(results[^1]!["created"]!.GetValue<string>())}&";
        }
    }

    private static async Task<(HttpStatusCode Status, JsonNode? Body)> SendAsync(PeerProcess peer, string method, string target, string? body)
    {
        using var request = new HttpRequestMessage(new HttpMethod(method), new Uri(peer.PinningService, target));
        request.Headers.Add("Authorization", "Bearer secretkey");
        if (body is not null)
            request.Content = new StringContent(body, Encoding.UTF8, "application/json");
        using var response = await peer.Http.SendAsync(request);
        var text = await response.Content.ReadAsStringAsync();
        return (response.StatusCode, text.Length == 0 ? null : JsonNode.Parse(text));
    }

    /// <summary>An IPFS daemon that has every content.</summary>
    private IEnumerable<Step> Answer(ReceivedRequest request)
    {
        var (command, query) = request.Command.Split('?', 2) is [var name, var rest] ? (name, HttpUtility.ParseQueryString(rest)) : (request.Command, []);
        var cid = query["arg"];
        switch (command)
        {
            case "id":
                return Step.Answer(200, $$"""{"ID":"{{DaemonId}}","Addresses":["/ip4/127.0.0.1/tcp/4001/p2p/{{DaemonId}}"]}""");
            case "pin/ls" when cid is null:
                return Step.Streamed(_pinned.Keys.Select(Line));
            case "pin/ls":
                return _pinned.ContainsKey(cid) ? Step.Streamed([Line(cid)]) : Step.Answer(500, $$"""{"Message":"path '{{cid}}' is not pinned","Code":0,"Type":"error"}""");
            case "pin/add":
                _pinned[cid!] = true;
                return Step.Streamed([$$"""{"Pins":["{{cid}}"]}""" + "\n"]);
            case "pin/rm":
                _pinned.TryRemove(cid!, out _);
                return Step.Answer(200, $$"""{"Pins":["{{cid}}"]}""");
            case "block/get":
                // It has no blocks to check. A 500 would mean that the copy is damaged.
                return Step.Answer(404, "404 page not found\n", "text/plain");
            case "repo/stat":
                return Step.Answer(200, """{"RepoSize":1000,"StorageMax":10000000000}""");
            case "swarm/peers":
                return Step.Answer(200, """{"Peers":[]}""");
            default:
                return Step.Answer(500, """{"Message":"not here","Code":0,"Type":"error"}""");
        }

        static string Line(string pinned) => $$"""{"Cid":"{{pinned}}","Type":"recursive"}""" + "\n";
    }
}
