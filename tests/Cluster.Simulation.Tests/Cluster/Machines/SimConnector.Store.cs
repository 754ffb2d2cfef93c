using System.Runtime.CompilerServices;
using Ipld;
using KuboRpc;

namespace Cluster.Simulation.Tests.Clusters;

// The requests by which the product's Deleter keeps and deletes content. The oracles learn of each pin that goes.
internal sealed partial class SimConnector : IKuboStore
{
    bool IKuboStore.IsUnpinDisabled => false;

    Task<string?> IKuboStore.GetPinNameAsync(Cid cid, bool direct, CancellationToken cancellationToken) =>
        Task.FromResult(FindPin(cid) == (direct ? KuboPinStatus.Direct : KuboPinStatus.Recursive) ? "" : null);

    Task<KuboPinStatus> IKuboStore.FindPinAsync(Cid cid, int maxDepth, CancellationToken cancellationToken) =>
        Task.FromResult(FindPin(cid));

    Task<Cid[]> IKuboStore.FindStoredAsync(Cid[] blocks, CancellationToken cancellationToken) =>
        Task.FromResult(Array.FindAll(blocks, IsStored));

    Task<HashSet<Cid>> IKuboStore.FindMissingBlocksAsync(IEnumerable<Cid> blocks, CancellationToken cancellationToken) =>
        Task.FromResult(blocks.Where(cid => !IsStored(cid)).ToHashSet());

    Task<StoredNode?> IKuboStore.ReadStoredNodeAsync(Cid cid, CancellationToken cancellationToken)
    {
        var below = GetBlocks(cid).Where(block => block.Cid != cid);
        return Task.FromResult(IsStored(cid) ? new StoredNode([.. below.Select(block => AsRaw(block.Cid))]) : null);
    }

    Task IKuboStore.PutBlockAsync(KuboBlock block, CancellationToken cancellationToken)
    {
        var links = DagPbNode.Decode(block.Data.Span).Links.Select(link => link.Cid).ToList();
        ReachRepo().Nodes[block.Cid] = [.. links.SelectMany(GetBlocks)];
        if (links.Exists(link => FindOrNull(link) is { IsUnpinnable: true }))
            ReachRepo().UnpinnableNodes.Add(block.Cid);
        return Task.CompletedTask;
    }

    /// <summary>The time that the IPFS daemon needs for a collection. Without one, no other service learns that it collects.</summary>
    public TimeSpan CollectionTime { get; set; }

    /// <summary>Whether such a collection is running.</summary>
    public bool IsCollecting { get; private set; }

    async IAsyncEnumerable<RepoGcItem> IKuboStore.RepoGcAsync(bool isLimited, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        if (CollectionTime > TimeSpan.Zero)
        {
            IsCollecting = true;
            _healthChanged.Set();
            try
            {
                await Task.Delay(CollectionTime, process.Clock, cancellationToken);
            }
            finally
            {
                // As in the product, the end is reported after the result has been noted.
                _ = EndCollectionAsync();
            }
        }

        _cluster.Collections.CheckCollection(
            _machine, () => _cluster.Deletions.CheckCollection(_machine, () => ReachRepo().CollectGarbage(fetching: [])));
        yield break;

        async Task EndCollectionAsync()
        {
            await _cluster.Scheduler.DelayAsync(TimeSpan.FromSeconds(1));
            IsCollecting = false;
            _healthChanged.Set();
        }
    }

    Task IKuboStore.UnpinAsync(Cid cid, CancellationToken cancellationToken)
    {
        if (FindOrNull(cid) is not { } content)
            return Task.FromResult(ReachRepo().Anchors.Remove(cid));
        var repo = ReachRepo();
        if (repo.DirectPins.Remove(content))
            _cluster.Oracle.OnRootUnpinned(_machine, content);

        // While a pin is narrowed, a pin of the raw block keeps its root. The oracles take that for the direct pin.
        if (repo.Anchors.ContainsKey(Cid.CreateV1(Multicodec.Raw, cid.Multihash)))
        {
            repo.DirectPins.Add(content);
            _cluster.Count("pins that became direct");
        }

        _cluster.Graces.OnUnpinning(_machine, content);
        _cluster.Collections.OnGivenUp(_machine, content);
        _cluster.Uploads.OnUnpinning(_machine, content);
        _cluster.Volunteers.OnUnpinning(_machine, content);
        RemovePin(content);

        // Kubo may also collect by itself, and at the worst moment.
        if (_cluster.Random.OneIn(2))
            repo.CollectGarbage(fetching: []);
        return Task.CompletedTask;
    }

