using Cluster.Consensus.Pinning;
using Cluster.Contracts;
using Cluster.Model;
using Libp2p;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Simulation.Tests.Clusters;

/// <summary>
/// One life of a peer of IPFS Cluster v1.1.6, which runs in place of the tracker and the features. It pins what the highest write
/// allocates to it, and unpins everything else at once. Its updates and its repinning are plain writes.
/// </summary>
internal sealed class OlderPeer(PeerProcess process)
{
    private static readonly TimeSpan PinTimeout = TimeSpan.FromSeconds(15);
    private static readonly TimeSpan RecoverInterval = TimeSpan.FromSeconds(20);

    private readonly Machine _machine = process.Machine;
    private readonly SimCluster _cluster = process.Machine.Cluster;
    private readonly OlderReplica _replica = new(process.Machine);
    private readonly Dictionary<Content, string> _versions = [];

    /// <summary>The pins in progress, each with the running time of its start.</summary>
    private readonly Dictionary<Content, TimeSpan> _pinning = [];
    private readonly HashSet<Content> _failed = [];

    private TimeSpan Now => _cluster.Scheduler.RunningTime;

    public async Task RunAsync()
    {
        foreach (var content in _cluster.AllContents)
            _versions[content] = _replica.GetVersion(content);
        process.Written += TrackChanges;
        for (var nextRecovery = Now; ; await Task.Delay(_cluster.Random.Seconds(0.1, 0.6), process.Clock, process.Killed))
        {
            if (Now >= nextRecovery && _machine.IsIpfsUp)
            {
                nextRecovery = Now + RecoverInterval;
                _cluster.AllContents.Where(IsAllocated).ToList().ForEach(BeginPin);
                await ExpireAsync();
            }

            _pinning.Keys.ToList().ForEach(Fetch);
        }
    }

    public V1.PinInfo GetStatus(Content content)
    {
        var status = _pinning.ContainsKey(content) ? V1.TrackerStatus.Pinning
            : _failed.Contains(content) ? V1.TrackerStatus.PinError
            : _replica.Find(content.Root.Cid) is null ? V1.TrackerStatus.Unpinned
            : !IsAllocated(content) ? V1.TrackerStatus.Remote
            : !_machine.IsIpfsUp ? V1.TrackerStatus.ClusterError
            : IsPinned(content) ? V1.TrackerStatus.Pinned
            : V1.TrackerStatus.UnexpectedlyUnpinned;
        return new()
        {
            Cid = content.Cid,
            Peer = _machine.Peer,
            IpfsPeerId = _machine.IpfsId,
            Status = status,
            Created = _replica.Find(content.Root.Cid)?.Timestamp.ToMessage(),
            Timestamp = process.Clock.GetUtcNow().ToMessage(),
        };
    }

    /// <summary>Stores the blocks of an upload. Nothing pins them before their record arrives.</summary>
    public Task ReceiveAsync(IReadOnlyList<V1.Block> sent, V1.UploadEnd end)
    {
        if (!_machine.IsIpfsUp)
            throw new IOException("the IPFS daemon does not respond");
        var root = _cluster.FindOrAddPiece(end.Roots.Single(), sent);
        foreach (var block in root.Blocks.Where(block => sent.Any(each => each.Data == block.Bytes)))
            _machine.Repo.Put(block);
        return Task.CompletedTask;
    }

    /// <summary>Runs <c>pin update</c>, which copies the whole pin with its metadata. Returns null if the source is not pinned.</summary>
    public async Task<Pin?> UpdateAsync(Ipld.Cid source, Content target)
    {
        if (_replica.Find(source) is not { } old)
            return null;
        var options = old.Options with { PinUpdate = source };
        var pin = old with { Cid = target.Root.Cid, Timestamp = GoTime.Now(process.Clock), Options = options };
        _cluster.OlderPeers.OnWriting(target);
        await _replica.PutAsync(pin);
        return pin;
    }

    public Task UnpinAsync(Content content) => _replica.RemoveAsync(content.Root.Cid);

