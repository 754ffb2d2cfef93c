using Cluster.Consensus.Census;
using Cluster.Consensus.Placement;
using Cluster.Model;
using Libp2p;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.Tests.Placement;

/// <summary>Answers the coordinator's questions about the machines of a <see cref="RepairWorld"/>.</summary>
internal sealed class RepairCopies(RepairWorld world) : ICopyCensus, IMovePeers, ICopyConfirmer
{
    private const ulong PinBytes = 16 << 20;
    private const ulong StorageMax = 24 * PinBytes;

    public PinCensus Count(Pin pin, IReadOnlyCollection<PeerId> leaving)
    {
        var holders = world.Machines.Where(machine => pin.IsAllocatedTo(machine.Id) || machine.Has(pin.Cid));
        var copies = holders.Select(machine => new PeerCopy(machine.Id, GetState(machine))
        {
            Size = PinBytes,
            LacksSpace = machine.IsFull,
            IsReliable = machine.Has(pin.Cid) && !leaving.Contains(machine.Id),
        }).ToList();
        var (good, needed) = (world.Machines.Count(machine => machine.Has(pin.Cid)), pin.Options.Replication.Minimum);
        var count = new CopyCount(
            good >= needed ? PinHealth.Healthy : PinHealth.Degraded, good, needed, copies.Count(copy => copy.IsReliable),
            copies.Any(copy => leaving.Contains(copy.Peer)), copies.Any(CopyFacts.IsFaulty));
        return new(pin, count, copies);

        CopyState GetState(RepairMachine machine) => !machine.IsUp ? CopyState.Absent
            : pin.IsAllocatedTo(machine.Id) ? machine.Copies.GetValueOrDefault(pin.Cid, CopyState.Waiting) : CopyState.Retained;
    }

    public async Task<CensusSummary> TakeAsync(
        CensusQuery query, Func<PinCensus, ValueTask<bool>>? visit, CancellationToken cancellationToken)
    {
        var pins = query.Cids?.Order().Select(world.Coordinator.State.Find).OfType<Pin>() ?? world.Coordinator.Copies.List(query.After);
        foreach (var pin in pins.Select(pin => Count(pin, [.. query.Leaving])))
        {
            if (visit is not null && query.Filter?.Invoke(pin.Count) != false && !await visit(pin))
                break;
        }

        return new(new Dictionary<PinHealth, long>(), 0, []);
    }

    public Task<byte> GetRankAsync(PeerId peer, CancellationToken cancellationToken) => Task.FromResult<byte>(0);

    public Task<IReadOnlyList<bool>> ConfirmAsync(PeerId peer, IReadOnlyList<Pin> pins, CancellationToken cancellationToken) =>
        Task.FromResult<IReadOnlyList<bool>>([.. pins.Select(pin => world.Get(peer).Has(pin.Cid))]);

    public Task<IReadOnlyList<bool>> ConfirmForStopAsync(
        PeerId peer, IReadOnlyList<Pin> pins, V1.ConfirmCopiesRequest.Types.Stop terms, CancellationToken cancellationToken) =>
        ConfirmAsync(peer, pins, cancellationToken);

    public Task<IReadOnlyList<bool?>> ProbeAsync(PeerId peer, IReadOnlyList<Pin> pins, CancellationToken cancellationToken) =>
        Task.FromResult<IReadOnlyList<bool?>>([.. pins.Select(bool? (pin) => world.Get(peer).Has(pin.Cid))]);

    public Task<V1.RepoStatResponse?> GetRepoStatAsync(PeerId peer, CancellationToken cancellationToken) =>
        Task.FromResult(world.Flaw == RepairFlaw.SkipsShares
            ? null
            : new V1.RepoStatResponse { StorageMax = StorageMax, RepoSize = (ulong)world.Get(peer).Copies.Count * PinBytes });

    public void Link(PeerId peer)
    {
        // All machines that are up can fetch from each other.
    }
}
