using Cluster.Contracts;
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

    public Task AddShardedAsync() => CallAsync("sharded adds", PickFile(isUnused: !_random.OneIn(4)), async (file, calls) =>
    {
        var peer = calls[0].Peer;
        var options = PickOptions();
        calls[0].Text = $"{Wish.Administrator} adds {file} in shards with {Describe(options)}";
        List<Pin> committed = [];
        var gateway = new SimGateway(peer, caller: null) { Committed = pin => OnCommitted((Pin)pin) };
        foreach (var shard in file.Shards)
            cluster.Uploads.Begin(shard);
        try
        {
            await gateway.AddShardedAsync(options.ToModel(), file);
        }
        catch (RpcException error) when (committed.Count > 0)
        {
            throw new RpcException(new Status(StatusCode.Unknown, error.Status.Detail));
        }

        // Only the root is acknowledged to the client. Its commit raises a shard that a late write of another peer has lowered.
        foreach (var shard in file.Shards)
            cluster.Uploads.CheckAcknowledged(peer, shard, GetMinCopies(options));
        AddWishes(file, calls, committed[^1]);

        void OnCommitted(Pin pin)
        {
            committed.Add(pin);
            if (pin.Type == PinType.Shard)
                cluster.Uploads.OnCommitted(peer, cluster.FindContent(pin.Cid));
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

    /// <summary>Notes the wish for a root, with the options that the peer has acknowledged, and the same wish for each part.</summary>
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
