using Cluster.Connector.Uploads;
using Cluster.Contracts.V1;
using Grpc.Core;
using KuboRpc;

namespace Cluster.Simulation.Tests.Clusters;

// The pins of uploads, by the rules of UploadSession and UploadPinSweeper. Those classes need Kubo's HTTP API.
internal sealed partial class SimConnector
{
    private static readonly TimeSpan SweepInterval = TimeSpan.FromSeconds(20);

    private readonly UncommittedUploads _uncommitted = new(process.Clock);

    public override async Task PutBlocks(
        IAsyncStreamReader<PutBlocksRequest> requestStream, IServerStreamWriter<PutBlocksResponse> responseStream,
        ServerCallContext context)
    {
        await foreach (var request in requestStream.ReadAllAsync(context.CancellationToken).Where(each => each.Blocks.Count > 0))
        {
            // The gateway ends an upload in the message with its blocks. Consensus does not, and sends only lists of shards.
            if (request.End is null)
                StoreList(request.Blocks.Single());
            else
                await ReceiveAsync(request.Blocks, request.End, context.CancellationToken);
            await responseStream.WriteAsync(new PutBlocksResponse { Written = (uint)request.Blocks.Count, Pinned = true });
        }
    }

    public override Task<Empty> AbortUpload(AbortUploadRequest request, ServerCallContext context)
    {
        Abandon(entry => entry.UploadId == request.UploadId);
        return Task.FromResult(new Empty());
    }

    /// <summary>Stores and pins the blocks of an upload. Each replaces a rotten copy of itself, as in the real connector.</summary>
    public async Task ReceiveAsync(IReadOnlyList<Block> sent, UploadEnd end, CancellationToken cancellationToken)
    {
        var (root, repo) = (_cluster.FindOrAddPiece(end.Roots.Single(), sent), OpenRepo());
        SimBlock[] blocks = [.. sent.Select(block => root.Blocks.Single(each => each.Bytes == block.Data))];
        repo.Importing.Add(blocks);
        try
        {
            await ImportAsync(blocks);
            cancellationToken.ThrowIfCancellationRequested();
            if (ReachRepo() != repo)
                throw new KuboUnreachableException(Away);
            foreach (var block in blocks.Where(block => repo.Has(block) && !repo.HasWhole(block)))
            {
                repo.Replace(block);
                _cluster.Note("blocks healed by an upload", $"  an upload heals {root} on {_machine}", root);
            }

            Claim(repo, new(root, blocks, end.UploadId, process.Clock.GetUtcNow()), isWhole: end.Pinning == UploadPinning.Roots);
            _uncommitted.Add(root.Root.Cid);
            _cluster.Oracle.OnBlocksChanged();
            _cluster.Note("uploads received", $"  {_machine} receives {blocks.Length} blocks of {root}", root);
        }
        catch (KuboException error)
        {
            throw new RpcException(new Status(StatusCode.Unavailable, error.Message));
        }
        finally
        {
            repo.Importing.Remove(blocks);
        }
    }

    /// <summary>Sweeps the journal at intervals.</summary>
    public async Task RunAsync()
    {
        using var timer = new PeriodicTimer(SweepInterval, process.Clock);
        while (await timer.WaitForNextTickAsync(process.Killed))
            _machine.Repo.Journal.ToList().ForEach(Sweep);
    }

    private static void Claim(SimRepo repo, UploadEntry entry, bool isWhole)
    {
        var isDisputed = repo.Uploads.Contains(entry.Root);
        if (!isDisputed && repo.Pins.Contains(entry.Root))
            return;
        entry.IsAnchor = isDisputed || !isWhole || repo.DirectPins.Contains(entry.Root);
        repo.Journal.Add(entry);
        if (entry.IsAnchor)
            return;
        repo.Pins.Add(entry.Root);
        repo.Uploads.Add(entry.Root);
    }

    private void Abandon(Predicate<UploadEntry> isSelected)
    {
        foreach (var entry in _machine.Repo.Journal.FindAll(isSelected))
        {
            entry.IsAbandoned = true;
            Sweep(entry);
        }
    }

    private void Sweep(UploadEntry entry)
    {
        if (!_machine.IsIpfsUp || !process.IsAlive)
            return;
        var (repo, root, age) = (_machine.Repo, entry.Root, process.Clock.GetUtcNow() - entry.Since);
        var record = process.Consensus.State.Find(root.Root.Cid);
        var margin = entry.IsAbandoned || record?.MaxDepth == 0 ? 1 : 0;
        var isNewer = record?.Timestamp.UnixSeconds >= entry.Since.ToUnixTimeSeconds() + margin;
        if (record is { MaxDepth: 0 } && entry.Blocks.Length == root.Blocks.Length && !isNewer)
            record = null;
        var isLocal = record?.IsRemoteFor(_machine.Id) == false;
        if (!isLocal && !entry.IsAbandoned && age < UploadPinSweeper.RecordDelay)
            return;

        if (!entry.IsAnchor && repo.Uploads.Remove(root) && !isLocal && !isNewer)
        {
            var wasKept = repo.Keeps(root);
            repo.Pins.Remove(root);
            entry.IsAnchor = true;
            _cluster.Uploads.OnSwept(_machine, entry, wasKept);
        }

        // An orphan also waits until the peer has run for ten minutes, which a wrong clock does not shorten.
        var isOrphan = age >= UploadPinSweeper.OrphanTtl && _cluster.Scheduler.Now >= UploadPinSweeper.CatchUpDelay;
        var isDone = record is null ? entry.IsAbandoned || isOrphan
            : isLocal ? repo.Pins.Contains(root) || (record.MaxDepth == 0 && repo.DirectPins.Contains(root))
            : _cluster.Oracle.CountCopies(root) >= record.Options.Replication.Minimum;
        if (!entry.IsAnchor || isDone)
            repo.Journal.Remove(entry);
    }
}
