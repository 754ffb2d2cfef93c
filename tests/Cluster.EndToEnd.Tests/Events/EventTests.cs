using System.Net;
using System.Net.ServerSentEvents;
using System.Text.Json.Nodes;
using Cluster.EndToEnd.Tests.Clusters;
using Cluster.EndToEnd.Tests.Content;
using Cluster.Testing.Services;

namespace Cluster.EndToEnd.Tests.Events;

/// <summary>Events of two peers beside Kubo, as server-sent events, at a webhook and in ctl.</summary>
public sealed class EventTests
{
    [KuboFact]
    public async Task A_pin_on_one_peer_is_followed_on_another_through_a_restart_of_consensus()
    {
        await using var receiver = await FakeWebhookReceiver.StartAsync();
        await using var cluster = await ClusterBuilder.Peers(2).StartAsync();
        var (watched, other) = (cluster.Members[0].Peer, cluster.Members[1]);
        Assert.Contains("whsec_", await CtlAsync(watched, "webhooks", "add", "--type", "pin.removed", "test", receiver.Url));
        await using var watch = await WatchAsync(watched);
        await using var summaries = await WatchAsync(watched, "summarize=true&types=pin.added");

        var cid = await other.Ipfs.AddFileAsync("events"u8.ToArray());
        await other.Peer.PinAsync(cid, "replication-min=2&replication-max=2&name=a%1B%0Ab");
        var added = await UntilAsync(watch, "pin.added");
        Assert.Equal(2, (int)(await UntilAsync(watch, "pin.replicated"))["goodCopies"]!);
        Assert.True(await summaries.MoveNextAsync());
        Assert.Equal(1, (int)summaries.Current["counts"]!["pin.added"]!);
        await CtlAsync(watched, "scrub", "--peer", other.Id, cid);
        Assert.Equal("scrub", (string?)(await UntilAsync(watch, "job.ended"))["job"]);

        ProcessTable.Signal(watched.Services()["cluster-consens"], ProcessTable.SigKill);
        await CtlAsync(other.Peer, "pin", "rm", "--no-status", cid);
        var removed = await UntilAsync(watch, "pin.removed");
        Assert.True(JsonNode.DeepEquals(removed, JsonNode.Parse((await receiver.ReadAsync()).Body)!["data"]));
        await using var resumed = await WatchAsync(watched, lastEventId: (string?)added["id"]);
        Assert.True(JsonNode.DeepEquals(removed, await UntilAsync(resumed, "pin.removed")));

        var first = await CtlAsync(watched, "--enc", "json", "events", "--cursor", "oldest", "--count", "1", cid);
        Assert.True(JsonNode.DeepEquals(added, JsonNode.Parse(first)));
        var last = await CtlAsync(watched, "events", "--last", "5", "--type", "pin.added,pin.removed");
        Assert.Equal(["pin.removed", "pin.added"], last.Trim().Split('\n').Select(line => line.Split(" | ")[1]));
        Assert.DoesNotContain('\e', last);
        Assert.StartsWith($"test | {receiver.Url} | pin.removed", await CtlAsync(watched, "webhooks", "ls"));
        await CtlAsync(watched, "webhooks", "rm", "test");
        using var invalid = await watched.Http.GetAsync(new Uri(watched.Rest, "api/v1/events?cursor=x"));
        Assert.Equal(HttpStatusCode.BadRequest, invalid.StatusCode);
        Assert.Equal(0, await watched.StopDaemonAsync());
    }

    [KuboFact]
    public async Task A_key_of_the_role_pin_shows_only_its_own_events_and_no_webhooks()
    {
        await using var cluster = await ClusterBuilder.Peers(1).StartAsync();
        var peer = cluster.Members[0].Peer;
        await CtlAsync(peer, "users", "add", "--role", "admin", "root");
        var root = await CreateKeyAsync("root");
        await CtlAsync(peer, "--key", root, "users", "add", "--role", "pin", "anna");
        var anna = await CreateKeyAsync("anna", "--key", root);
        peer.Http.DefaultRequestHeaders.Authorization = new("Bearer", anna);
        await using var watch = await WatchAsync(peer);

        var (foreign, own) = (InlineCids.Create(32, 0), InlineCids.Create(32, 1));
        await CtlAsync(peer, "--key", root, "pin", "add", "--no-status", foreign);
        await CtlAsync(peer, "--key", root, "pin", "rm", "--no-status", foreign);
        await CtlAsync(peer, "--key", anna, "pin", "add", "--no-status", own);
        Assert.Equal(own, (string?)(await UntilAsync(watch, "pin.added"))["cid"]);
        await UntilAsync(watch, "pin.replicated");
        await CtlAsync(peer, "--key", anna, "pin", "rm", "--no-status", own);
        await UntilAsync(watch, "pin.removed");
        Assert.DoesNotContain(foreign, await CtlAsync(peer, "--key", anna, "events", "--last", "20"));
        var all = await CtlAsync(peer, "--key", root, "events", "--last", "20");
        Assert.Contains($"pin.added | {foreign} | by root", all);
        Assert.Contains($"pin.removed | {foreign} | by root", all);
        Assert.Contains($"request.removed | {own} | by anna", all);
        Assert.Matches(@"audit\.key\.created \| \w{16} of anna \| by root", all);
        Assert.DoesNotContain("audit.", await CtlAsync(peer, "--key", anna, "events", "--last", "20"));
        using var audit = await peer.Http.GetAsync(new Uri(peer.Rest, "api/v1/events?types=audit"));
        Assert.Equal(HttpStatusCode.Forbidden, audit.StatusCode);
        using var webhooks = await peer.Http.GetAsync(new Uri(peer.Rest, "api/v1/webhooks"));
        Assert.Equal(HttpStatusCode.Forbidden, webhooks.StatusCode);

        // The key is the one line that is no sentence.
        async Task<string> CreateKeyAsync(string user, params string[] flags) =>
            (await CtlAsync(peer, [.. flags, "keys", "create", user])).Split('\n').Single(line => line != "" && !line.Contains(' '));
    }

