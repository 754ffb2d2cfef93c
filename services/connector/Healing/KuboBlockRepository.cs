using Cluster.Connector.Space;
using Cluster.Connector.Uploads;
using Cluster.Hosting.Workers;
using Ipld;
using KuboRpc;

namespace Cluster.Connector.Healing;

/// <summary>The steps of healing as requests to Kubo. Protection is an entry in its MFS, which unlike a pin tolerates damage.</summary>
internal sealed class KuboBlockRepository(KuboClient client, UploadTracker uploads, FetchGate fetches, TimeProvider timeProvider)
    : IBlockRepository
{
    private static readonly TimeSpan FetchTimeout = TimeSpan.FromSeconds(15);

    public bool MayUnpin => !client.IsUnpinDisabled;

    public Task<byte[]?> ReadAsync(Cid cid, CancellationToken cancellationToken) => client.ReadLocalBlockAsync(cid, cancellationToken);

    public async Task<IReadOnlyList<Cid>> GetLinksAsync(KuboBlock block, CancellationToken cancellationToken)
    {
        try
        {
            return block.Cid.Codec == Multicodec.DagPb
                ? [.. DagPbNode.Decode(block.Data.Span).Links.Select(link => link.Cid)]
                : await client.GetLinksAsync(block.Cid, cancellationToken);
        }
        catch (IpldDecodeException error)
        {
            throw new InvalidKuboResponseException($"could not decode block {block.Cid}: {error.Message}");
        }
    }

    public async Task<bool> TryFetchAsync(Cid cid, CancellationToken cancellationToken)
    {
        using var deadline = new Deadline(FetchTimeout, timeProvider, cancellationToken);
        try
        {
            await client.GetBlockAsync(cid, deadline.Token);
            return true;
        }
        catch (Exception error) when (error is OperationCanceledException or KuboException { IsDaemonAway: false })
        {
            cancellationToken.ThrowIfCancellationRequested();
            return false;
        }
    }

    public async Task PutAsync(KuboBlock block, CancellationToken cancellationToken)
    {
        // Kubo's cache still lists a block that repo/verify has deleted, and ignores a put until a read has failed.
        if (await ReadAsync(block.Cid, cancellationToken) is null)
            await client.PutBlockAsync(block, cancellationToken);
    }

    public async Task<IReadOnlyList<(Cid Block, Cid? Pin)>> RemoveAsync(IReadOnlyList<Cid> blocks, CancellationToken cancellationToken)
    {
        // Kubo would wait for its running imports and pins, and begin no others meanwhile.
        using var withoutUploads = await uploads.BeginCollectionAsync(cancellationToken);
        using var withoutPins = await fetches.PauseAsync(cancellationToken);
        try
        {
            return await client.RemoveBlocksAsync(blocks, cancellationToken);
        }
        catch (KuboTimeoutException)
        {
            // The pins are too many to walk, or one of them lacks a block.
            return [.. blocks.Select(block => (block, (Cid?)null))];
        }
    }

    public IAsyncEnumerable<Cid> VerifyAllAsync(bool remove, CancellationToken cancellationToken) =>
        client.VerifyRepoAsync(remove, cancellationToken);

    public async Task<SuspendedPin?> FindPinAsync(Cid cid, CancellationToken cancellationToken) =>
        await client.GetPinNameAsync(cid, direct: false, cancellationToken) is { } recursive ? new SuspendedPin(cid, false, recursive)
        : await client.GetPinNameAsync(cid, direct: true, cancellationToken) is { } direct ? new SuspendedPin(cid, true, direct)
        : null;

    public async Task ProtectAsync(SuspendedPin pin, IReadOnlyList<KuboBlock> aliases, CancellationToken cancellationToken)
    {
        KuboBlock[] nodes = [.. aliases, LinkDirectory.Create(aliases.Select(node => node.Cid).Prepend(pin.Cid))];
        foreach (var node in nodes)
            await client.PutBlockAsync(node, cancellationToken);
        await client.LinkFileAsync(nodes[^1].Cid, $"{GetPath(pin)}/{Guid.NewGuid():N}", cancellationToken);
        foreach (var node in nodes)
        {
            if (BlockDamage.FromBytes(node.Cid, await ReadAsync(node.Cid, cancellationToken)) is { } damage)
                throw new InvalidKuboResponseException($"could not protect {pin.Cid} from garbage collection: {damage}");
        }
    }

    public Task UnprotectAsync(SuspendedPin pin, CancellationToken cancellationToken) =>
        client.RemoveFileAsync(GetPath(pin), cancellationToken);

    public Task UnpinAsync(SuspendedPin pin, CancellationToken cancellationToken) => client.UnpinAsync(pin.Cid, cancellationToken);

    public Task PinAsync(SuspendedPin pin, CancellationToken cancellationToken)
    {
        var request = new KuboPinRequest { Cid = pin.Cid, MaxDepth = pin.IsDirect ? 0 : -1, Name = pin.Name };
        return fetches.RunAsync(pin.Cid, interrupted => client.PinAsync(request, null, interrupted), cancellationToken);
    }

    private static string GetPath(SuspendedPin pin) => $"/ipfs-cluster-healing-{pin.Id:N}";
}
