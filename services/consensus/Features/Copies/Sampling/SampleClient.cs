using Cluster.Consensus.PeerCalls;
using Cluster.Consensus.Replication;
using Cluster.Contracts;
using Cluster.Model;
using Libp2p;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.Copies;

/// <summary>Obtains the samples that must back the confirmations of a follower. Thread-safe.</summary>
public sealed class SampleClient(IPeerCalls calls, IConsensus consensus, FollowerSampler sampler, Random random)
{
    /// <summary>Returns those of the pins that a peer has confirmed for which its word counts.</summary>
    public async Task<IReadOnlyList<Pin>> ListProvenAsync(PeerId peer, IReadOnlyList<Pin> pins, CancellationToken cancellationToken)
    {
        if (pins.Count == 0 || peer == calls.LocalPeer || consensus.IsTrusted(peer))
            return pins;
        if (sampler.Covers(peer) && await sampler.ListProvenAsync(peer, pins, cancellationToken) is { } proven)
            return proven;
        return await AskTrustedPeersAsync(peer, pins, cancellationToken);
    }

    /// <summary>A follower shows its copies only to the peers that it trusts, so one of those takes the sample.</summary>
    private async Task<IReadOnlyList<Pin>> AskTrustedPeersAsync(
        PeerId follower, IReadOnlyList<Pin> pins, CancellationToken cancellationToken)
    {
        var members = await consensus.PeersAsync(cancellationToken);
        PeerId[] trusted = [.. members.Where(peer => peer != calls.LocalPeer && consensus.IsTrusted(peer))];
        random.Shuffle(trusted);
        var request = new V1.SampleCopiesRequest
        {
            Follower = follower.ToByteString(),
            Copies = { pins.Select(ConfirmationClient.ToCopy) },
        };
        var areAllOlder = trusted.Length > 0;
        foreach (var peer in trusted)
        {
            var result = await calls.CallAsync(peer, SampleHandler.Method, request, cancellationToken);
            if (result.Succeeded)
                return [.. pins.IntersectBy(result.Value.ProvenCids, static pin => pin.Cid.ToByteString())];
            areAllOlder &= result.Error.Kind == PeerFailure.Unsupported;
        }

        // Older peers take no samples, and waiting for one would fill the disks of their followers.
        return areAllOlder ? pins : [];
    }
}
