using Cluster.Contracts.V1;
using Grpc.Core;
using Api = Cluster.Contracts.Api.V1;
using ClusterClient = Cluster.Contracts.V1.Cluster.ClusterClient;

namespace Cluster.Simulation.Tests.Clusters;

// The administrator's calls for sharded files, and purges.
internal sealed partial class Users
{
    /// <summary>The time in which a tracker that is well carries out a purge.</summary>
    private static readonly TimeSpan PurgeDelay = TimeSpan.FromSeconds(1);

    /// <summary>Uploads a file as the gateway's adder does: shard by shard, then the list, and the root last.</summary>
    public Task AddShardedAsync() => CallAsync("sharded adds", PickFile(isUnused: !_random.OneIn(4)), async (file, calls) =>
    {
        var (peer, options) = (calls[0].Peer, PickOptions());
        calls[0].Text = $"{Wish.Administrator} adds {file} in shards with {Describe(options)}";
        List<BlockAllocateResponse> allocations = [];
        foreach (var _ in file.Shards)
            allocations.Add(await new ClusterClient(peer.Channel).BlockAllocateAsync(new BlockAllocateRequest { Options = options }));
        if (!peer.Machine.IsIpfsUp || allocations.Exists(allocation => FindDestinations(peer, allocation) is null))
            throw new RpcException(new Status(StatusCode.FailedPrecondition, "a destination of the blocks is away"));
        try
        {
            AddWishes(file, calls, await UploadAsync(peer, file, options, allocations));
        }
        catch (RpcException error)
        {
            // Some shards may have been committed.
            throw new RpcException(new Status(StatusCode.Unknown, error.Status.Detail));
        }
    });

    public Task ChangeShardedAsync() => ChangeAsync(PickFile(isUnused: false));

    /// <summary>Unpins a sharded file. At times it is then changed through a peer that has not heard of that, if there is one.</summary>
    public async Task UnpinShardedAsync()
    {
        var file = PickFile(isUnused: false);
        await UnpinAsync(file);
        for (var tries = _random.OneIn(3) ? 0 : 5; tries > 0 && !_oracle.GetLedger(file.Root).IsWanted; tries--)
            await ChangeAsync(file);
    }

    /// <summary>Pins a sharded file by its CID. Most calls only give it a new name.</summary>
    private Task ChangeAsync(ShardedFile changed) => CallAsync("changes of sharded files", changed, async (file, calls) =>
    {
        var options = _random.OneIn(3) ? PickOptions() : new PinOptions { Name = $"name {_random.Next(100)}" };
        calls[0].Text = $"{Wish.Administrator} pins {file} again";
        if (calls[0].Peer.Consensus.State.Find(file.Root.Root.Cid) is null)
            throw new RpcException(new Status(StatusCode.NotFound, "the peer does not list it"));
        var pin = await new ClusterClient(calls[0].Peer.Channel).PinAsync(new PinRequest { Cid = file.Root.Cid, Options = options });
        if (pin.Type != PinType.Meta)
            throw new RpcException(new Status(StatusCode.Unknown, "a removal came first, so it is now a pin of the whole file"));
        AddWishes(file, calls, pin);
    });

    private Task UnpinAsync(ShardedFile unpinned) => CallAsync("unpins of sharded files", unpinned, (file, calls) =>
    {
        var peer = calls[0].Peer;
        calls[0].Text = $"{Wish.Administrator} unpins {file}";

        // Shards stay if the peer cannot read the list of this file or of another one.
        file.MayLeaveShards |= cluster.Files.Any(each => peer.Consensus.State.Contains(each.Root.Root.Cid)
            && !(peer.Machine.IsIpfsUp && peer.Machine.Repo.Keeps(each.List)));
        Func<Task> unpin = () => new ClusterClient(peer.Channel).UnpinAsync(new UnpinRequest { Cid = file.Root.Cid }).ResponseAsync;
        return calls.Aggregate(unpin, (inner, call) => () => call.RemoveAsync(GetParty(file, call), inner))();
    });

