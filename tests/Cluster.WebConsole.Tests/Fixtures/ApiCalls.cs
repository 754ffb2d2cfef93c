using System.Text.Json.Nodes;
using Cluster.EndToEnd.Tests.Content;

namespace Cluster.WebConsole.Tests.Fixtures;

/// <summary>Prepares and checks a cluster past the console.</summary>
internal static class ApiCalls
{
    /// <summary>Returns a new CID with inline data of a codec that no IPFS daemon knows, so that its pin fails at once.</summary>
    public static string CreateUnreadableCid() => $"f018080c0010010{Guid.NewGuid():N}";

    public static Task WaitAsync(this PeerProcess peer, string method, object? request, Func<JsonNode, bool> condition) =>
        Eventually.HoldsAsync(BrowserFixture.Timeout, async () =>
        {
            var response = await peer.CallAsync(method, request);
            if (condition(response))
                return null;
            await Task.Delay(400);
            return $"{method}: {response}";
        });

    /// <summary>Returns a field of all pins. On a busy machine even a short list can take several pages.</summary>
    public static async Task<string[]> ListAsync(this PeerProcess peer, string field = "name")
    {
        var values = new List<string>();
        var pageToken = "";
        do
        {
            var page = await peer.CallAsync("PinService/ListPins", new { pageToken });
            values.AddRange(page["pins"]!.AsArray().Select(pin => (string)pin![field]!));
            pageToken = (string)page["nextPageToken"]!;
        }
        while (pageToken.Length > 0);
        return [.. values.Order()];
    }

    /// <summary>Pins a new file of 600 kB on the given peers, or else on any two, and returns its CID.</summary>
    public static async Task<string> StoreAsync(this LocalCluster cluster, string name, string team = "web", params ClusterMember[] holders)
    {
        var cid = await cluster.Members[0].Ipfs.AddFileAsync(IpfsContent.CreateFile(), "&pin=false");
        var options = new { name, metadata = new { team }, minCopies = holders.Length, preferredPeers = holders.Select(peer => peer.Id) };
        await cluster.Members[0].Peer.CallAsync("PinService/CreatePin", new { cid, options, wait = new { } });
        return cid;
    }

    public static Task SetStorageMaxAsync(this ClusterMember member, string size) =>
        member.Ipfs.CallAsync($"config?arg=Datastore.StorageMax&arg={size}");
}
