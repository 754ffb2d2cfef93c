using System.Runtime.CompilerServices;
using Cluster.Consensus.Census;
using Cluster.Consensus.PeerCalls;
using Cluster.Hosting.Workers;
using Libp2p;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.Search;

/// <summary>Limits the time for a report of given CIDs, so that one slow peer does not hold up a page of statuses.</summary>
public sealed class TimedReportSource(ICopyReportSource source, TimeProvider timeProvider) : ICopyReportSource
{
    public static readonly TimeSpan Timeout = TimeSpan.FromSeconds(2);

    /// <inheritdoc/>
    public IAsyncEnumerable<V1.ReportCopiesResponse> ReadAsync(
        PeerId peer, V1.ReportCopiesRequest request, CancellationToken cancellationToken) =>
        request.Cids.Count == 0 ? source.ReadAsync(peer, request, cancellationToken) : ReadWholeAsync(peer, request, cancellationToken);

    private async IAsyncEnumerable<V1.ReportCopiesResponse> ReadWholeAsync(
        PeerId peer, V1.ReportCopiesRequest request, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        using var deadline = new Deadline(Timeout, timeProvider, cancellationToken);
        var (pages, copies) = (new List<V1.ReportCopiesResponse>(), 0);
        try
        {
            await foreach (var page in source.ReadAsync(peer, request, deadline.Token))
            {
                pages.Add(page);
                copies += Math.Max(1, page.Copies.Count);
                if (page.Complete || copies > request.Cids.Count)
                    break;
            }
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            throw new PeerError(PeerFailure.TimedOut, "it has not responded within 2 s").ToException();
        }

        foreach (var page in pages)
            yield return page;
    }
}
