using System.Collections.Concurrent;
using Cluster.Consensus.Clients;
using Cluster.Consensus.Status;
using Cluster.Hosting.Workers;
using Libp2p;

namespace Cluster.Consensus.PinningService;

/// <summary>
/// Finds the addresses of IPFS daemons for users. Peers publish public addresses with their pings, as v1.1.6 does; where there are none, the
/// daemons are asked. Thread-safe.
/// </summary>
public sealed class DelegateSelector(PinInfoBuilder reports, IIpfsConnector daemon, IRemotePeers remote, LocalPeer self, TimeProvider timeProvider)
{
    private const int MaxPeers = 20;

    private static readonly TimeSpan CacheTtl = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan QueryTimeout = TimeSpan.FromSeconds(2);

    private readonly ConcurrentDictionary<PeerId, (long Time, IReadOnlyList<string> Addresses)> _asked = new();

    /// <summary>Addresses of the daemons of some peers, 20 at most.</summary>
    public async ValueTask<IReadOnlyList<string>> SelectAsync(IReadOnlyList<PeerId> peers, CancellationToken cancellationToken)
    {
        var published = Delegates.Choose(peers.SelectMany(peer => reports.IdentityOf(peer).IpfsPeerAddresses));
        if (published.Count > 0)
            return published;
        var asked = await Task.WhenAll(peers.Take(MaxPeers).Select(peer => QueryAsync(peer, cancellationToken).AsTask()));
        return Delegates.Choose(asked.SelectMany(static addresses => addresses));
    }

    private async ValueTask<IReadOnlyList<string>> QueryAsync(PeerId peer, CancellationToken cancellationToken)
    {
        if (_asked.TryGetValue(peer, out var known) && timeProvider.GetElapsedTime(known.Time) < CacheTtl)
            return known.Addresses;
        IReadOnlyList<string> addresses = [];
        using var deadline = new Deadline(QueryTimeout, timeProvider, cancellationToken);
        try
        {
            addresses = [.. (await (peer == self.Id ? daemon : remote.DaemonOf(peer)).IdAsync(deadline.Token)).Addresses];
        }
        catch (Exception e) when (e is ClusterException or OperationCanceledException && !cancellationToken.IsCancellationRequested)
        {
            // Delegates are hints: the request is answered without those of a peer that does not answer.
        }

        _asked[peer] = (timeProvider.GetTimestamp(), addresses);
        return addresses;
    }
}
