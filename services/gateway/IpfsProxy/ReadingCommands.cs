using Cluster.Gateway.Http;

namespace Cluster.Gateway.IpfsProxy;

/// <summary>
/// The commands that a peer with a minimum retention forwards. Others, such as <c>block/rm</c> or <c>config</c>, could destroy what it
/// keeps. A path must match exactly, because Kubo would take a further segment for a subcommand.
/// </summary>
internal static class ReadingCommands
{
    private static readonly HashSet<string> Paths =
    [
        "/health",
        .. ToPaths("cat", "get", "ls", "refs", "refs/local", "resolve", "name/resolve", "id", "version", "commands", "repo/version"),
        .. ToPaths("block/get", "block/stat", "dag/get", "dag/export", "dag/resolve", "dag/stat", "files/ls", "files/read", "files/stat"),
        .. ToPaths("routing/findpeer", "routing/findprovs", "swarm/peers", "swarm/addrs", "stats/bw", "bitswap/stat", "bitswap/wantlist"),
    ];

    /// <summary>Rejects a request that could change the IPFS daemon. The preflight request of a browser executes nothing.</summary>
    public static void ThrowIfOther(RequestContext exchange)
    {
        if (exchange.Method != "OPTIONS" && !Paths.Contains(exchange.Target.RawPath))
            throw new ProxyException(403, "this peer has replicas.min_retention and forwards only reading commands; use another peer");
    }

    private static string[] ToPaths(params string[] commands) => Array.ConvertAll(commands, static command => "/api/v0/" + command);
}