    /// <summary>Repins from a peer whose pings have stopped. It asks no other peer, and may be the one that is cut off.</summary>
    public async Task RepinAsync(PeerId lost)
    {
        foreach (var content in _cluster.OlderPeers.Repins ? _cluster.Contents : [])
        {
            if (_replica.Find(content.Root.Cid) is not { } pin || !pin.IsAllocatedTo(lost) || pin.IsExpired(GoTime.Now(process.Clock)))
                continue;

            // The write can undo any call that it has not seen, and keeps no promise of ours.
            _cluster.Note("repins by v1.1.6", $"{_machine} repins {content}", content);
            _cluster.Oracle.GetLedger(content).Doubt();
            _cluster.OlderPeers.OnWriting(content);
            if (pin.Options.PinUpdate.IsDefined)
                await UpdateAsync(pin.Options.PinUpdate, content);
            else if (Allocate(pin, lost) is { } allocations)
                await _replica.PutAsync(pin with { Allocations = allocations, Timestamp = GoTime.Now(process.Clock) });
        }
    }

    /// <summary>Our peers leave the closest pins to it. It trusts its own clock, so here it waits for the end of the faults.</summary>
    private async Task ExpireAsync()
    {
        var isClosest = await process.Get<ClosestPeerSelector>().DetermineClosestAsync(process.Killed);
        foreach (var content in _cluster.IsRecovering ? _cluster.AllContents.ToList() : [])
        {
            if (isClosest(content.Root.Cid) && _replica.Find(content.Root.Cid)?.IsExpired(GoTime.Now(process.Clock)) == true)
                await UnpinAsync(content);
        }
    }

    private PeerId[]? Allocate(Pin pin, PeerId lost)
    {
        var (minimum, maximum) = pin.Options.Replication;
        PeerId[] usable = [.. process.Metrics.Latest("freespace").Select(metric => metric.Peer).Except([lost]).Order()];
        PeerId[] valid = [.. pin.Allocations!.Intersect(usable)];
        if (valid.Length >= minimum)
            return valid.Length > maximum ? valid[..maximum] : [.. pin.Allocations!];
        return usable.Length < minimum ? null : [.. valid.Union(usable).Take(maximum)];
    }

    private bool IsAllocated(Content content) => _replica.Find(content.Root.Cid)?.IsRemoteFor(_machine.Id) == false;

    private bool IsDirect(Content content) => content.HasMoreThanRoot && _replica.Find(content.Root.Cid) is { MaxDepth: 0 };

    private bool IsPinned(Content content) =>
        _machine.Repo.Pins.Contains(content) || (IsDirect(content) && _machine.Repo.DirectPins.Contains(content));

    private void TrackChanges()
    {
        foreach (var content in _cluster.AllContents)
        {
            var version = _replica.GetVersion(content);
            if (version == _versions.GetValueOrDefault(content, ""))
                continue;
            _versions[content] = version;
            if (IsAllocated(content))
                BeginPin(content);
            else
                Unpin(content);
        }
    }

    private void BeginPin(Content content)
    {
        _failed.Remove(content);
        if (!IsPinned(content))
            _pinning.TryAdd(content, Now);
    }

    private void Fetch(Content content)
    {
        var repo = _machine.Repo;
        var isDirect = IsDirect(content);
        var blocks = isDirect ? [content.Root] : content.Blocks;
        var isFound = blocks.All(block => repo.Has(block) || process.Connector.IsOffered(content, block));
        if (!_machine.IsIpfsUp || content.IsUnpinnable || !isFound)
        {
            if (Now - _pinning[content] > PinTimeout && _pinning.Remove(content))
                _failed.Add(content);
            return;
        }

        _pinning.Remove(content);
        Array.ForEach(blocks, repo.Put);
        repo.DirectPins.Remove(content);
        (isDirect ? repo.DirectPins : repo.Pins).Add(content);
        if (!isDirect)
            _cluster.Oracle.OnPinned(_machine, content);
    }

    /// <summary>An unpin that fails is never repeated.</summary>
    private void Unpin(Content content)
    {
        _pinning.Remove(content);
        _failed.Remove(content);
        if (!_machine.IsIpfsUp)
            return;
        var repo = _machine.Repo;
        var wasKept = _machine.Repo.Keeps(content);
        _cluster.Uploads.OnUnpinning(_machine, content);
        _cluster.Collections.OnGivenUp(_machine, content);
        repo.DirectPins.Remove(content);
        if (!repo.Pins.Remove(content))
            return;
        _cluster.OlderPeers.OnUnpinned(_machine, content, wasKept);
        if (_cluster.Random.OneIn(2))
            repo.CollectGarbage(fetching: []);
    }
}
