using System.Runtime.CompilerServices;
using Cluster.Consensus.Clients;
using Cluster.Consensus.Metrics;
using Cluster.Contracts;
using Cluster.Model;
using Cluster.Pinset;
using Libp2p;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.Census;

/// <summary>
/// Makes a report of the statuses of a peer that lacks the protocol, such as v1.1.6. Its position in the pinset is unknown, so the report
/// lists good copies too. Thread-safe.
/// </summary>
public sealed class LegacyCopyReporter(IRemotePeers peers, PinStore state, MetricCache metrics)
{
    private const int MaxConcurrentStatuses = 8;

    // A copy that is not listed counts as waiting.
    private const TrackerStatus Listed = TrackerStatus.Pinning |
        TrackerStatus.Pinned | TrackerStatus.PinError | TrackerStatus.ClusterError | TrackerStatus.UnexpectedlyUnpinned;

    /// <inheritdoc cref="ICopyReportSource.ReadAsync"/>
    public async IAsyncEnumerable<V1.ReportCopiesResponse> ReadAsync(
        PeerId peer, V1.ReportCopiesRequest request, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        var tracker = peers.TrackerOf(peer);
        var page = new V1.ReportCopiesResponse
        {
            Header = new() { Presence = PeerPresence.Legacy, IpfsPeerId = metrics.PingOf(peer).IpfsId },
        };
        foreach (var cids in request.Cids.Chunk(MaxConcurrentStatuses))
        {
            var statuses = await Task.WhenAll(cids.Select(cid => tracker.StatusAsync(cid.ToCid(), 0, cancellationToken).AsTask()));
            page.Copies.Add(statuses.Select(ToCurrentCopy));
        }

        if (request.Cids.Count == 0)
        {
            await foreach (var statuses in tracker.StatusAllAsync((int)Listed, 0, cancellationToken))
            {
                foreach (var status in statuses.Decode().Items)
                {
                    // The lists of v1.1.6 take every direct pin for lost.
                    var isDoubtful = status.Status == V1.TrackerStatus.UnexpectedlyUnpinned
                        && state.Find(status.Cid.ToCid()) is { MaxDepth: 0 };
                    page.Copies.Add(ToCopy(isDoubtful ? await tracker.StatusAsync(status.Cid.ToCid(), 0, cancellationToken) : status));
                }

                yield return page;
                page = new V1.ReportCopiesResponse();
            }
        }

        page.Complete = true;
        yield return page;
    }

    private V1.ReportedCopy ToCurrentCopy(V1.PinInfo status)
    {
        var copy = ToCopy(status);
        if (copy.State == CopyState.Good && LegacyStatus.IsOutdated(status, state.Find(status.Cid.ToCid())))
            copy.State = CopyState.Waiting;
        return copy;
    }

    private static V1.ReportedCopy ToCopy(V1.PinInfo status) => new()
    {
        Cid = status.Cid,
        Error = status.Error,
        Since = status.Timestamp,
        Attempts = status.AttemptCount,
        Queued = status.Status == V1.TrackerStatus.PinQueued,
        Fetch = status.Status == V1.TrackerStatus.Pinning ? new() : null,
        State = status.Status switch
        {
            V1.TrackerStatus.Pinned => CopyState.Good,
            V1.TrackerStatus.PinError or V1.TrackerStatus.UnexpectedlyUnpinned => CopyState.Failed,
            V1.TrackerStatus.ClusterError => CopyState.Absent,
            _ => CopyState.Waiting,
        },
    };
}
