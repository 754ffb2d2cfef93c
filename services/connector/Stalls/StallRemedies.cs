using Cluster.Connector.Healing;
using Cluster.Connector.Resuming;
using Cluster.Contracts;
using Cluster.Contracts.V1;
using Cluster.Hosting.Clients;
using Cluster.Hosting.Workers;
using Grpc.Core;
using Ipld;
using KuboRpc;

namespace Cluster.Connector.Stalls;

/// <summary>Finds the blocks that a pin lacks, and turns to its origins and the other peers for them. Thread-safe.</summary>
internal sealed class StallRemedies(
    KuboClient kubo, IBlockRepository repository, CallInvoker consensus, SwarmReconnector? reconnector, TimeProvider timeProvider,
    ILogger logger) : IStallRemedies, IDisposable
{
    private const int MaxBatchBlocks = 16;
    private const int MaxConcurrentBatches = 8;

    private static readonly TimeSpan SearchTimeout = TimeSpan.FromMinutes(1);

    private readonly ClusterBlockClient _peers = new(consensus, timeProvider);
    private readonly HolderService.HolderServiceClient _holders = new(consensus);
    private readonly SemaphoreSlim _batches = new(MaxConcurrentBatches);

    /// <summary>Set beside the peer's own Kubo, where the missing blocks of a large pin are found without reading the others.</summary>
    public PinResumer? Resumer { get; init; }

    public void RedialOrigins(KuboPinRequest request) => kubo.RedialOrigins(request);

    public async Task<Reconnection> ReconnectAsync(KuboPinRequest request, CancellationToken cancellationToken)
    {
        try
        {
            using var resumed = Resumer?.TryBeginWalk(request);
            if (await FindMissingAsync(ChooseWalker(request, resumed), 1, cancellationToken) is not [var block])
                return Reconnection.NoHolder;
            using var deadline = new Deadline(SearchTimeout, timeProvider, cancellationToken);
            var search = new FindHolderRequest { Block = block.ToByteString(), Pin = request.Cid.ToByteString() };
            if ((await _holders.FindHolderAsync(search, cancellationToken: deadline.Token)).Daemon is not { } daemon)
                return Reconnection.NoHolder;
            if (reconnector is not null && await reconnector.WaitWhileReceivingAsync(daemon, cancellationToken))
                return Reconnection.NotNeeded;
            return reconnector is not null && await reconnector.TryReconnectAsync(daemon, cancellationToken)
                ? Reconnection.Made
                : Reconnection.NotMade;
        }
        catch (Exception error) when (error is KuboException or RpcException or OperationCanceledException)
        {
            cancellationToken.ThrowIfCancellationRequested();
            StallLog.HolderNotFound(logger, request.Cid, error.Message);
            return Reconnection.NoHolder;
        }
    }

    public async Task<bool> CopyAsync(KuboPinRequest request, Action<int> onReceived, CancellationToken cancellationToken)
    {
        using var resumed = Resumer?.TryBeginWalk(request);
        var walker = ChooseWalker(request, resumed);
        try
        {
            while (await FindMissingAsync(walker, MaxBatchBlocks, cancellationToken) is { Count: > 0 } missing)
            {
                // On a slow link only a part of a batch arrives in time, so the rest is requested as long as anything arrives.
                while (missing.Count > 0)
                {
                    await CopyBatchAsync(missing, request.Cid, onReceived, cancellationToken);
                    var left = await VisitAsync(walker, missing, cancellationToken);
                    if (left.Count == missing.Count)
                        return false;
                    missing = left;
                }
            }

            return true;
        }
        catch (Exception error) when (error is RpcException or KuboException { IsDaemonAway: false, Cause: not KuboErrorCause.DiskFull })
        {
            cancellationToken.ThrowIfCancellationRequested();
            StallLog.NotCopied(logger, request.Cid, error.Message);
            return false;
        }
    }

    public void Dispose() => _batches.Dispose();

    // A corrupt block stalls no fetch, and is left to healing.
    private static async Task<List<Cid>> FindMissingAsync(IDamageWalker walker, int count, CancellationToken cancellationToken)
    {
        List<Cid> missing = [];
        while (missing.Count < count && await walker.FindNextAsync(cancellationToken) is { } damage)
        {
            if (damage.IsMissing)
                missing.Add(damage.Block);
        }

        return missing;
    }

    /// <summary>Continues the walk below the blocks that are stored now, and returns the others.</summary>
    private static async Task<List<Cid>> VisitAsync(IDamageWalker walker, List<Cid> blocks, CancellationToken cancellationToken)
    {
        List<Cid> left = [];
        foreach (var block in blocks)
        {
            if (await walker.VisitAsync(block, cancellationToken) is not null)
                left.Add(block);
        }

        return left;
    }

    private IDamageWalker ChooseWalker(KuboPinRequest request, ArrivalWalk? resumed) =>
        (IDamageWalker?)resumed ?? new DamageWalker(repository, request.Cid, direct: request.MaxDepth == 0);

    private async Task CopyBatchAsync(List<Cid> blocks, Cid pin, Action<int> onReceived, CancellationToken cancellationToken)
    {
        await _batches.WaitAsync(cancellationToken);
        try
        {
            await Task.WhenAll(blocks.Zip(_peers.Fetch(pin, blocks, skipsLocal: true, cancellationToken), async (block, arrival) =>
            {
                if ((await arrival).Data is not { } data)
                    return;

                // The report comes first, because a running pin may end as soon as the block is stored.
                onReceived(data.Length);
                await repository.PutAsync(new KuboBlock(block, data), cancellationToken);
            }));
        }
        finally
        {
            _batches.Release();
        }
    }
}
