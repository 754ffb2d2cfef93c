using Cluster.Connector.Blocks;
using Ipld;
using KuboRpc;

namespace Cluster.Connector.Healing;

/// <summary>Heals copies, one at a time. Deletes a corrupt block only after it has received good bytes for it. Thread-safe.</summary>
public sealed class ContentHealer(IBlockRepository repository, PinSuspender pins, BlockSource source) : IDisposable
{
    private const int MaxBatchBlocks = 64;
    private const int MaxBatchBytes = 16 << 20;

    // Each costs a request to every peer.
    private const int MaxUnhealedBlocks = 64;

    private readonly BlockReplacer _replacer = new(repository, pins, source);
    private readonly SemaphoreSlim _lock = new(1);

    /// <summary>Raised for each block that is whole again.</summary>
    public event Action? BlockHealed;

    /// <summary>Counts a block whose file an upload has replaced by itself.</summary>
    public void CountHealed() => BlockHealed?.Invoke();

    /// <summary>Is told when a block can only be replaced by deleting it.</summary>
    public LongWayNotice? LongWay { get; init; }

    /// <summary>Heals a copy, then restores the pins that this has suspended.</summary>
    /// <returns>The first reason why damage or a suspended pin is left, or null.</returns>
    /// <exception cref="KuboException">The IPFS daemon is away.</exception>
    public Task<string?> HealAsync(Cid root, bool direct, CancellationToken cancellationToken) =>
        HealAsync(root, direct, new HashCheck(repository.Blocks), cancellationToken);

    /// <summary>Heals a copy, and leaves out the blocks whose hashes count for a check.</summary>
    /// <inheritdoc cref="HealAsync(Cid, bool, CancellationToken)"/>
    public Task<string?> HealAsync(Cid root, bool direct, HashCheck check, CancellationToken cancellationToken) =>
        HealAsync(root, new DamageWalker(check, root, direct), cancellationToken);

    /// <summary>Heals one block of a pin that is still being fetched.</summary>
    /// <returns>The reason why it is still damaged, or null.</returns>
    public Task<string?> HealBlockAsync(Cid block, Cid pin, CancellationToken cancellationToken) =>
        HealAsync(pin, new DamageWalker(repository, block, direct: true), cancellationToken);

    /// <inheritdoc/>
    public void Dispose() => _lock.Dispose();

    private static async Task AttemptAsync(Task step, List<string> obstacles)
    {
        try
        {
            await step;
        }
        catch (Exception error) when (error is KuboException { IsDaemonAway: false } or IOException or UnauthorizedAccessException)
        {
            obstacles.Add(error.Message);
        }
    }

    private async Task<string?> HealAsync(Cid root, DamageWalker damaged, CancellationToken cancellationToken)
    {
        await _lock.WaitAsync(cancellationToken);
        try
        {
            HashSet<Cid> handled = [root, .. pins.Pins.Select(pin => pin.Cid)];
            List<Cid> healed = [root];
            List<string> obstacles = [];
            await AttemptAsync(HealBlocksAsync(root, damaged, obstacles, cancellationToken), obstacles);

            // A pin that shares a block may have further damage, with which it cannot be restored.
            while (pins.Pins.FirstOrDefault(pin => handled.Add(pin.Cid)) is { } other)
            {
                var walker = new DamageWalker(repository, other.Cid, other.IsDirect);
                await AttemptAsync(HealBlocksAsync(other.Cid, walker, obstacles, cancellationToken), obstacles);
                healed.Add(other.Cid);
            }

            foreach (var cid in healed)
                await AttemptAsync(pins.RestoreAsync(cid, cancellationToken), obstacles);
            return obstacles.FirstOrDefault();
        }
        finally
        {
            _lock.Release();
        }
    }

    private async Task HealBlocksAsync(Cid root, DamageWalker walker, List<string> obstacles, CancellationToken cancellationToken)
    {
        while (await CollectAsync(root, walker, obstacles, cancellationToken) is { Count: > 0 } batch)
        {
            using var notice = LongWay?.Begin();
            if (await _replacer.ReplaceAsync(root, batch, cancellationToken) is { } obstacle)
            {
                obstacles.Add(obstacle);
                return;
            }

            foreach (var block in batch)
            {
                if (!await IsHealedAsync(walker, block.Cid, cancellationToken))
                    obstacles.Add($"the IPFS daemon did not replace block {block.Cid}; check its disk");
            }
        }
    }

    /// <summary>Stores or overwrites the next bad blocks, and returns good bytes for those that must be deleted first.</summary>
    private async Task<List<KuboBlock>> CollectAsync(
        Cid root, DamageWalker walker, List<string> obstacles, CancellationToken cancellationToken)
    {
        var batch = new List<KuboBlock>();
        var searches = true;
        while (obstacles.Count < MaxUnhealedBlocks && batch.Count < MaxBatchBlocks && batch.Sum(block => block.Data.Length) < MaxBatchBytes
            && await walker.FindNextAsync(cancellationToken) is var (cid, isMissing))
        {
            var data = await source(cid, root, cancellationToken);
            if (isMissing && data is not null)
                await repository.PutAsync(new KuboBlock(cid, data), cancellationToken);
            else if (isMissing && searches)
                searches = await repository.TryFetchAsync(cid, cancellationToken);
            if (isMissing && await IsHealedAsync(walker, cid, cancellationToken))
                continue;

            if (data is null)
            {
                obstacles.Add($"no reachable peer has a good copy of block {cid}");
                continue;
            }

            // An unreadable block ignores a put, and is replaced like a corrupt one.
            var isReplaced = await repository.OverwriteAsync(new KuboBlock(cid, data), cancellationToken);
            if (await IsHealedAsync(walker, cid, cancellationToken))
                continue;
            if (isReplaced)
                obstacles.Add($"the IPFS daemon cannot read block {cid}, although its file was replaced; check its disk");
            else
                batch.Add(new KuboBlock(cid, data));
        }

        return batch;
    }

    private async Task<bool> IsHealedAsync(DamageWalker walker, Cid cid, CancellationToken cancellationToken)
    {
        if (await walker.VisitAsync(cid, cancellationToken) is not null)
            return false;
        BlockHealed?.Invoke();
        return true;
    }
}
