using Cluster.Consensus;
using Cluster.Consensus.CrdtReplication;
using Cluster.Pinset.CrdtStore;
using Crdt;
using Crdt.States;
using Ipld;
using Libp2p;

namespace Cluster.Simulation.Tests.Clusters;

/// <summary>Carries the heads, nodes and states of the CRDT over the simulated network.</summary>
internal sealed class SimReplication(PeerProcess process) : ICrdtNetwork, IStateExchange, ILegacyPeers
{
    private static readonly TimeSpan RetryDelay = TimeSpan.FromSeconds(1);

    private readonly SimCluster _cluster = process.Machine.Cluster;
    private readonly SimNetwork _network = process.Machine.Cluster.Network;

    public bool KnowsPeers => true;

    public bool IsServingTrustedPeer => false;

    public bool AreAllCurrent => Remembered.Count == 0;

    public IReadOnlyList<PeerId> Remembered => _cluster.OlderPeers.Ids;

    public void Announce(ReadOnlyMemory<byte> message)
    {
        if (_network.LosesAnnouncements?.Invoke(process.Machine) == true)
            return;
        _network.Traffic?.PublishHeads(process.Machine, message);
        _network.Broadcast(process, other =>
        {
            // Gossip is not reliable. The periodic broadcast makes up for it, but that wait would distort a count of messages.
            if (!_cluster.Random.OneIn(30) || _network.Traffic is not null || _network.IsGossipReliable)
                other.Crdt.HeadsAnnounced(process.Machine.Id, message);
            else
                NoteLostAnnouncement(other.Machine);
        });
    }

    public async Task<IReadOnlyList<byte[]>?> RequestHeadsAsync(CancellationToken cancellationToken)
    {
        List<byte[]> responses = [];
        await Task.WhenAll(GetSources().Select(async peer =>
        {
            if (await TryReachAsync(peer, cancellationToken) is not { } other)
                return;
            var heads = other.Crdt.CurrentHeads();
            responses.Add(heads.ToArray());
            if (!heads.IsEmpty)
                process.Crdt.HeadsAnnounced(peer, heads);
        }));
        return responses;
    }

    public async Task<ReadOnlyMemory<byte>> FetchAsync(Cid block, PeerId? announcedBy, CancellationToken cancellationToken)
    {
        while (true)
        {
            foreach (var other in _network.GetNeighbors(process).OrderBy(other => other.Machine.IsSlow))
            {
                if (await other.Crdt.Blocks.GetAsync(block, cancellationToken) is not { } bytes)
                    continue;
                _network.Traffic?.CountCall(process.Machine, announcedBy ?? other.Machine.Id, "nodes", block.Bytes.Length, [bytes.Length]);
                await Task.Delay(_network.GetLatency(process, other), process.Clock, cancellationToken);
                return bytes;
            }

            await Task.Delay(RetryDelay, process.Clock, cancellationToken);
        }
    }

    public PeerId[] GetSources() =>
        [.. _network.GetNeighbors(process).Select(other => other.Machine.Id).Except(Remembered).Where(process.Consensus.IsTrusted)];

    public async Task<BlockAvailability[]?> ProbeAsync(PeerId peer, MissingLink[] links, CancellationToken cancellationToken) =>
        await TryReachAsync(peer, cancellationToken) is { } other
            ? Array.ConvertAll(links, link => StateProtocol.GetAvailability(other.Consensus.State, link))
            : null;

    public async Task<int> DownloadAsync(PeerId peer, Func<int, byte[], Task> stage, CancellationToken cancellationToken)
    {
        var other = await TryReachAsync(peer, cancellationToken) ?? throw new IOException("the connection failed");
        List<byte[]> pages;
        try
        {
            using var snapshot = other.Consensus.State.CreateSnapshot();
            pages = [.. StateSource.ReadPages(new CrdtSnapshotReader(snapshot))];
        }
        catch (InvalidOperationException refusal)
        {
            // A peer that is merging a state itself resets the stream.
            throw new IOException(refusal.Message, refusal);
        }

        var verifier = new StateVerifier();
        foreach (var page in pages.TakeWhile(page => verifier.Accept(page)))
            await stage(verifier.Pages - 1, page);
        _cluster.Note("states merged", $"{process.Machine} merges the state of {other.Machine}");
        return verifier.Pages;
    }

    public Task<PeerId[]> FindBlockersAsync(CancellationToken cancellationToken) => Task.FromResult(Remembered.ToArray());

    public void AlertIfShutOut()
    {
        // No peer needs the deleted blocks.
    }

    private async Task<PeerProcess?> TryReachAsync(PeerId peer, CancellationToken cancellationToken)
    {
        try
        {
            return await _network.RequestAsync(process, peer, cancellationToken);
        }
        catch (ClusterException)
        {
            return null;
        }
    }

    private void NoteLostAnnouncement(Machine receiver)
    {
        _cluster.Count("lost announcements");
        _cluster.Trace($"  {receiver} misses an announcement of {process.Machine}");
    }
}
