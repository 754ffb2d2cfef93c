using System.Runtime.CompilerServices;
using Cluster.Consensus.Census;
using Cluster.Consensus.PeerCalls;
using Libp2p;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.Search;

/// <summary>Limits the time for a report of given CIDs, so that one silent peer does not hold up a page of statuses.</summary>
public sealed class TimedReportSource(ICopyReportSource source, SlowPeers slowPeers) : ICopyReportSource
{
    /// <inheritdoc/>
    public IAsyncEnumerable<V1.ReportCopiesResponse> ReadAsync(
        PeerId peer, V1.ReportCopiesRequest request, CancellationToken cancellationToken) =>
        request.Cids.Count == 0 ? source.ReadAsync(peer, request, cancellationToken) : ReadInTimeAsync(peer, request, cancellationToken);

    private async IAsyncEnumerable<V1.ReportCopiesResponse> ReadInTimeAsync(
        PeerId peer, V1.ReportCopiesRequest request, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        List<V1.ReportCopiesResponse> pages;
        try
        {
            pages = await slowPeers.CallAsync(peer, ended => ReadWholeAsync(peer, request, ended), cancellationToken);
        }
        catch (TimeoutException error)
        {
            throw new PeerError(slowPeers.IsSilent(peer) ? PeerFailure.Unreachable : PeerFailure.TimedOut, error.Message).ToException();
        }

        foreach (var page in pages)
            yield return page;
    }

    private async Task<List<V1.ReportCopiesResponse>> ReadWholeAsync(
        PeerId peer, V1.ReportCopiesRequest request, CancellationToken cancellationToken)
    {
        var (pages, copies) = (new List<V1.ReportCopiesResponse>(), 0);
        await foreach (var page in source.ReadAsync(peer, request, cancellationToken))
        {
            pages.Add(page);
            copies += Math.Max(1, page.Copies.Count);
            if (page.Complete || copies > request.Cids.Count)
                break;
        }

        return pages;
    }
}
