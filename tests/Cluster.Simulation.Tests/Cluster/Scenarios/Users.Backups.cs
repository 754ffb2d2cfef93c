using Cluster.Contracts;
using Google.Protobuf;
using Grpc.Core;
using Api = Cluster.Contracts.Api.V1;

namespace Cluster.Simulation.Tests.Clusters;

// The administrator's backups. They hold the lines and the blocks that the cluster has really sent.
internal sealed partial class Users
{
    private readonly Dictionary<Content, SavedPin> _backup = [];

    /// <summary>For each sharded file, the last backup that has all its pins.</summary>
    private readonly Dictionary<ShardedFile, Dictionary<Content, SavedPin>> _savedFiles = [];

    /// <summary>Saves each pin whose blocks can all be read.</summary>
    public Task BackUpAsync() => TryAsync($"{Wish.Administrator} takes a backup", null, async () =>
    {
        var peer = PickPeerOrThrow();
        var client = new Api.BackupService.BackupServiceClient(peer.Channel);
        var known = cluster.Contents.Select(_oracle.GetLedger).Where(ledger => ledger.IsKnownTo(peer.Machine))
            .ToDictionary(ledger => ledger, ledger => ledger.Version);
        var saved = new Dictionary<Content, SavedPin>();
        foreach (var (pin, lines) in (await ExportedPinset.ReadAsync(client)).Pins)
        {
            var content = cluster.FindContent(pin.Cid.ToByteString());
            var ledger = _oracle.GetLedger(content);
            Wish[] certain = !ledger.IsBusy && known.GetValueOrDefault(ledger, -1) == ledger.Version ? [.. ledger.Standing] : [];
            if (cluster.Pieces.Contains(content))
                cluster.Fail($"check 18: the backup of {peer.Machine} has {content}");
            var wanted = pin.MaxDepth == 0 ? [content.Root] : content.Blocks;
            if ((pin.Type == Model.PinType.Meta ? [] : await ReadBlocksAsync(client, content, wanted)) is not { } blocks)
                continue;
            _backup[content] = new(pin, new() { Lines = ByteString.CopyFromUtf8(lines.ToString()), Blocks = { blocks } }, certain);
            saved[content] = _backup[content];
            cluster.Note("pins saved", $"{content} is saved through {peer.Machine}", content);
        }

        foreach (var file in cluster.Files.Where(file => file.Parts.Append(file.Root).All(saved.ContainsKey)))
            _savedFiles[file] = saved;
    });

    /// <summary>Restores a sharded file, which is mostly removed first unless it has lost a part.</summary>
    public async Task RestoreShardedBackupAsync()
    {
        if (_random.PickOrNull(_savedFiles.Keys) is not { } file)
            return;
        if (_oracle.GetLedger(file.Root).IsWanted && file.Parts.All(part => _oracle.CountCopies(part) > 0) && !_random.OneIn(4))
        {
            await UnpinAsync(file);
            await cluster.Scheduler.DelayAsync(_random.Seconds(0, 10));
        }

        await CallAsync("restores of sharded backups", file, RestoreShardedBackupAsync);
    }

    /// <summary>Restores a pin that was removed or has lost its copies, or else one that is removed for the purpose.</summary>
    public async Task RestoreBackupAsync()
    {
        var saved = _backup.Keys.Intersect(cluster.Contents).ToList();
        var missed = _random.PickOrNull(saved, each => !_oracle.GetLedger(each).IsWanted || _oracle.CountCopies(each) == 0);
        if ((missed ?? _random.PickOrNull(saved)) is not { } content)
            return;
        if (missed is null)
        {
            await UnpinAsync(content, PickKeeper(content));
            await cluster.Scheduler.DelayAsync(_random.Seconds(0, 10));
        }

        // The second restore may be on the other side of a partition.
        await RestoreBackupAsync(content);
        if (_random.OneIn(2))
            await RestoreBackupAsync(content);
    }

    public Task RestoreBackupAsync(Content content) => _backup.TryGetValue(content, out var saved)
        ? CallAsync("restores of backups", content, call => RestoreBackupAsync(call, saved))
        : Task.CompletedTask;

