using System.Text.Json.Nodes;

namespace Libp2p.Tests.Pubsub;

/// <summary>Reads the recorded pubsub streams of a real peer.</summary>
internal static class GossipsubVectors
{
    public static JsonNode File { get; } = Read("gossipsub.json");

    public static JsonNode Keys { get; } = Read("keys.json");

    /// <summary>Every frame that was recorded with its bytes.</summary>
    public static IEnumerable<JsonNode> Frames => File["sessions"]!.AsArray()
        .SelectMany(session => session!["steps"]!.AsArray()).SelectMany(step => step!["rpcs"]!.AsArray())
        .Where(rpc => rpc!["rpc_hex"] is not null).Select(rpc => rpc!);

    private static JsonNode Read(string name) => GoldenFiles.Read($"libp2p/{name}");
}
