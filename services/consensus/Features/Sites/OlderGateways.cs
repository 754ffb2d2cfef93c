using Cluster.Consensus.Metrics;
using Cluster.Consensus.PeerCalls;
using Cluster.Consensus.Replication;
using Libp2p;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.Sites;

/// <summary>Finds the peers whose release knows neither the style <c>web</c> nor the hosts of versions. Thread-safe.</summary>
internal sealed class OlderGateways(IConsensus consensus, IPeerCalls calls, MetricCache metrics)
{
    private const int MaxNamed = 5;

    /// <summary>The call carries nothing. Only whether a peer has the protocol counts.</summary>
    public static PeerMethod<V1.Empty, V1.Empty> Method { get; } = new()
    {
        Protocol = "/cluster-micro/site-styles/1.0.0",
        Request = FrameCodec.Of(V1.Empty.Parser),
        Response = FrameCodec.Of(V1.Empty.Parser),
        MaxResponseBytes = 1 << 10,
        MaxStreamsPerPeer = 4,
        Timeout = TimeSpan.FromSeconds(1),
        Access = PeerAccess.Anyone,
    };

    public static Task<V1.Empty> HandleAsync(PeerId caller, V1.Empty request, CancellationToken cancellationToken) =>
        Task.FromResult(request);

    /// <summary>Returns a warning that names such peers among the trusted and connected ones; null if there are none.</summary>
    public async Task<string?> WarnAsync(CancellationToken cancellationToken)
    {
        var peers = (await consensus.PeersAsync(cancellationToken))
            .Where(peer => peer != calls.LocalPeer && consensus.IsTrusted(peer) && calls.IsConnected(peer));
        var results = await calls.CallAllAsync(peers, Method, new V1.Empty(), cancellationToken);
        string[] older =
            [.. results.Where(static each => each.Result.Error?.Kind == PeerFailure.Unsupported).Select(each => Name(each.Peer))];
        if (older.Length == 0)
            return null;
        var names = string.Join(", ", older.Order(StringComparer.Ordinal).Take(MaxNamed)) + (older.Length > MaxNamed ? ", ..." : "");
        return $"some peers run an older release ({names}). "
            + "Their content gateways serve every site in the style ipfs, and serve no previews";
    }

    private string Name(PeerId peer) =>
        metrics.PingOf(peer).PeerName is { Length: > 0 } name ? SiteSettingsRule.Shorten(name) : peer.ToString();
}
