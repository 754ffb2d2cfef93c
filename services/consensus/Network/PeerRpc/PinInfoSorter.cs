using System.Runtime.CompilerServices;
using Cluster.Consensus.Clients;
using Cluster.Consensus.RawMessages;
using Cluster.Contracts;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.PeerRpc;

/// <summary>
/// Sorts a peer's statuses by CID. v1.1.6 lists them in the order of its datastore, which is that of base32 text and not of bytes; merging needs the same order
/// from all peers. Items are sorted in runs of limited size, which are kept in a temporary file if there are several.
/// </summary>
internal static class PinInfoSorter
{
    /// <summary>Bytes of a run: what a list costs in memory.</summary>
    internal const int RunBytes = 16 << 20;

    /// <summary>Maximum size of a peer's list on disk in bytes: 20 million pins of the usual size.</summary>
    internal const long MaxBytes = 8L << 30;

    private const int PageItems = 512;

    /// <summary>Returns the same items, sorted. Of items with the same CID the last one is kept.</summary>
    /// <exception cref="ClusterException">The list is too long or invalid.</exception>
    internal static async IAsyncEnumerable<PinInfoPage> SortAsync(
        IAsyncEnumerable<PinInfoPage> pages, [EnumeratorCancellation] CancellationToken cancellationToken, int runBytes = RunBytes)
    {
        var run = new SortRun();
        using var spilled = new SortSpillFile();
        long total = 0;
        await foreach (var page in pages.WithCancellation(cancellationToken))
        {
            run.Add(page.Message);
            total += page.Message.Length;
            if (total > MaxBytes)
                throw new ClusterException(ClusterErrorKind.ResourceExhausted, $"the peer lists more than {MaxBytes} bytes");
            if (run.Bytes < runBytes)
                continue;
            await spilled.AddAsync(run, cancellationToken);
            run = new SortRun();
        }

        using var message = new RawMessage(64 << 10);
        var count = 0;
        foreach (var item in spilled.Count == 0 ? run.Sorted() : spilled.Merge(run))
        {
            message.Field(V1.TrackerStatusAllResponse.ItemsFieldNumber, item.Span);
            if (++count < PageItems && message.Length < MessagePages.PageBytes)
                continue;
            cancellationToken.ThrowIfCancellationRequested();
            yield return new PinInfoPage(message.Span.ToArray());
            message.Clear();
            count = 0;
        }

        if (count > 0)
            yield return new PinInfoPage(message.Span.ToArray());
    }
}