    /// <summary>Returns the blocks as the cluster sends them; null if one cannot be read.</summary>
    private async Task<List<Api.RestoredBlock>?> ReadBlocksAsync(
        Api.BackupService.BackupServiceClient client, Content content, SimBlock[] blocks)
    {
        var wanted = Array.ConvertAll(blocks, block => new Api.WantedBlock { Pin = content.Cid, Cid = block.Cid.ToByteString() });
        using var call = client.ReadBlocks(new() { Blocks = { wanted } });
        var read = await call.ResponseStream.ReadAllAsync().SelectMany(page => page.Blocks)
            .Where(result => result.Failure == Api.BlockFailure.Unspecified).ToListAsync();
        if (read.Exists(result => result.Data != blocks[result.Index].Bytes))
            cluster.Fail($"a backup was given a rotten block of {content}", content);
        return read.Count < blocks.Length
            ? null
            : read.ConvertAll(each => new Api.RestoredBlock { Cid = wanted[each.Index].Cid, Data = each.Data });
    }

    /// <summary>Restores the shards, the list and the root, in the order of a backup.</summary>
    private async Task RestoreShardedBackupAsync(ShardedFile file, UserCall[] calls)
    {
        var (saved, state) = (_savedFiles[file], calls[0].Peer.Consensus.State);
        var isReturning = !state.Contains(file.Root.Root.Cid) && Array.TrueForAll(calls, call => call.KnowsAllCalls);
        calls[0].Text = $"{Wish.Administrator} restores {file} from the backup";
        try
        {
            foreach (var call in calls.Skip(1).Append(calls[0]))
                await RestoreBackupAsync(call, saved[call.Content], mayBePresent: call != calls[0]);
        }
        catch (RpcException)
        {
            file.MayLeaveShards = true;
            throw;
        }

        if (isReturning)
            AddWishes(file, calls, saved[file.Root].Pin.ToMessage());
    }

    private async Task RestoreBackupAsync(UserCall call, SavedPin saved, bool mayBePresent = false)
    {
        var (content, state) = (call.Content, call.Peer.Consensus.State);
        call.Text = $"{Wish.Administrator} restores {content} from the backup";
        if (call.Ledger.MayHaveBeenDirect)
            call.BeginDirect(isCertain: false);
        cluster.Uploads.Begin(content);

        // The restore of a pin with a rule must refuse these factors.
        var isSpread = Model.PlacementKeys.AreIn(saved.Pin.Options.Metadata) && !state.Contains(content.Root.Cid) && _random.OneIn(3);
        var gateway = new SimGateway(call.Peer, caller: null) { Committed = Record };
        var result = await gateway.RestoreAsync(saved.Request, isSpread ? SimGateway.OnAllPeers : null);
        if (mayBePresent && result.Outcome == Api.RestoreOutcome.Present)
        {
            // The shard of another file is not written again, but the restored root is a new reason to keep it.
            call.Ledger.RestoreBackup([], call.Known, call.Acknowledge());
            return;
        }

        if (result.Outcome != Api.RestoreOutcome.Restored)
            throw new RpcException(new Status(StatusCode.FailedPrecondition, $"{result.Outcome} {result.Reason}"));

        // A restore replaces no claim, so the pin may ask for fewer copies than the saved one.
        if (saved.Pin.MaxDepth != 0 && state.Find(content.Root.Cid) is { MaxDepth: not 0 } shown)
        {
            var factor = Math.Min(saved.Pin.Options.Replication.Minimum, shown.Options.Replication.Minimum);
            cluster.Uploads.CheckAcknowledged(call.Peer, content, Wish.ToCopies(factor));
        }

        if (saved.Pin.Type == Model.PinType.ClusterDag)
            cluster.Uploads.CheckAcknowledged(call.Peer, content, Wish.AllPeers);

        void Record(IMessage commit)
        {
            // The pin may have expired while its blocks were sent.
            if (commit is Api.RestoreResult { Outcome: Api.RestoreOutcome.Skipped })
                return;
            cluster.Uploads.OnCommitted(call.Peer, content);
            cluster.Note("commits of restores", $"{call.Text}, which {call.Peer.Machine} commits", content);
            call.Ledger.RestoreBackup(call.KnowsAllCalls ? saved.Wishes : [], call.Known, call.Acknowledge());
        }
    }

    /// <summary>A pin in the backup, with the wishes that it certainly contains.</summary>
    private sealed record SavedPin(Model.Pin Pin, Api.RestoreContentRequest Request, Wish[] Wishes);
}
