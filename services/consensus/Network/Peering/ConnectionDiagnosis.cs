using Cluster.Contracts.V1;
using Cluster.Hosting.Configuration;
using Libp2p;
using static System.FormattableString;

namespace Cluster.Consensus.Peering;

/// <summary>Finds the reasons why the local peer does not work with others: ports, secrets and clocks.</summary>
internal sealed class ConnectionDiagnosis(PeeringManager peering)
{
    private const int MaxDials = 32;
    private const int MaxClocks = 100;
    private const string SecretCure = "give both the same cluster.secret; \"ipfs-cluster-service invite\" passes it to a new machine";

    private Libp2pHost Host => peering.Network.Host;

    public async Task<IReadOnlyList<Finding>> RunAsync(IReadOnlyList<PeerId> members, CancellationToken cancellationToken)
    {
        var unconnected = members.Union(peering.Peerstore.GetByPriority()).Where(peer => peer != Host.Id && !Host.IsConnected(peer));
        var errors = await Task.WhenAll(unconnected.Take(MaxDials).Select(peer => DialAsync(peer, cancellationToken)));
        return
        [
            .. errors.OfType<DialException>().Select(error => Describe(error, members.Contains(error.Peer))),
            .. peering.Network.Misconfigurations.GetStrangers().Select(static machine => Findings.Create(
                "secret", $"{machine} has tried to connect with another secret", "if it should be a member, " + SecretCure, isNote: true)),
            .. peering.Metrics.GetWrongClocks().Take(MaxClocks).Select(static clock => Findings.Create(
                "clocks",
                Invariant($"the clock of {clock.Peer} is {clock.Behind.Duration().TotalMinutes:0.#} minutes ")
                + (clock.Behind > TimeSpan.Zero ? "behind this machine's" : "ahead of this machine's"),
                "synchronize the clocks of both machines: \"timedatectl set-ntp true\"")),
        ];
    }

    private async Task<DialException?> DialAsync(PeerId peer, CancellationToken cancellationToken)
    {
        try
        {
            await Host.DialAsync(peer, peering.Peerstore.AddressesOf(peer), cancellationToken);
            return null;
        }
        catch (DialException error)
        {
            return error;
        }
    }

    private Finding Describe(DialException error, bool isMember)
    {
        // The peerstore also names machines that were retired.
        var isNote = !isMember && !peering.Peerstore.IsConfigured(error.Peer) && Host.ConnectedPeers.Count > 0;

        // Peers announce loopback too, where the local peer responds in their place.
        var remote = error.Attempts.Where(static attempt => !attempt.Address.IsLoopback).ToList();
        var attempts = remote.Count > 0 ? remote : error.Attempts;
        if (attempts.FirstOrDefault(static attempt => attempt.Failure == DialFailure.OtherNetwork) is { } foreign)
            return Findings.Create("secret", $"peer {error.Peer} at {foreign.Address} has another secret", SecretCure, isNote);
        var reasons = string.Join("; ", attempts.Take(4).Select(static attempt => $"{attempt.Address}: {attempt.Reason}"));
        return Findings.Create(
            "ports",
            $"peer {error.Peer} cannot be reached ({(reasons.Length > 0 ? reasons : error.Message)})",
            error.Failure == DialFailure.NoAddresses
                ? "start this peer once with --bootstrap and an address from \"ipfs-cluster-ctl id\" on that machine"
                : "start that peer, and open its TCP port (9096 by default) in the firewalls between the machines",
            isNote);
    }
}
