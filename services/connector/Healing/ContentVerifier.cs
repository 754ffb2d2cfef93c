using System.Diagnostics.Metrics;
using Cluster.Contracts.V1;
using Ipld;
using KuboRpc;

namespace Cluster.Connector.Healing;

/// <summary>Reads and hashes the blocks of copies. It fetches none, except within a lower cluster. Thread-safe.</summary>
public sealed class ContentVerifier(KuboClient client, IBlockRepository repository, PinSuspender pins, ScrubThrottle throttle, Meter meter)
{
    // The requests for a small copy cost the IPFS daemon about as much as hashing this.
    private const int MinBytesPerCopy = 500_000;

    private readonly Counter<long> _bytes =
        meter.CreateCounter<long>("ipfscluster_scrub_bytes_total", description: "Total number of bytes read to verify copies");

    private long _unthrottledBytes;

    /// <summary>The bytes that were hashed for the checks that a caller waits for.</summary>
    public long UnthrottledBytes => Volatile.Read(ref _unthrottledBytes);

    /// <summary>Verifies a copy.</summary>
    /// <exception cref="KuboException">The IPFS daemon failed for another reason than damage.</exception>
    public Task<VerifyContentResponse> VerifyAsync(Cid cid, bool direct, bool throttled, CancellationToken cancellationToken) =>
        VerifyAsync(cid, direct, throttled, onBlock: null, cancellationToken);

    /// <summary>Verifies a copy, and names each block that it has read at least once, unless the root is on Kubo's denylist.</summary>
    public Task<VerifyContentResponse> VerifyAsync(
        Cid cid, bool direct, bool throttled, Action<Cid>? onBlock, CancellationToken cancellationToken) =>
        VerifyAsync(cid, direct, throttled, onBlock, mayFetch: true, cancellationToken);

    private async Task<VerifyContentResponse> VerifyAsync(
        Cid cid, bool direct, bool throttled, Action<Cid>? onBlock, bool mayFetch, CancellationToken cancellationToken)
    {
        long total = 0;
        long? exportedSize = null;
        var root = await repository.ReadAsync(cid, cancellationToken);
        var damage = BlockDamage.FromBytes(cid, root);
        if (root is null && await client.IsBlockedAsync(cid, cancellationToken))
        {
            // Kubo does not hand out a block that is on its denylist, which is no damage.
            exportedSize = await client.TryVerifyBlockedAsync(cid, direct, block => CountAsync(block.Data.Length), cancellationToken);
            damage = exportedSize is null ? damage : null;
        }
        else if (damage is not null || direct || cid.Codec == Multicodec.Raw)
        {
            await (damage is null ? PassAsync(new(cid, root)) : CountAsync(root?.Length ?? 0));
        }
        else if (!await LargeBlockVerifier.TryVerifyAsync(client, new KuboBlock(cid, root), PassAsync, cancellationToken)
            && (exportedSize = await TryHashAsync()) is null)
        {
            // The text of the error varies, and need not name the block. An error without a damaged block is no result.
            damage = await new DamageWalker(repository, cid, direct).FindNextAsync(cancellationToken)
                ?? throw new InvalidKuboResponseException($"the IPFS daemon could not export {cid}; 'ipfs dag export' shows the reason");
        }

        // The proxy of another cluster shows the blocks of only one of its peers, so a block that is missing there is no damage.
        // A block that it withholds because of a wrong hash is damage.
        if (damage is { IsMissing: true, Block: var missing } && await client.IsClusterProxyAsync(cancellationToken)
            && await client.InspectLocalBlockAsync(missing, new(), cancellationToken) != LocalBlockState.Corrupt)
        {
            if (!mayFetch || !await repository.TryFetchAsync(missing, cancellationToken))
                throw new InvalidKuboResponseException($"the cluster behind the IPFS proxy has not delivered block {missing}");
            if (!direct)
                await client.ReadCarAsync(cid, part => CountAsync(part.Length), cancellationToken);
            return await VerifyAsync(cid, direct, throttled, onBlock, mayFetch: false, cancellationToken);
        }

        if (throttled && total < MinBytesPerCopy)
            await throttle.WaitAsync(MinBytesPerCopy - total, cancellationToken);
        return new VerifyContentResponse
        {
            Damage = damage?.ToString() ?? string.Empty,
            Bytes = (ulong)(exportedSize ?? total),
            Unpinned = pins.Find(cid) is null
                && await client.FindPinAsync(cid, direct ? 0 : -1, cancellationToken) == KuboPinStatus.Unpinned,
        };

        Task<long?> TryHashAsync()
        {
            total = 0;
            return DagHasher.TryHashAsync(client, cid, PassAsync, cancellationToken);
        }

        Task PassAsync(KuboBlock block)
        {
            onBlock?.Invoke(block.Cid);
            return CountAsync(block.Data.Length);
        }

        Task CountAsync(int bytes)
        {
            total += bytes;
            _bytes.Add(bytes);
            Interlocked.Add(ref _unthrottledBytes, throttled ? 0 : bytes);
            return throttled ? throttle.WaitAsync(bytes, cancellationToken) : Task.CompletedTask;
        }
    }
}