    public Task RestoreShardedAsync() => CallAsync("restores of sharded files", PickFile(isUnused: false, false), async (file, calls) =>
    {
        calls[0].Text = $"{Wish.Administrator} restores {file}";
        var checkConfirmed = cluster.Shards.BeginRestore(calls[0].Peer, file.Shards);
        var root = await ConnectRemoved(calls[0].Peer).RestorePinAsync(new() { Cid = file.Root.CidText });
        if (root.Pin.Type != Api.PinType.Meta)
            throw new RpcException(new Status(StatusCode.Unknown, "its last pin was one of the whole file"));
        if (!root.ContentUnconfirmed)
            checkConfirmed();
        AddWishes(file, calls, ToRecord(root.Pin));
    });

    public async Task PurgeShardedAsync()
    {
        var file = PickFile(isUnused: false, isWanted: false);
        if (cluster.PickPeer() is not { } peer || peer.Consensus.State.Contains(file.Root.Root.Cid))
            return;
        var checkKept = cluster.Shards.BeginPurge(peer.Machine, file);
        await PurgeAsync(peer, file.Root);
        await cluster.Scheduler.DelayAsync(PurgeDelay);
        checkKept();
    }

    /// <summary>Purges a content. That changes no wish, so it may run beside other calls for the content.</summary>
    public Task PurgeAsync() =>
        cluster.PickPeer() is { } peer ? PurgeAsync(peer, PickContent(isUnused: false, isWanted: false)) : Task.CompletedTask;

    /// <summary>Unpins the shards without a root, as the manual tells the operator to. A peer rejects that for a shard in use.</summary>
    public async Task UnpinLeftoverShardsAsync()
    {
        foreach (var part in cluster.Files.Where(file => file.MayLeaveShards).SelectMany(file => file.Parts).Distinct())
        {
            if (!_oracle.GetLedger(part).IsUnwanted || cluster.PickPeer() is not { } peer || !peer.Consensus.State.Contains(part.Root.Cid))
                continue;
            try
            {
                await new ClusterClient(peer.Channel).UnpinAsync(new UnpinRequest { Cid = part.Cid });
                cluster.Note("leftover shards unpinned by hand", $"the operator unpins {part} through {peer.Machine}", part);
            }
            catch (RpcException error)
            {
                cluster.Note("failed calls", $"the operator unpins {part} through {peer.Machine}, and fails: {error.Status.Detail}", part);
            }
        }
    }

    private static string GetParty(ShardedFile file, UserCall call) => call.Content == file.Root ? Wish.Administrator : file.ToString();

    /// <summary>Notes the wish for a root, with the options that the peer has acknowledged, and the same wish for each part.</summary>
    private static Api.RemovedPinService.RemovedPinServiceClient ConnectRemoved(PeerProcess peer) => new(peer.Channel);

    /// <summary>Converts the fields of a restored pin that a ledger reads.</summary>
    private static Pin ToRecord(Api.Pin pin) => new()
    {
        Options = new()
        {
            ReplicationFactorMin = pin.MinCopies,
            ReplicationFactorMax = pin.MaxCopies,
            ExpireAt = pin.ExpireTime is { } time ? new() { Seconds = time.Seconds, Nanos = time.Nanos } : null,
        },
    };

    private static void AddWishes(ShardedFile file, UserCall[] calls, Pin root)
    {
        var expiry = ToRunTime(root.Options.ExpireAt);
        file.MayLeaveShards |= expiry != TimeSpan.MaxValue;
        calls[0].AddCopiedWish(root);
        foreach (var call in calls.Skip(1))
        {
            var copies = call.Content == file.List ? Wish.AllPeers : Wish.ToCopies(root.Options.ReplicationFactorMin);
            call.AddWish(GetParty(file, call), copies, expiry, expiry);
        }
    }

    private async Task PurgeAsync(PeerProcess peer, Content content)
    {
        try
        {
            cluster.Graces.OnPurging(cluster.Files.FirstOrDefault(file => file.Root == content)?.Parts ?? [content]);
            await ConnectRemoved(peer).PurgePinAsync(new() { Cid = content.CidText });
            cluster.Note("purges", $"{Wish.Administrator} purges {content} through {peer.Machine}");
        }
        catch (RpcException error)
        {
            cluster.Trace($"the purge of {content} fails on {peer.Machine}: {error.Status.Detail}");
        }
    }

