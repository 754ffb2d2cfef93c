using System.Globalization;

namespace Cluster.Monitor.Informers;

/// <summary>Which size the disk informer publishes.</summary>
public enum DiskMetric
{
    /// <summary><c>freespace</c>: what may still be stored; the more the better.</summary>
    FreeSpace,

    /// <summary><c>reposize</c>: what is stored; the less the better.</summary>
    RepoSize,
}

/// <summary>Free or used space of the IPFS repository in bytes.</summary>
/// <param name="metric">The metric.</param>
/// <param name="timeToLive">Its TTL.</param>
/// <param name="daemon">Returns the size of the repository; null if the IPFS daemon is unavailable.</param>
/// <param name="published">Receives the weight of each run, for the gauge <c>informer_disk</c>.</param>
public sealed class DiskInformer(
    DiskMetric metric, TimeSpan timeToLive, Func<CancellationToken, Task<(ulong RepoSize, ulong StorageMax)?>> daemon, Action<long>? published = null)
    : IInformer
{
    /// <summary>Returns whether the IPFS daemon cannot write. It then has no valid metric of either kind.</summary>
    public Func<bool> CannotStore { get; init; } = static () => false;

    /// <inheritdoc/>
    public string Name => "disk";

    /// <inheritdoc/>
    public TimeSpan TimeToLive => timeToLive;

    /// <inheritdoc/>
    public async Task<IReadOnlyList<InformerMetric>> FindAsync(CancellationToken cancellationToken)
    {
        var name = metric == DiskMetric.FreeSpace ? "freespace" : "reposize";
        if (await daemon(cancellationToken) is not { } size)
            return [new InformerMetric(name, "0", false)];
        var finding = CannotStore() ? new(name, "0", false)
            : metric == DiskMetric.RepoSize ? Used(name, size.RepoSize) : Free(name, size.RepoSize, size.StorageMax);
        published?.Invoke(finding.Weight);
        return [finding];
    }

    private static InformerMetric Used(string name, ulong bytes) => new(name, Text(bytes), true, -Weight(bytes));

    // A full repository has no valid metric, so that this peer gets no allocations.
    private static InformerMetric Free(string name, ulong used, ulong max) =>
        max > used ? new(name, Text(max - used), true, Weight(max - used)) : new(name, "0", false);

    private static long Weight(ulong bytes) => (long)Math.Min(bytes, long.MaxValue);

    private static string Text(ulong bytes) => bytes.ToString(CultureInfo.InvariantCulture);
}
