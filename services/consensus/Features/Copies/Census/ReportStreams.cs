using Cluster.Consensus.PeerCalls;
using Libp2p;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.Census;

/// <summary>The open streams of one census. Different reports may be read at the same time.</summary>
internal sealed class ReportStreams(
    ICopyReportSource source, V1.ReportCopiesRequest request, Func<PeerId, bool> sendsPings, CancellationToken cancellationToken)
    : IAsyncDisposable
{
    private readonly Lock _lock = new();
    private readonly Dictionary<PeerReport, IAsyncEnumerator<V1.ReportCopiesResponse>> _streams = [];

    /// <summary>The peer whose report lists the good copies from the start.</summary>
    public PeerId? ListsGood { get; init; }

    /// <summary>Gives a report its next page, or ends it with the error of its peer.</summary>
    /// <returns>The page; null after an error.</returns>
    public async Task<V1.ReportCopiesResponse?> ReadAsync(PeerReport report)
    {
        var stream = GetStream(report);
        try
        {
            if (await stream.MoveNextAsync())
            {
                report.Add(stream.Current);
                return stream.Current;
            }

            report.Fail(PeerPresence.Unreachable, "its report was cut off");
        }
        catch (ClusterException error)
        {
            report.Fail(GetPresence(report.Peer, error), error.Message);
        }

        return null;
    }

    /// <summary>Replaces a report of which only the first page was read by one that lists the good copies too.</summary>
    public async Task ListGoodCopiesAsync(PeerReport report)
    {
        await GetStream(report).DisposeAsync();
        lock (_lock)
            _streams[report] = Open(report, new(request) { ListGood = true });
        report.Reset();
        await ReadAsync(report);
    }

    public async ValueTask DisposeAsync() => await Task.WhenAll(_streams.Values.Select(stream => stream.DisposeAsync().AsTask()));

    private IAsyncEnumerator<V1.ReportCopiesResponse> GetStream(PeerReport report)
    {
        lock (_lock)
        {
            if (!_streams.TryGetValue(report, out var stream))
                _streams[report] = stream = Open(report, report.Peer == ListsGood ? new(request) { ListGood = true } : request);
            return stream;
        }
    }

    private IAsyncEnumerator<V1.ReportCopiesResponse> Open(PeerReport report, V1.ReportCopiesRequest wanted) =>
        source.ReadAsync(report.Peer, wanted, cancellationToken).GetAsyncEnumerator(cancellationToken);

    /// <summary>A peer that is busy or slow has not lost anything, so its copies are unknown and not absent as long as it pings.</summary>
    private PeerPresence GetPresence(PeerId peer, ClusterException error) => error switch
    {
        { Kind: ClusterErrorKind.NotTrusted } => PeerPresence.Rejecting,
        { PeerError.Kind: PeerFailure.Busy or PeerFailure.TimedOut } when sendsPings(peer) => PeerPresence.Lagging,
        _ => PeerPresence.Unreachable,
    };
}
