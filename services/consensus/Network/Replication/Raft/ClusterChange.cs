using Cluster.Hosting.Workers;
using Cluster.Pinset;
using Cluster.Pinset.RaftStore;
using Libp2p;

namespace Cluster.Consensus.RaftReplication;

/// <summary>
/// Decides whether <c>--bootstrap</c> tells a peer that has data to change to another cluster. A unit keeps that option for years, so
/// the peer that it names may have been retired, and may even have started over as a cluster of its own. In doubt the peer stays.
/// </summary>
internal static class ClusterChange
{
    private static readonly TimeSpan ResponseTimeout = TimeSpan.FromSeconds(10);

    /// <summary>Asks the peers of the option for their cluster, unless one of them is known to be or to have been a member.</summary>
    /// <param name="state">The stored pinset.</param>
    /// <param name="members">The stored members.</param>
    /// <param name="bootstrap">The addresses of the option.</param>
    /// <param name="network">The options of the cluster's host, which does not run yet.</param>
    /// <param name="logger">Facility <c>raft</c>.</param>
    /// <param name="cancellationToken">Ends the requests.</param>
    internal static async Task<bool> IsWantedAsync(
        PinStore state, IReadOnlyList<PeerId> members, IReadOnlyList<Multiaddr> bootstrap, Libp2p.HostOptions network, ILogger logger,
        CancellationToken cancellationToken)
    {
        if (members.Count == 0 || bootstrap.Count == 0 || !bootstrap.All(address => address.PeerId is { } peer && IsStranger(peer)))
            return false;

        // A cluster gets its ID before its first change and its second member, so this peer has only been started.
        var local = new RaftPeerView(null, members) { Identity = RaftIdentityRows.Read(state) };
        if (members.Count == 1 && local.Identity == RaftIdentity.None && state.Totals.Sequence == 0)
            return true;

        // Under the peer's own ID, a host without the protocols of a cluster would be taken for a peer of v1.1.6.
        await using var host = new Libp2pHost(new Libp2p.HostOptions
        {
            Key = PrivateKey.GenerateEd25519(),
            Secret = network.Secret,
            Transports = network.Transports,
            Relay = network.Relay,
            Dns = network.Dns,
            Time = network.Time,
        });
        await host.StartAsync(cancellationToken);
        var views = await Task.WhenAll(bootstrap.Select(address => AskAsync(host, address, logger, cancellationToken)));
        return IsWanted(local, hasHadPins: state.Totals.Sequence > 0, [.. views.OfType<RaftPeerView>()]);

        bool IsStranger(PeerId peer) => !members.Contains(peer) && RaftStateRows.ReadLastWrite(state, peer) == default;
    }

    /// <summary>Decides by the answers. Does no I/O.</summary>
    internal static bool IsWanted(RaftPeerView local, bool hasHadPins, IReadOnlyList<RaftPeerView> answers)
    {
        // A first peer that has not been used yet has no ID. Only a peer with nothing to lose follows it.
        var identified = answers.Where(answer => answer.Identity.ClusterId != 0 || (!hasHadPins && answer.Leader is not null)).ToList();

        // Members that count on each other do not follow a peer that is alone, which is what a retired one becomes.
        return identified.TrueForAll(IsOther) && identified.Exists(answer => local.Members.Count == 1 || answer.Members.Count > 1);

        bool IsOther(RaftPeerView answer) => local.Identity.ClusterId != 0 && answer.Identity.ClusterId != 0
            ? answer.Identity.ClusterId != local.Identity.ClusterId
            : !answer.Members.Any(local.Members.Contains);
    }

    private static async Task<RaftPeerView?> AskAsync(
        Libp2pHost host, Multiaddr address, ILogger logger, CancellationToken cancellationToken)
    {
        using var deadline = new Deadline(ResponseTimeout, host.Options.Time, cancellationToken);
        try
        {
            var peer = (await host.DialAsync(address, deadline.Token)).RemotePeer;
            var response = await RaftCallProtocol.CallAsync(host, peer, RaftCall.Describe, RaftPeerView.WithIdentity, deadline.Token);
            return RaftPeerView.Parse(response.Text);
        }
        catch (Exception error) when (error is IOException or TimeoutException or OperationCanceledException)
        {
            cancellationToken.ThrowIfCancellationRequested();
            RaftStartLog.NotAsked(logger, address, error.Message);
            return null;
        }
    }
}
