using Cluster.Connector.HostedServices;
using Cluster.Contracts.V1;
using KuboRpc;

namespace Cluster.Connector.Reading;

/// <summary>Finds out whether the IPFS daemon hashes what it reads, and whether it is another cluster. Thread-safe.</summary>
public sealed class StoreInspector(KuboClient kubo, IpfsHealthWatcher health, TimeProvider timeProvider)
{
    /// <summary>A quick restart of the IPFS daemon can go unnoticed, so a setting that was on is read again after this time.</summary>
    private static readonly TimeSpan HashingTtl = TimeSpan.FromSeconds(1);

    private volatile Inspection? _last;

    /// <summary>Returns the description, which the caller must not change.</summary>
    public async ValueTask<DescribeStoreResponse> DescribeAsync(CancellationToken cancellationToken)
    {
        var (upSince, now) = (health.State.Since, timeProvider.GetTimestamp());
        var last = _last is { } known && known.UpSince == upSince ? known : null;

        // Kubo shows its file and not its running state, so a setting that was off stays off until Kubo has been restarted.
        if (last is not null && (!last.Store.HashesReads || timeProvider.GetElapsedTime(last.Time, now) < HashingTtl))
            return last.Store;
        var isCluster = last is null && await kubo.IsClusterProxyAsync(cancellationToken);
        var store = new DescribeStoreResponse { IsCluster = isCluster, HashesReads = !isCluster && await HashesAsync(cancellationToken) };
        _last = new(store, upSince, now);
        return store;
    }

    private async Task<bool> HashesAsync(CancellationToken cancellationToken)
    {
        try
        {
            return await kubo.ConfigKeyAsync("Datastore/HashOnRead", cancellationToken) == "true";
        }
        catch (KuboException error) when (error is ConfigKeyException or KuboResponseException)
        {
            // The setting is absent, or this client may not read the configuration.
            return false;
        }
    }

    private sealed record Inspection(DescribeStoreResponse Store, DateTimeOffset UpSince, long Time);
}
