using System.Runtime.CompilerServices;
using Cluster.Consensus.Census;
using Cluster.Consensus.PeerCalls;
using Grpc.Core;
using Libp2p;
using Libp2p.Transfers;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.Copies;

/// <summary>Streams the report of the local copies to a peer that takes a census. Thread-safe.</summary>
public sealed class CopyReportHandler(LocalCopyReporter reporter)
{
    private const string NotTrusted = "it does not trust the counting peer";

    public static PeerMethod<V1.ReportCopiesRequest, V1.ReportCopiesResponse> Method { get; } = new()
    {
        Protocol = "/cluster-micro/census/1.0.0",
        Request = FrameCodec.Of(V1.ReportCopiesRequest.Parser),
        Response = FrameCodec.Of(V1.ReportCopiesResponse.Parser),
        Class = TrafficClass.Waiting,
        IsStreaming = true,
        MaxRequestBytes = 4 << 20,
        MaxStreamsPerPeer = 64,
        Refusal = new(
            NotTrusted,
            static _ => LocalCopyReporter.CreateError(PeerPresence.Rejecting, NotTrusted),
            static page => page.Header?.Presence == PeerPresence.Rejecting),
    };

    /// <summary>Streams the pages of the report. If the tracker fails, the last page says so.</summary>
    public async IAsyncEnumerable<V1.ReportCopiesResponse> HandleAsync(
        PeerId caller, V1.ReportCopiesRequest request, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        await using var pages = reporter.ReadAsync(caller, request, cancellationToken).GetAsyncEnumerator(cancellationToken);
        string failure;
        while (true)
        {
            try
            {
                if (!await pages.MoveNextAsync())
                    yield break;
            }
            catch (RpcException error) when (!cancellationToken.IsCancellationRequested)
            {
                failure = error.Status.Detail;
                break;
            }

            yield return pages.Current;
        }

        yield return LocalCopyReporter.CreateError(PeerPresence.Unreachable, $"its tracker failed: {failure}");
    }
}
