using System.Text.Json.Nodes;

namespace Cluster.EndToEnd.Tests.Clusters;

/// <summary>The changes to <c>service.json</c> that many tests need.</summary>
internal static class PeerSettings
{
    /// <summary>Makes peers replace a failed one in seconds, with a TTL that survives the pauses of a busy machine.</summary>
    public static void FailOverQuickly(JsonObject json)
    {
        var cluster = json["cluster"]!;
        cluster["disable_repinning"] = false;
        cluster["monitor_ping_interval"] = "5s"; // A ping is valid for twice as long.
        cluster["peer_watch_interval"] = "1s";
        json["replicas"] = new JsonObject { ["release_delay"] = "0s" };
        json["monitor"]!["pubsubmon"]!["check_interval"] = "1s";
    }

    public static void SyncOften(JsonObject json)
    {
        var cluster = json["cluster"]!;
        cluster["pubsub"]!["heartbeat_interval"] = "1s";
        cluster["state_sync_interval"] = "5s";
        cluster["pin_recover_interval"] = "5s";
        json["informer"]!["disk"]!["metric_ttl"] = "30s";
        json["consensus"]!["crdt"]!["rebroadcast_interval"] = "5s";
    }

    /// <summary>Keeps the allocations of a peer whose pings are late, as after a slow restart on a busy machine.</summary>
    public static void DisableRepinning(JsonObject json) => json["cluster"]!["disable_repinning"] = true;

    public static void EnableStats(JsonObject json) => json["observations"]!["metrics"]!["enable_stats"] = true;

    public static void UseRaft(JsonObject json) =>
        json["consensus"] = new JsonObject { ["raft"] = new JsonObject { ["wait_for_leader_timeout"] = "1m" } };

    public static void AddGateway(JsonObject json)
    {
        var rest = int.Parse(json["api"]!["restapi"]!["http_listen_multiaddress"]!.GetValue<string>().Split('/')[^1]);
        json["api"]!["content"] = new JsonObject
        {
            ["listen_multiaddress"] = $"/ip4/127.0.0.1/tcp/{rest + PeerProcess.GatewayPortOffset}",
            ["domain"] = "example.net",
            ["serve"] = "blocks",
        };
    }
}
