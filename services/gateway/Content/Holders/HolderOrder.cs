using Cluster.Contracts.V1;
using Cluster.Hosting;
using Google.Protobuf;

namespace Cluster.Gateway.Content.Holders;

/// <summary>Puts the peers that failed in the last ten seconds behind the others. Does no I/O. Thread-safe.</summary>
internal sealed class HolderOrder(TimeProvider timeProvider)
{
    public static readonly TimeSpan FailureTtl = TimeSpan.FromSeconds(10);

    private readonly ExpiringCache<ByteString, long> _failures = new(FailureTtl, timeProvider);

    public void MarkFailed(ContentHolder holder)
    {
        var now = timeProvider.GetTimestamp();
        _failures.Set(holder.Peer, now, now);
    }

    /// <summary>Keeps the given order, except that failed peers come last, and the latest failure at the very end.</summary>
    public IEnumerable<ContentHolder> Sort(IEnumerable<ContentHolder> holders) =>
        holders.OrderBy(holder => _failures.TryGet(holder.Peer, out var time) ? time : long.MinValue);
}
