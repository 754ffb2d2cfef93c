using System.Runtime.CompilerServices;
using Cluster.Consensus.Census;
using Cluster.Consensus.Metrics;
using Cluster.Consensus.PeerRpc;
using Google.Protobuf;
using Grpc.Core;
using Libp2p;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.Copies;

/// <summary>Requests the report of a peer in the way that the peer supports. Thread-safe.</summary>
public sealed class CopyReportClient(
    Libp2pHost host, LocalCopyReporter local, LegacyCopyReporter legacy, MetricCache metrics, TimeProvider timeProvider) : ICopyReportSource
{
    /// <summary>The protocol: one length-prefixed <c>ReportCopiesRequest</c>, then a stream of <c>ReportCopiesResponse</c>.</summary>
    public const string Protocol = "/cluster-micro/census/1.0.0";

    internal const int MaxMessageBytes = 4 << 20;

    internal static readonly TimeSpan MessageTimeout = TimeSpan.FromSeconds(20);

    /// <summary>Timeout for a peer without the protocol, whose whole list may have to be sorted first.</summary>
    internal static readonly TimeSpan LegacyTimeout = TimeSpan.FromMinutes(10);

    /// <inheritdoc/>
    public async IAsyncEnumerable<V1.ReportCopiesResponse> ReadAsync(
        PeerId peer, V1.ReportCopiesRequest request, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        if (peer == host.Id)
        {
            request = request.Clone();
            request.Position = ByteString.Empty;
        }
        else if (!host.IsConnected(peer) && !metrics.Latest("ping").Any(ping => ping.Peer == peer))
        {
            // A dial to a machine that is off would delay every count.
            throw new ClusterException(ClusterErrorKind.Unavailable, "it sends no pings");
        }

        using var timeout = new CancellationTokenSource(MessageTimeout, timeProvider);
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, cancellationToken);
        var limit = MessageTimeout;
        var report = peer == host.Id
            ? local.ReadAsync(request, ended.Token)
            : ReadRemoteAsync(peer, request, () => timeout.CancelAfter(limit = LegacyTimeout), ended.Token);
        await using var pages = report.GetAsyncEnumerator(ended.Token);
        while (await MoveNextAsync(pages, cancellationToken))
        {
            timeout.CancelAfter(Timeout.InfiniteTimeSpan);
            yield return pages.Current;
            timeout.CancelAfter(limit);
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
            throw PeerRpcErrors.ToClusterException(error is RpcException call ? GrpcErrors.ToCluster(call, "tracker") : error);
        }
    }

    private async IAsyncEnumerable<V1.ReportCopiesResponse> ReadRemoteAsync(
        PeerId peer, V1.ReportCopiesRequest request, Action onLegacy, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        await using (var pages = RequestAsync(peer, request, cancellationToken).GetAsyncEnumerator(cancellationToken))
        {
            bool? hasPage = null;
            try
            {
                hasPage = await pages.MoveNextAsync();
            }
            catch (ProtocolNotSupportedException)
            {
                onLegacy();
            }

            for (; hasPage == true; hasPage = await pages.MoveNextAsync())
                yield return pages.Current;
            if (hasPage is not null)
                yield break;
        }

        await foreach (var page in legacy.ReadAsync(peer, request, cancellationToken))
            yield return page;
    }

    private async IAsyncEnumerable<V1.ReportCopiesResponse> RequestAsync(
        PeerId peer, V1.ReportCopiesRequest request, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        await using var stream = await host.NewStreamAsync(peer, Protocol, cancellationToken);
        try
        {
            stream.Output.WriteFrame(request.ToByteArray());
            await stream.Output.FlushAsync(cancellationToken);
            while (await stream.Input.ReadFrameBytesAsync(MaxMessageBytes, cancellationToken) is { } bytes)
                yield return V1.ReportCopiesResponse.Parser.ParseFrom(bytes);
        }
        finally
        {
            // A census may end before the report does.
            stream.Reset();
        }
    }
}