    /// <summary>Removes the pin or the anchor of an upload. The oracles learn of it only if the content is no longer kept.</summary>
    Task<bool> IKuboStore.TryRemovePinAsync(Cid cid, CancellationToken cancellationToken)
    {
        var repo = ReachRepo();
        var wasPinned = FindPin(cid) != KuboPinStatus.Unpinned;
        var entry = Records.Journal.GetAll().FirstOrDefault(each => each.Pin == cid);
        var content = FindOrNull(entry?.Root ?? cid);
        var wasKept = content is not null && repo.Secures(content);
        if (content is not null)
            _cluster.Collections.OnGivenUp(_machine, content);
        _unpins++;
        repo.Anchors.Remove(cid);
        repo.Pins.RemoveWhere(each => each.Root.Cid == cid);
        repo.Uploads.RemoveWhere(each => each.Root.Cid == cid);
        _cluster.Oracle.OnBlocksChanged();
        if (wasKept && !repo.Secures(content!))
            _cluster.Uploads.OnSwept(_machine, content!, entry?.UploadId);
        return Task.FromResult(wasPinned);
    }

    // The steps of healing have a simulation of their own.
    Task IKuboStore.LinkFileAsync(Cid cid, string path, CancellationToken cancellationToken) => throw new NotSupportedException();

    Task IKuboStore.RemoveFileAsync(string path, CancellationToken cancellationToken) => throw new NotSupportedException();

    Task<byte[]?> IKuboStore.ReadLocalBlockAsync(Cid cid, CancellationToken cancellationToken) => throw new NotSupportedException();

    IAsyncEnumerable<Cid> IKuboStore.RemoveCorruptBlocksAsync(CancellationToken cancellationToken) => throw new NotSupportedException();

    Task<IReadOnlyList<(Cid Block, Cid? Pin)>> IKuboStore.RemoveBlocksAsync(IEnumerable<Cid> blocks, CancellationToken cancellationToken) =>
        throw new NotSupportedException();

    private static Cid AsRaw(Cid cid) => Cid.CreateV1(Multicodec.Raw, cid.Multihash);

    private bool IsStored(Cid cid) => ReachRepo().Nodes.ContainsKey(cid) || FindStoredBlock(cid) is not null;

    private SimBlock? FindStoredBlock(Cid cid) => ReachRepo().Blocks.FirstOrDefault(block => block.Cid.Multihash == cid.Multihash);

    private Content? FindOrNull(Cid cid) => _cluster.AllContents.FirstOrDefault(content => content.Root.Cid == cid);

    /// <summary>Returns the blocks below a CID. The anchors of a disk that was replaced are unknown.</summary>
    private SimBlock[] GetBlocks(Cid cid) => ReachRepo().Nodes.GetValueOrDefault(cid) ?? FindOrNull(cid)?.Blocks
        ?? (cid.Codec == Multicodec.Raw && !IsAnchorNode(cid) ? [_cluster.FindBlock(cid)] : []);

    private bool IsAnchorNode(Cid raw) => ReachRepo().Nodes.ContainsKey(Cid.CreateV1(Multicodec.DagPb, raw.Multihash));

    private KuboPinStatus FindPin(Cid cid) =>
        ReachRepo().Anchors.ContainsKey(cid) || ReachRepo().Pins.Any(content => content.Root.Cid == cid) ? KuboPinStatus.Recursive
        : ReachRepo().DirectPins.Any(content => content.Root.Cid == cid) ? KuboPinStatus.Direct
        : KuboPinStatus.Unpinned;

    /// <summary>Makes a direct pin, unless a recursive one satisfies it.</summary>
    private void PinRoot(Content content)
    {
        if (ReachRepo().Pins.Contains(content))
            return;
        ReachRepo().DirectPins.Add(content);
        _cluster.Note("direct pins", $"  {_machine} pins the root of {content}", content);
    }

    private void RemovePin(Content content)
    {
        var repo = ReachRepo();
        var wasKept = ReachRepo().Keeps(content);
        _unpins++;
        repo.Uploads.Remove(content);
        if (repo.Pins.Remove(content))
            _cluster.Oracle.OnUnpinned(_machine, content, wasKept);

        // A later pin is a new copy. If it reuses the rotten block, that is rot which no scrub has found yet.
        if (repo.UnreadDamage.Remove(content) && !repo.LastChecks.GetValueOrDefault(content))
            repo.LastChecks.Remove(content);
    }
}
