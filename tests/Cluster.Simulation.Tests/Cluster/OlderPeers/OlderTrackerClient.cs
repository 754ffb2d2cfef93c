using System.Runtime.CompilerServices;
using Cluster.Consensus.Clients;
using Cluster.Contracts.V1;
using Ipld;
using Libp2p;

namespace Cluster.Simulation.Tests.Clusters;

/// <summary>Asks a peer of v1.1.6 for its statuses, which are all that it tells about its copies.</summary>
internal sealed class OlderTrackerClient(SimCluster cluster, SimPeerLinks links, PeerId peer) : IPinTracker
{
    public async ValueTask<PinInfo> StatusAsync(Cid cid, ulong atLeastSequence, CancellationToken cancellationToken) =>
        (await ReadAsync(cluster.AllContents.Where(content => content.Root.Cid == cid), cancellationToken)).Single();

    public async IAsyncEnumerable<PinInfoPage> StatusAllAsync(
        int statusMask, ulong atLeastSequence, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        var statuses = await ReadAsync(cluster.AllContents, cancellationToken);
        statuses.RemoveAll(each => each.Status == TrackerStatus.Unpinned || (statusMask != 0 && ((int)each.Status & statusMask) == 0));
        yield return PinInfoPage.From(new() { Items = { statuses } });
    }

    // No simulated user calls "recover".
    public ValueTask<PinInfo> RecoverAsync(Cid cid, ulong atLeastSequence, CancellationToken cancellationToken) =>
        throw new NotSupportedException();

    public IAsyncEnumerable<PinInfoPage> RecoverAllAsync(ulong atLeastSequence, CancellationToken cancellationToken) =>
        throw new NotSupportedException();

    private async Task<List<PinInfo>> ReadAsync(IEnumerable<Content> contents, CancellationToken cancellationToken)
    {
        List<PinInfo> statuses = [];
        await links.CallAsync(peer, Collect, cancellationToken);
        return statuses;

        Task Collect(PeerProcess server)
        {
            statuses.AddRange(contents.Select(server.Older!.GetStatus));
            return Task.CompletedTask;
        }
    }
}