    [KuboFact]
    [Trait("Category", "Long")]
    public async Task Failed_pins_lost_peers_and_their_return_are_events()
    {
        await using var cluster = await ClusterBuilder.Peers(2)
            .With(json => json["ipfs_connector"]!["ipfshttp"]!["pin_timeout"] = "5s")
            .StartAsync();
        var (watched, other) = (cluster.Members[0].Peer, cluster.Members[1]);
        await using var watch = await WatchAsync(watched);
        var cid = await other.Ipfs.AddFileAsync("events"u8.ToArray());
        await watched.PinAsync(cid, "replication-min=2&replication-max=2");
        await UntilAsync(watch, "pin.replicated");
        var missing = await other.Ipfs.AddFileAsync("nobody has this"u8.ToArray(), "only-hash=true");
        await watched.PinAsync(missing, "replication-min=1&replication-max=1");
        Assert.Equal(missing, (string?)(await UntilAsync(watch, "pin.failed"))["cid"]);

        await using var peers = await WatchAsync(watched, "types=peer");
        await other.Peer.KillDaemonAsync();
        Assert.Equal(other.Id, (string?)(await UntilAsync(peers, "peer.away"))["peer"]);
        Assert.Equal(cid, (string?)(await UntilAsync(watch, "pin.degraded"))["cid"]);
        await other.Peer.StartDaemonAsync();
        await UntilAsync(peers, "peer.back");
        await UntilAsync(watch, "pin.replicated");
        await CtlAsync(watched, "pin", "rm", "--no-status", missing);
        await CtlAsync(watched, "pin", "rm", "--no-status", cid);
        await CtlAsync(watched, "peers", "drain", other.Id);
        Assert.Equal("drain", (string?)(await UntilAsync(watch, "job.ended"))["job"]);
    }

    private static async Task<string> CtlAsync(PeerProcess peer, params string[] arguments)
    {
        var host = $"/ip4/127.0.0.1/tcp/{peer.RestPort}";
        var (exitCode, output) = await PublishedPrograms.RunAsync(PublishedPrograms.Ctl, ["--host", host, .. arguments]);
        Assert.True(exitCode == 0, output);
        return output;
    }

    private static async Task<JsonNode> UntilAsync(IAsyncEnumerator<JsonNode> watch, string type)
    {
        do
            Assert.True(await watch.MoveNextAsync(), $"the stream ended before {type}");
        while ((string?)watch.Current["type"] != type);
        return watch.Current;
    }

    /// <summary>Opens a stream and takes its first message. It then yields each message, followed by its events.</summary>
    private static async Task<IAsyncEnumerator<JsonNode>> WatchAsync(PeerProcess peer, string query = "", string? lastEventId = null)
    {
        var watch = ReadAsync();
        Assert.True(await watch.MoveNextAsync());
        return watch;

        async IAsyncEnumerator<JsonNode> ReadAsync()
        {
            using var timeout = new CancellationTokenSource(TimeSpan.FromMinutes(4));
            using var request = new HttpRequestMessage(HttpMethod.Get, $"api/v1/events?{query}");
            request.Headers.Add("Accept", "text/event-stream");
            if (lastEventId is not null)
                request.Headers.Add("Last-Event-ID", lastEventId);
            using var response = await peer.Http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead, timeout.Token);
            await foreach (var item in SseParser.Create(await response.Content.ReadAsStreamAsync()).EnumerateAsync(timeout.Token))
            {
                var message = JsonNode.Parse(item.Data)!;
                Assert.True(item.EventId is not null && item.EventId == (string?)message["cursor"], item.Data);
                foreach (var node in message["events"]!.AsArray().Prepend(message))
                    yield return node!;
            }
        }
    }
}
