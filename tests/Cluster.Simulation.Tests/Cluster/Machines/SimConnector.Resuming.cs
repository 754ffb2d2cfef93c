using Cluster.Connector.Resuming;
using Cluster.Contracts;
using Cluster.Contracts.V1;
using Ipld;
using KuboRpc;

namespace Cluster.Simulation.Tests.Clusters;

// Beside a peer's own Kubo, the product continues the fetches that were interrupted. Here each is large enough for that.
internal sealed partial class SimConnector : IResumingKubo
{
    /// <summary>Only versions have several leaves. A follower may lie, for which its IPFS daemon stores none.</summary>
    private bool ContinuesFetches => _cluster.Has(RunFeature.OwnKubo) && _cluster.HasVersions && !_machine.IsFollower;

    long? IResumingKubo.GetFileSize(Multihash block) =>
        _machine.Repo.Blocks.FirstOrDefault(stored => stored.Cid.Multihash == block)?.Size;

    async Task<bool> IResumingKubo.TryFetchAsync(Cid block, CancellationToken cancellationToken)
    {
        var (wanted, start) = (_cluster.FindBlock(block), process.Clock.GetTimestamp());
        while (!ReachRepo().Has(wanted))
        {
            if (process.Clock.GetElapsedTime(start) > PinTimeout)
                return false;
            var contents = _cluster.AllContents.Where(content => content.Blocks.Contains(wanted)).ToList();
            var source = contents.Find(content => IsOffered(content, wanted));
            if (_cluster.Slowness.IsActive && source is not null)
                await _cluster.Slowness.FetchAsync(process, wanted, progress: null, cancellationToken);
            await Task.Delay(_machine.ExtraFetchTime, process.Clock, cancellationToken);
            await SearchAsync(source ?? contents[0], wanted, cancellationToken);
        }

        return true;
    }

    async Task<string?> IResumingKubo.HealAsync(Cid block, Cid pin, CancellationToken cancellationToken)
    {
        var request = new FetchBlockRequest { Block = new() { Cid = block.ToByteString(), Pin = pin.ToByteString() } };
        var peers = new ClusterScrubService.ClusterScrubServiceClient(process.Channel);
        if (!(await peers.FetchBlockAsync(request, cancellationToken: cancellationToken)).HasData)
            return $"no reachable peer has a good copy of block {block}";
        ReachRepo().Replace(_cluster.FindBlock(block));
        _cluster.Oracle.OnBlocksChanged();
        return null;
    }

    async Task IResumingKubo.PutPinnedAsync(KuboBlock node, CancellationToken cancellationToken)
    {
        await ((IKuboStore)this).PutBlockAsync(node, cancellationToken);
        ReachRepo().Anchors[node.Cid] = GetBlocks(node.Cid);
        await Task.Delay(_cluster.Random.Seconds(0.1, 0.5), process.Clock, cancellationToken);
    }

    private PinResumer? CreateResumer()
    {
        var logger = new SimLogger(process);
        var fetches = new LongFetches(Path.Combine(_machine.Folder, "long-fetches"), logger);
        return ContinuesFetches ? new(this, this, fetches, Records, Deleter, process.Clock, logger) { MinBlocks = 1 } : null;
    }

    /// <summary>An update from an anchor looks at no block, so the product must have seen them all.</summary>
    private void CheckContinuedFetch(KuboPinRequest request, Content content)
    {
        if (request.UpdateFrom is not { } source || !ReachRepo().Anchors.ContainsKey(source))
            return;
        _cluster.Count("fetches that were continued");
        if (!content.Blocks.All(block => block == content.Root || ReachRepo().Has(block)))
            _cluster.Fail($"check 37: {_machine} pins {content} without a walk, although it lacks a block", content);
    }
}
