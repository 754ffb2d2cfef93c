using Cluster.Hosting.Batching;
using Cluster.Hosting.Workers;
using Grpc.Core;
using Ipld;
using Libp2p;
using Libp2p.Transfers;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.PeerRpc;

/// <summary>Server for <see cref="StatusStreamClient"/>: returns this peer's statuses to trusted peers.</summary>
internal sealed class StatusStreamServer : IDisposable
{
    /// <summary>Streams of one peer: it needs one, and may open the next before the last has ended here.</summary>
    private const int LinesPerPeer = 4;

    /// <summary>Maximum number of calls of one stream without a result; further ones are rejected. Clients have a quarter of it at most.</summary>
    private const int MaxPendingCalls = 4096;

    private static readonly TimeSpan CallTimeout = TimeSpan.FromSeconds(60);

    private readonly Libp2pHost _host;
    private readonly PeerRpcDependencies _parts;
    private readonly TimeSpan _stall;

    internal StatusStreamServer(Libp2pHost host, PeerRpcDependencies parts, TimeSpan stall)
    {
        _host = host;
        _parts = parts;
        _stall = stall;
        host.Handle(StatusStreamClient.Protocol, ServeAsync, LinesPerPeer);
    }

    /// <inheritdoc/>
    public void Dispose() => _host.RemoveHandler(StatusStreamClient.Protocol);

    private async Task ServeAsync(PeerStream stream, CancellationToken cancellationToken)
    {
        using var ending = CancellationTokenSource.CreateLinkedTokenSource(stream.Aborted, cancellationToken);
        stream.Class = TrafficClass.Control;
        try
        {
            await BatchServer.ServeAsync(
                BatchAdapters.Tracker,
                new DelimitedMessageReader<V1.TrackerCallBatch>(stream, V1.TrackerCallBatch.Parser, StatusStreamClient.MaxMessageBytes),
                new DelimitedMessageWriter<V1.TrackerCallResultBatch>(stream, _stall, _host.Options.Time),
                (call, _, token) => AnswerAsync(stream.RemotePeer, call, token),
                MaxPendingCalls,
                CancellationToken.None,
                ending.Token);
        }
        catch (IOException)
        {
            // The peer disconnected or does not read. It opens another stream when it needs one.
            stream.Reset();
        }
    }

    private async ValueTask<V1.TrackerCallResult> AnswerAsync(PeerId caller, V1.TrackerCall call, CancellationToken cancellationToken)
    {
        if (!_parts.Consensus.IsTrusted(caller))
            return Failure(StatusCode.PermissionDenied, "client does not have permissions to call PinTracker.Status");
        if (call.CallCase != V1.TrackerCall.CallOneofCase.Status)
            return Failure(StatusCode.Unimplemented, "only statuses are told here");
        if (!Cid.TryFromBytes(call.Status.Cid.Span, out var cid, out var error))
            return Failure(StatusCode.InvalidArgument, "bad cid: " + error);
        using var deadline = new Deadline(CallTimeout, _host.Options.Time, cancellationToken);
        try
        {
            var info = await _parts.Tracker.StatusAsync(cid, _parts.Consensus.State.LastChangeOf(cid), deadline.Token);
            _parts.Reports.Identify(_parts.Self.Id, info);
            return new V1.TrackerCallResult { Info = info };
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            return Failure(StatusCode.DeadlineExceeded, "context deadline exceeded");
        }
        catch (Exception e) when (e is not OperationCanceledException)
        {
            return Failure(StatusCode.Internal, e.Message);
        }
    }

    private static V1.TrackerCallResult Failure(StatusCode code, string message) => new() { Error = new V1.ItemError { Code = (int)code, Message = message } };
}
