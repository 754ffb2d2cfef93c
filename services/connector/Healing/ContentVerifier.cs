using System.Collections.Concurrent;
using System.Diagnostics.Metrics;
using Cluster.Connector.Blocks;
using Cluster.Contracts;
using Cluster.Contracts.V1;
using Ipld;
using KuboRpc;

namespace Cluster.Connector.Healing;

/// <summary>Hashes the blocks of copies, and shows how far it is. It fetches none, except within a lower cluster. Thread-safe.</summary>
public sealed class ContentVerifier(
    KuboClient client, HashChecks checks, IBlockRepository repository, PinSuspender pins, ScrubThrottle throttle, Meter meter)
{
    // Some datastores count their files to tell their size.
    private static readonly TimeSpan StoreBytesTtl = TimeSpan.FromMinutes(10);

    private readonly Counter<long> _bytes =
        meter.CreateCounter<long>("ipfscluster_scrub_bytes_total", description: "Total number of bytes read to verify copies");

    private readonly ConcurrentDictionary<HashCheck, Cid> _running = new();
    private long _unthrottledBytes;
    private volatile Tuple<long, long>? _storeBytes;

    /// <summary>The bytes that were hashed for the checks that a caller waits for.</summary>
    public long UnthrottledBytes => Volatile.Read(ref _unthrottledBytes);

    /// <summary>Returns how far the running checks are.</summary>
    public async Task<GetCheckProgressResponse> GetProgressAsync(CancellationToken cancellationToken) => new()
    {
        StoreBytes = _running.IsEmpty ? 0 : await GetStoreBytesAsync(cancellationToken),
        TableId = checks.Index.Table.Id,
        Checks =
        {
            _running.Select(static each => new CheckProgress
            {
                Cid = each.Value.ToByteString(),
                CoveredBytes = each.Key.CoveredBytes,
                ReadBytes = each.Key.ReadBytes,
            }),
        },
    };

    /// <summary>Verifies a copy by reading all of it.</summary>
    /// <exception cref="KuboException">The IPFS daemon failed for another reason than damage.</exception>
    public Task<VerifyContentResponse> VerifyAsync(Cid cid, bool direct, bool throttled, CancellationToken cancellationToken) =>
        VerifyAsync(new() { Cid = cid.ToByteString(), Direct = direct, Throttled = throttled }, cancellationToken);

    /// <summary>Verifies a copy by the terms of a request.</summary>
    /// <exception cref="KuboException">The IPFS daemon failed for another reason than damage.</exception>
    public async Task<VerifyContentResponse> VerifyAsync(VerifyContentRequest request, CancellationToken cancellationToken)
    {
        var cid = request.Cid.ToCid();
        var scrub = request.Throttled ? throttle.Begin(request.Urgent) : null;
        var check = checks.Create(request.Terms, CountAsync, request.FromDisk);
        _running[check] = cid;
        try
        {
            var damage = await check.FindFirstAsync(cid, request.Direct, cancellationToken);
            if (await TryFetchInLowerClusterAsync(damage, cid, request.Direct, CountAsync, cancellationToken))
            {
                damage = await check.FindFirstAsync(cid, request.Direct, cancellationToken);
                if (await IsOnlyElsewhereAsync(damage, cancellationToken))
                    throw NotDelivered(damage!.Value.Block);
            }

            var response = await check.DescribeAsync(request, damage, cancellationToken);
            response.Unpinned = pins.Find(cid) is null
                && await client.FindPinAsync(cid, request.Direct ? 0 : -1, cancellationToken) == KuboPinStatus.Unpinned;
            if (scrub is not null)
                await scrub.EndAsync(cancellationToken);
            return response;
        }
        finally
        {
            _running.TryRemove(check, out _);
        }

        Task CountAsync(int bytes)
        {
            _bytes.Add(bytes);
            Interlocked.Add(ref _unthrottledBytes, request.Throttled ? 0 : bytes);
            return scrub?.OnReadAsync(bytes, cancellationToken) ?? Task.CompletedTask;
        }
    }

    private static InvalidKuboResponseException NotDelivered(Cid block) =>
        new($"the cluster behind the IPFS proxy has not delivered block {block}");

    private async Task<long> GetStoreBytesAsync(CancellationToken cancellationToken)
    {
        if (_storeBytes is not var (at, bytes) || checks.Time.GetElapsedTime(at) > StoreBytesTtl)
        {
            bytes = long.CreateSaturating((await client.RepoStatAsync(cancellationToken)).RepoSize);
            _storeBytes = Tuple.Create(checks.Time.GetTimestamp(), bytes);
        }

        return bytes;
    }

    /// <summary>
    /// The proxy of another cluster shows the blocks of only one of its peers, so a block that is missing there is no damage. A block that
    /// it withholds because of a wrong hash is damage.
    /// </summary>
    private async Task<bool> IsOnlyElsewhereAsync(BlockDamage? damage, CancellationToken cancellationToken) =>
        damage is { IsMissing: true } && await client.IsClusterProxyAsync(cancellationToken);

    private async Task<bool> TryFetchInLowerClusterAsync(
        BlockDamage? damage, Cid root, bool direct, Func<int, Task> countAsync, CancellationToken cancellationToken)
    {
        if (!await IsOnlyElsewhereAsync(damage, cancellationToken))
            return false;
        if (!await repository.TryFetchAsync(damage!.Value.Block, cancellationToken))
            throw NotDelivered(damage.Value.Block);
        if (direct)
            return true;

        // The bytes stay in the lower cluster, so each block costs only the minimum of the throttle.
        await foreach (var _ in client.FetchDagAsync(root, cancellationToken))
            await countAsync(0);
        return true;
    }
}
