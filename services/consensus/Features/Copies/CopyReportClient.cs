using System.Runtime.CompilerServices;
using Cluster.Consensus.Census;
using Cluster.Consensus.Metrics;
using Cluster.Consensus.PeerCalls;
using Cluster.Hosting.Workers;
using Google.Protobuf;
using Libp2p;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.Copies;

/// <summary>Requests the report of a peer in the way that the peer supports. Thread-safe.</summary>
public sealed class CopyReportClient(IPeerCalls calls, LegacyCopyReporter legacy, MetricCache metrics, TimeProvider timeProvider)
    : ICopyReportSource
{
    /// <summary>The time limit for each page of a peer without the protocol, whose whole list may have to be sorted first.</summary>
    private static readonly TimeSpan LegacyTimeout = TimeSpan.FromMinutes(10);

    /// <inheritdoc/>
    public async IAsyncEnumerable<V1.ReportCopiesResponse> ReadAsync(
        PeerId peer, V1.ReportCopiesRequest request, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        if (peer == calls.LocalPeer)
        {
            request = request.Clone();
            request.Position = ByteString.Empty;
        }
        else if (!calls.IsConnected(peer) && !metrics.Latest("ping").Any(ping => ping.Peer == peer))
        {
            // A dial to a machine that is off would delay every count.
            throw new PeerError(PeerFailure.Unreachable, "it sends no pings").ToException();
        }

        var isLegacy = false;
        await foreach (var result in calls.StreamAsync(peer, CopyReportHandler.Method, request, cancellationToken))
        {
            isLegacy = result.Error?.Kind == PeerFailure.Unsupported;
            if (!isLegacy)
                yield return result.GetValueOrThrow();
        }

        if (!isLegacy)
            yield break;
        using var deadline = new Deadline(LegacyTimeout, timeProvider, cancellationToken);
        await using var pages = legacy.ReadAsync(peer, request, deadline.Token).GetAsyncEnumerator(deadline.Token);
        while (await MoveNextAsync(pages, cancellationToken))
        {
            deadline.Suspend();
            yield return pages.Current;
            deadline.Restart(LegacyTimeout);
        }
    }

    private static async Task<bool> MoveNextAsync(IAsyncEnumerator<V1.ReportCopiesResponse> pages, CancellationToken cancellationToken)
    {
        try
        {
            return await pages.MoveNextAsync();
        }
        catch (Exception error)
        {
            cancellationToken.ThrowIfCancellationRequested();
            throw Failures.ToClusterException(error);
        }
    }
}
