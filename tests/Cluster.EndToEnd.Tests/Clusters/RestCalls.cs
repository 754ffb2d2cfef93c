using System.Net;
using System.Net.Http.Json;
using System.Text.Json.Nodes;

namespace Cluster.EndToEnd.Tests.Clusters;

/// <summary>Calls of the REST API.</summary>
internal static class RestCalls
{
    /// <summary>Returns a JSON document; null for an empty response.</summary>
    public static async Task<JsonNode?> JsonAsync(this PeerProcess peer, string path)
    {
        var text = await peer.Http.GetStringAsync(new Uri(path, UriKind.Relative));
        return text.Length == 0 ? null : JsonNode.Parse(text);
    }

    /// <summary>The documents of a stream.</summary>
    public static async Task<JsonNode[]> LinesAsync(this PeerProcess peer, string path)
    {
        var text = await peer.Http.GetStringAsync(new Uri(path, UriKind.Relative));
        return [.. text.Split('\n', StringSplitOptions.RemoveEmptyEntries).Select(line => JsonNode.Parse(line)!)];
    }

    /// <summary>Calls a method of the public API as JSON.</summary>
    public static async Task<JsonNode> CallAsync(this PeerProcess peer, string method, object? request = null)
    {
        using var response = await peer.Http.PostAsJsonAsync($"api/v1/{method}", request ?? new { });
        var body = await response.Content.ReadAsStringAsync();
        return response.IsSuccessStatusCode ? JsonNode.Parse(body)! : throw new HttpRequestException($"{method}: {body}");
    }

    /// <summary>Creates a user, and returns a key for it.</summary>
    public static async Task<string> CreateUserAsync(this PeerProcess peer, string name, string role, object? limits = null)
    {
        await peer.CallAsync("UserService/CreateUser", new { name, role = $"USER_ROLE_{role.ToUpperInvariant()}", limits });
        return (string)(await peer.CallAsync("UserService/CreateKey", new { user = name, label = "laptop", force = true }))["secret"]!;
    }

    /// <summary>Pins; the pin as it was accepted.</summary>
    public static async Task<JsonNode> PinAsync(this PeerProcess peer, string cid, string query = "")
    {
        using var answer = await peer.Http.PostAsync(new Uri($"pins/{cid}?{query}", UriKind.Relative), null);
        var text = await answer.Content.ReadAsStringAsync();
        Assert.True(answer.StatusCode == HttpStatusCode.OK, $"pin {cid} {query}: {answer.StatusCode} {text}");
        return JsonNode.Parse(text)!;
    }

    public static async Task UnpinAsync(this PeerProcess peer, string cid)
    {
        using var answer = await peer.Http.DeleteAsync(new Uri($"pins/{cid}", UriKind.Relative));
        Assert.True(answer.StatusCode == HttpStatusCode.OK, $"unpin {cid}: {answer.StatusCode} {await answer.Content.ReadAsStringAsync()}");
    }

    /// <summary>The status of a CID at each peer, by peer id.</summary>
    public static async Task<Dictionary<string, string>> StatusAsync(this PeerProcess peer, string cid)
    {
        var status = await peer.JsonAsync($"pins/{cid}");
        return status!["peer_map"]!.AsObject().ToDictionary(entry => entry.Key, entry => entry.Value!["status"]!.GetValue<string>());
    }

    /// <summary>The peers that a CID is allocated to; empty = all of them.</summary>
    public static async Task<string[]> AllocationsAsync(this PeerProcess peer, string cid) =>
        (await peer.JsonAsync($"allocations/{cid}"))!.Allocations();

    public static string[] Allocations(this JsonNode pin) =>
        [.. pin["allocations"]!.AsArray().Select(id => id!.GetValue<string>()).Order(StringComparer.Ordinal)];
}
