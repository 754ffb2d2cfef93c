using Cluster.Consensus.Replication;
using Cluster.Contracts;
using Google.Protobuf;
using Grpc.Core;
using Libp2p;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.Copies;

/// <summary>Passes the requests of <see cref="ConfirmationClient"/> to the local tracker.</summary>
public sealed class ConfirmationHostedService(
    Libp2pHost host, IConsensus consensus, ClusterOptions options, V1.CopyService.CopyServiceClient tracker, IpfsLinkWorker links)
    : IHostedService
{
    private const int MaxStreamsPerPeer = 4;

    /// <inheritdoc/>
    public Task StartAsync(CancellationToken cancellationToken)
    {
        host.Handle(ConfirmationClient.Protocol, ServeAsync, MaxStreamsPerPeer);
        return Task.CompletedTask;
    }

    /// <summary>Keeps the handler until the host closes. Without it, this peer would count as v1.1.6, whose status is enough.</summary>
    public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    private static V1.ConfirmCopiesResponse Reject(V1.ConfirmCopiesRequest request, string reason) =>
        new() { Confirmations = { request.Copies.Take(CopyLimits.MaxCids).Select(_ => new V1.Confirmation { Reason = reason }) } };

    private async Task ServeAsync(PeerStream stream, CancellationToken cancellationToken)
    {
        using var timeout = new CancellationTokenSource(ConfirmationClient.RequestTimeout, host.Options.Time);
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, stream.Aborted, cancellationToken);
        try
        {
            var bytes = await stream.Input.ReadFrameBytesAsync(ConfirmationClient.MaxMessageBytes, ended.Token);
            var response = await ConfirmAsync(stream.RemotePeer, V1.ConfirmCopiesRequest.Parser.ParseFrom(bytes ?? []), ended.Token);
            stream.Output.WriteFrame(response.ToByteArray());
            await stream.Output.FlushAsync(ended.Token);
            await stream.CloseWriteAsync();
        }
        catch (Exception error) when (error is IOException or OperationCanceledException)
        {
            // The other peer gets the error, keeps its copies and repeats the request.
            stream.Reset();
        }
    }

    private async Task<V1.ConfirmCopiesResponse> ConfirmAsync(
        PeerId caller, V1.ConfirmCopiesRequest request, CancellationToken cancellationToken)
    {
        if (!consensus.IsTrusted(caller) && !options.PinOnlyOnUntrustedPeers)
            return Reject(request, "it does not trust this peer");
        try
        {
            var response = await tracker.ConfirmCopiesAsync(request, cancellationToken: cancellationToken);
            if (response.Confirmations.Any(confirmation => !confirmation.Confirmed))
                links.Enqueue(caller);
            return response;
        }
        catch (RpcException error)
        {
            return Reject(request, error.Status.Detail);
        }
    }
}
