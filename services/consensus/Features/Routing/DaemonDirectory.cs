using Cluster.Consensus.Clients;
using Cluster.Consensus.Metrics;
using Cluster.Hosting;
using Cluster.Hosting.Workers;
using Libp2p;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.Routing;

/// <summary>
/// Knows the ID and the addresses of each peer's IPFS daemon. A peer is asked once a minute at most, however many readers there are.
/// Thread-safe.
/// </summary>
internal sealed class DaemonDirectory(
    PeerId localPeer, LocalPeer local, IRemotePeers peers, MetricCache metrics, TimeProvider time, ILogger logger)
{
    private const int MaxAddresses = 32;

    private static readonly TimeSpan CallTimeout = TimeSpan.FromSeconds(2);

    private readonly Lock _lock = new();
    private readonly ExpiringCache<PeerId, Task<V1.IpfsId?>> _answers = new(TimeSpan.FromMinutes(1), time);

    /// <summary>Returns null if the peer has never told the ID of its daemon.</summary>
    public async Task<V1.IpfsId?> FindAsync(PeerId peer, CancellationToken cancellationToken)
    {
        Task<V1.IpfsId?>? answer;
        lock (_lock)
        {
            if (!_answers.TryGet(peer, out answer))
                _answers.Set(peer, answer = AskAsync(peer), time.GetTimestamp());
        }

        // A ping has the addresses too, but it omits loopback, which is all that a cluster on one machine has.
        var ping = metrics.PingOf(peer);
        return await answer.WaitAsync(cancellationToken) ?? (ping.IpfsId.Length > 0 ? Describe(ping.IpfsId, ping.IpfsAddresses) : null);
    }

    private static V1.IpfsId Describe(string id, IEnumerable<string> addresses) => new()
    {
        Id = id,
        Addresses =
        {
            addresses.Take(MaxAddresses)
                .Select(static text => Multiaddr.TryParse(text, out var address, out _) ? address.WithoutPeer().ToString() : null)
                .OfType<string>(),
        },
    };

    /// <summary>Returns null if the peer or its daemon does not respond. The call is shared, so no single reader cancels it.</summary>
    private async Task<V1.IpfsId?> AskAsync(PeerId peer)
    {
        await Task.Yield();
        using var deadline = new Deadline(CallTimeout, time, CancellationToken.None);
        try
        {
            var info = peer == localPeer ? await local.DescribeAsync(deadline.Token) : await peers.IdAsync(peer, deadline.Token);
            return info.Ipfs is { Id.Length: > 0, Addresses.Count: > 0 } daemon ? Describe(daemon.Id, daemon.Addresses) : null;
        }
        catch (Exception error) when (Failures.IsExpected(error))
        {
            RoutingLog.DaemonUnknown(logger, peer, error.Message);
            return null;
        }
    }
}
