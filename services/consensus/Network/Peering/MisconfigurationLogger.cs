using System.Net;
using Libp2p;
using Microsoft.Extensions.Logging;

namespace Cluster.Consensus.Peering;

/// <summary>Logs what only an operator can put right: machines that connect with another secret, and those that share an identity.</summary>
internal sealed class MisconfigurationLogger(PeerId self, TimeProvider time, ILogger logger) : IHostObserver
{
    private readonly WarningThrottle<IPAddress> _strangers = new(time);
    private readonly WarningThrottle<PeerId> _copies = new(time);

    /// <summary>Returns the machines that were logged lately for another secret.</summary>
    public IReadOnlyList<IPAddress> GetStrangers() => _strangers.GetRecent();

    public void OnInboundFailed(Multiaddr remote, DialFailure failure, string reason)
    {
        if (failure == DialFailure.OtherNetwork && remote.Ip is { } machine && _strangers.TryPass(machine))
            PeeringLog.Stranger(logger, remote);
    }

    public void OnIdentityShared(PeerId peer, IReadOnlyList<Multiaddr> addresses)
    {
        if (!_copies.TryPass(peer))
            return;
        var places = string.Join(", ", addresses);
        if (peer == self)
            PeeringLog.OwnIdentityShared(logger, places);
        else
            PeeringLog.IdentityShared(logger, peer, places);
    }
}
