using Cluster.Connector.Blocks;
using Cluster.Connector.Deletion;
using Cluster.Connector.Uploads;
using Cluster.Contracts;
using Cluster.Hosting.Stores;
using DurableFiles;
using Ipld;
using KuboRpc;

namespace Cluster.Connector.Healing;

/// <summary>The steps of healing as requests to Kubo, and as writes in the directory of the peer's own Kubo.</summary>
internal sealed class KuboBlockRepository(KuboClient client, UploadTracker uploads, Deleter deleter, BlockFolder? folder = null)
    : IBlockRepository
{
    private static readonly TimeSpan SearchTime = TimeSpan.FromSeconds(15);

    public bool MayUnpin => !client.IsUnpinDisabled;

    public BlockIndex Blocks => deleter.Blocks;

    public Task<byte[]?> ReadAsync(Cid cid, CancellationToken cancellationToken) => client.ReadLocalBlockAsync(cid, cancellationToken);

    public async Task<bool> TryFetchAsync(Cid cid, CancellationToken cancellationToken)
    {
        try
        {
            return await client.TryFetchBlockAsync(cid, SearchTime, cancellationToken) is not null;
        }
        catch (KuboException error) when (!error.IsDaemonAway)
        {
            return false;
        }
    }

    public async Task PutAsync(KuboBlock block, CancellationToken cancellationToken)
    {
        // Kubo's cache still lists a block that repo/verify has deleted, and ignores a put until a read has failed.
        if (await ReadAsync(block.Cid, cancellationToken) is null)
            await client.PutBlockAsync(block, cancellationToken);
    }

    public async Task<bool> OverwriteAsync(KuboBlock block, CancellationToken cancellationToken)
    {
        // Bytes that we cannot hash must not replace a file that may be good. Kubo hashes what is put, and stores it under that hash.
        if (folder is null || BlockHash.Matches(block.Cid, block.Data.Span) != true)
        {
            await client.PutBlockAsync(block, cancellationToken);
            return false;
        }

        // Kubo skips names that begin with a dot. Copies are healed one at a time, so one name is enough.
        var path = folder.GetPath(block.Cid.Multihash);
        var options = new AtomicFileOptions { TemporaryPath = Path.Join(Path.GetDirectoryName(path), ".healing") };
        AtomicFile.Write(path, block.Data.Span, options, cancellationToken);
        return true;
    }

    public async Task<IReadOnlyList<(Cid Block, Cid? Pin)>> RemoveAsync(
        IReadOnlyList<KuboBlock> blocks, CancellationToken cancellationToken)
    {
        // Kubo would wait for its running imports and pins, and begin no others meanwhile.
        using var withoutUploads = await uploads.BeginCollectionAsync(cancellationToken);
        try
        {
            return await deleter.RemoveBlocksAsync(blocks, cancellationToken);
        }
        catch (KuboTimeoutException)
        {
            // The pins are too many to walk, or one of them lacks a block.
            return [.. blocks.Select(block => (block.Cid, (Cid?)null))];
        }
    }

    public IAsyncEnumerable<Cid> VerifyAllAsync(bool remove, CancellationToken cancellationToken) =>
        remove ? deleter.RemoveCorruptBlocksAsync(cancellationToken) : client.FindCorruptBlocksAsync(cancellationToken);

    public async Task<SuspendedPin?> FindPinAsync(Cid cid, CancellationToken cancellationToken) =>
        await client.GetPinNameAsync(cid, direct: false, cancellationToken) is { } recursive ? new SuspendedPin(cid, false, recursive)
        : await client.GetPinNameAsync(cid, direct: true, cancellationToken) is { } direct ? new SuspendedPin(cid, true, direct)
        : null;

    public Task ProtectAsync(SuspendedPin pin, IReadOnlyList<KuboBlock> aliases, CancellationToken cancellationToken) =>
        deleter.ProtectAsync(pin, aliases, cancellationToken);

    public Task UnprotectAsync(SuspendedPin pin, CancellationToken cancellationToken) => deleter.UnprotectAsync(pin, cancellationToken);

    public Task UnpinAsync(SuspendedPin pin, CancellationToken cancellationToken) => deleter.SuspendAsync(pin, cancellationToken);

    public Task PinAsync(SuspendedPin pin, CancellationToken cancellationToken)
    {
        var request = new KuboPinRequest { Cid = pin.Cid, MaxDepth = pin.IsDirect ? 0 : -1, Name = pin.Name };
        return deleter.Fetches.RunAsync(pin.Cid, interrupted => client.PinAsync(request, null, interrupted), cancellationToken);
    }
}