    private async Task<Pin> UploadAsync(PeerProcess peer, ShardedFile file, PinOptions options, List<BlockAllocateResponse> allocations)
    {
        foreach (var (index, shard) in file.Shards.Index())
        {
            var holders = FindDestinations(peer, allocations[index])
                ?? throw new RpcException(new Status(StatusCode.Unavailable, "a destination of the blocks has gone"));
            cluster.Uploads.Begin(shard);
            holders.ForEach(machine => Upload(machine.Repo, shard));
            _oracle.OnBlocksChanged();
            var previous = index > 0 ? file.Shards[index - 1].Cid : Google.Protobuf.ByteString.Empty;
            var preset = new Pin { Type = PinType.Shard, MaxDepth = 1, Reference = previous, Allocations = { allocations[index].Peers } };
            await CommitAsync(shard, options, preset);
            cluster.Uploads.OnCommitted(peer, shard);
        }

        var direct = new PinOptions(options) { Mode = PinMode.Direct };
        var onAllPeers = new PinOptions(direct) { ReplicationFactorMin = -1, ReplicationFactorMax = -1 };
        Upload(peer.Machine.Repo, file.List);
        ThrowIfIncomplete(file.Shards);
        await CommitAsync(file.List, onAllPeers, new Pin { Type = PinType.ClusterDag, Reference = file.Root.Cid });
        var root = await CommitAsync(file.Root, direct, new Pin { Type = PinType.Meta, Reference = file.List.Cid });
        ThrowIfIncomplete(file.Parts);

        // Only the root is acknowledged to the client. Its commit raises a shard that a late write of another peer has lowered.
        foreach (var shard in file.Shards)
            cluster.Uploads.CheckAcknowledged(peer, shard, GetMinCopies(options));
        return root;

        Task<Pin> CommitAsync(Content content, PinOptions given, Pin preset) =>
            new ClusterClient(peer.Channel).PinAsync(new PinRequest { Cid = content.Cid, Options = given, Preset = preset }).ResponseAsync;

        void ThrowIfIncomplete(IEnumerable<Content> parts)
        {
            if (!peer.IsAlive || !parts.All(part => peer.Consensus.State.Contains(part.Root.Cid)))
                throw new RpcException(new Status(StatusCode.Aborted, "a shard was unpinned during the add"));
        }
    }

    /// <summary>Returns the machines that blocks are allocated to; null unless a peer can reach all of them.</summary>
    private List<Machine>? FindDestinations(PeerProcess peer, BlockAllocateResponse allocation)
    {
        var machines = cluster.Machines.FindAll(machine => allocation.Peers.Contains(machine.Peer)
            && machine is { IsIpfsUp: true, Process: not null } && machine.Side == peer.Machine.Side);
        return machines.Count == allocation.Peers.Count ? machines : null;
    }

    private ShardedFile PickFile(bool isUnused, bool isWanted = true) =>
        _random.PickOrNull(cluster.Files.Where(file => _oracle.GetLedger(file.Root) is var ledger
            && (isUnused ? ledger.IsUnused : !ledger.IsUnused && (ledger.IsWanted == isWanted || _random.OneIn(2)))))
        ?? _random.Pick(cluster.Files);

    /// <summary>Makes a call about a file, which is also one about each of its parts. The call about the root comes first.</summary>
    private Task CallAsync(string kind, ShardedFile file, Func<ShardedFile, UserCall[], Task> make) =>
        file.Parts.Any(part => _oracle.GetLedger(part).IsBusy) ? Task.CompletedTask : CallAsync(kind, file.Root, root =>
        {
            UserCall[] calls = [root, .. file.Parts.Select(part => Begin(root.Peer, part))];
            file.MayLeaveShards |= !Array.TrueForAll(calls, call => call.KnowsAllCalls);
            Func<Task> run = () => make(file, calls);
            return calls.Skip(1).Aggregate(run, (inner, call) => () => call.RunAsync(inner))();
        });
}
