using Cluster.Consensus.Census;
using Cluster.Consensus.PeerRpc;
using Cluster.Consensus.Replication;
using Grpc.Core;
using Libp2p;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.Copies;

/// <summary>Serves <see cref="CopyReportClient"/> to trusted peers.</summary>
public sealed class CopyReportHostedService(Libp2pHost host, IConsensus consensus, LocalCopyReporter reporter) : IHostedService
{
    private const int MaxStreamsPerPeer = 64;

    /// <inheritdoc/>
    public Task StartAsync(CancellationToken cancellationToken)
    {
        host.Handle(CopyReportClient.Protocol, ServeAsync, MaxStreamsPerPeer);
        return Task.CompletedTask;
    }

    /// <summary>Keeps the handler until the host closes. Without it, this peer would count as v1.1.6.</summary>
    public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    /// <returns>The message that ends the report if the tracker fails.</returns>
    private async Task<V1.ReportCopiesResponse?> ReportAsync(
        V1.ReportCopiesRequest request, DelimitedMessageWriter<V1.ReportCopiesResponse> writer, CancellationToken cancellationToken)
    {
        try
        {
            await foreach (var page in reporter.ReadAsync(request, cancellationToken))
                await writer.WriteAsync(page, cancellationToken);
            return null;
        }
        catch (RpcException error)
        {
            return LocalCopyReporter.CreateError(V1.PeerPresence.Unreachable, $"its tracker failed: {error.Status.Detail}");
        }
    }

    private async Task ServeAsync(PeerStream stream, CancellationToken cancellationToken)
    {
        using var timeout = new CancellationTokenSource(CopyReportClient.MessageTimeout, host.Options.Time);
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, stream.Aborted, cancellationToken);

        // The other peer reads on only when its slowest report has begun.
        var writer = new DelimitedMessageWriter<V1.ReportCopiesResponse>(stream, CopyReportClient.LegacyTimeout, host.Options.Time);
        try
        {
            var bytes = await stream.Input.ReadFrameBytesAsync(CopyReportClient.MaxMessageBytes, ended.Token);
            timeout.CancelAfter(Timeout.InfiniteTimeSpan);
            var error = consensus.IsTrusted(stream.RemotePeer)
                ? await ReportAsync(V1.ReportCopiesRequest.Parser.ParseFrom(bytes ?? []), writer, ended.Token)
                : LocalCopyReporter.CreateError(V1.PeerPresence.Rejecting, "it does not trust the counting peer");
            if (error is not null)
                await writer.WriteAsync(error, ended.Token);
            await writer.CompleteAsync();
        }
        catch (Exception error) when (error is IOException or OperationCanceledException)
        {
            // The other peer shows this one as unreachable and counts no further copy of it.
            stream.Reset();
        }
    }
}
