using System.Diagnostics;
using Cluster.Contracts;
using Cluster.Contracts.V1;
using Cluster.Hosting.Batching;
using Cluster.Hosting.Telemetry;
using Cluster.Model.PinningService;
using Cluster.Tracker.Deletion;
using Cluster.Tracker.Operations;
using Google.Protobuf;
using Grpc.Core;
using Ipld;

namespace Cluster.Tracker.Clients;

/// <summary>Status of one CID in the IPFS daemon, or the error.</summary>
/// <param name="Error">Null when it answered.</param>
/// <param name="IsAway">Whether the error is that the daemon is away.</param>
public readonly record struct PinCheckResult(IpfsPinStatus Kind, string? Error, bool IsAway = false)
{
    /// <summary>Whether the pins of an upload keep blocks for the CID, which may be only some parts of its DAG.</summary>
    public bool HasUpload { get; init; }
}

/// <summary>The tracker's operations and status checks on one stream to the connector.</summary>
internal sealed class ConnectorSession : IRequestSink
{
    // Operations have small ids; checks use those above.
    private const ulong FirstCheckId = 1UL << 63;

    private const string PrivateNetworkNote = ". This peer is outside the public IPFS network, so it can fetch only from the members. "
        + "Add the content itself, or see \"ipfs-cluster-service make-public --help\"";

    private readonly PinTracker _tracker;
    private readonly BatchStream<ConnectorCall, ConnectorCallBatch, ConnectorCallResult, ConnectorCallResultBatch> _stream;

    // Of the message being read.
    private readonly List<RequestResult> _completed = [];
    private ulong _lastCheckId = FirstCheckId;

    public ConnectorSession(PinTracker tracker)
    {
        _tracker = tracker;

        // The answer arrives in the background, so this has it ready for the first pin that fails.
        _ = tracker.Settings.IsNetworkPrivate();
        _stream = new(BatchAdapters.Connector, ReportCompleted);
    }

    /// <summary>Runs until the stream ends.</summary>
    /// <exception cref="RpcException">The stream was lost.</exception>
    public Task RunAsync(AsyncDuplexStreamingCall<ConnectorCallBatch, ConnectorCallResultBatch> call, CancellationToken cancellationToken) =>
        _stream.RunAsync(_ => call, cancellationToken);

    public void Send(TrackerCommand action)
    {
        if (action is CancelOperation)
            _stream.Cancel(action.Id);
        else
            SendOperation(action);
    }

    private void SendOperation(TrackerCommand action)
    {
        var call = CreateCall(action);
        Activity? span = null;
        if (!_tracker.Traces.IsEmpty && action is not StartCheck)
        {
            var cid = action is StartPin pin ? pin.Pin.Cid : ((StartUnpin)action).Cid;
            span = Tracing.ContinueDetached($"tracker/{call.CallCase}", _tracker.Traces.Find(cid), ActivityKind.Internal);
            call.TraceParent = span?.Id ?? "";
        }

        _stream.Send(action.Id, call, new OperationCall(this, action.Id, span));
    }

    /// <summary>Requests the status of a CID from the IPFS daemon.</summary>
    /// <exception cref="RpcException">UNAVAILABLE: the stream was lost.</exception>
    public async Task<PinCheckResult> CheckAsync(Cid cid, int maxDepth, CancellationToken cancellationToken)
    {
        var id = Interlocked.Increment(ref _lastCheckId);
        var check = new CheckCall();
        _stream.Send(id, new ConnectorCall { Status = new PinStatusRequest { Cid = cid.ToByteString(), MaxDepth = maxDepth } }, check);
        try
        {
            return await check.Result.WaitAsync(cancellationToken);
        }
        catch (OperationCanceledException)
        {
            _stream.Cancel(id);
            throw;
        }
    }

    private static ConnectorCall CreateCall(TrackerCommand action) => action switch
    {
        StartPin pin => new ConnectorCall { Pin = PinRequest(pin.Pin, pin.IsBatchOnly) },
        StartUnpin unpin => new ConnectorCall
        {
            Unpin = new ConnectorUnpinRequest
            {
                Cid = unpin.Cid.ToByteString(),
                Ticket = UnsafeByteOperations.UnsafeWrap(unpin.Permit.Ticket),
                DirectOnly = unpin.DirectOnly,
                KeepRoot = unpin.Permit.Check.Kind == SpareKind.Narrowed,
                Release = unpin.Permit.Check.Kind == SpareKind.Moved,
            },
        },
        // Depth 0 finds both kinds of pins.
        StartCheck check => new ConnectorCall { Status = new PinStatusRequest { Cid = check.Cid.ToByteString(), MaxDepth = 0 } },
        _ => throw new ArgumentException($"{action.GetType().Name} is not a request to the connector", nameof(action)),
    };

    private static ConnectorPinRequest PinRequest(TrackedPin pin, bool isBatchOnly)
    {
        var request = new ConnectorPinRequest { Cid = pin.Cid.ToByteString(), MaxDepth = pin.MaxDepth, BatchOnly = isBatchOnly };
        var details = PinInfo.Parser.ParseFrom(pin.Details.Span);
        request.Metered = RequestedContent.IsMetered(details.Metadata);

        // pin/update reports no fetched bytes. pin/add too fetches only what the old version lacks.
        if (pin.PinUpdate is { } source && !request.Metered)
            request.PinUpdate = source.ToByteString();
        request.Origins.Add(details.Origins);
        request.Allocated = details.Allocations.Count > 0;
        return request;
    }

    // "context canceled" is all that v1.1.6 says when pin_timeout ends a fetch. It stays in the text, because scripts search for it.
    private string Explain(PinFailure cause, string error) =>
        cause == PinFailure.ContentNotFound
            ? "the content was not found: no IPFS peer sent any of the missing blocks within pin_timeout (context canceled)"
                + (_tracker.Settings.IsNetworkPrivate() ? PrivateNetworkNote : "")
            : error;

    private RequestResult CreateResult(ulong id, StatusCode code, string error, PinFailure cause = PinFailure.Unspecified) =>
        new(id, Explain(cause, error), GetKind(code, cause));

    private static RequestFailureKind GetKind(StatusCode code, PinFailure cause) => code switch
    {
        StatusCode.Unavailable => RequestFailureKind.DaemonAway,
        StatusCode.Cancelled => RequestFailureKind.Returned,
        StatusCode.DeadlineExceeded => RequestFailureKind.NoProgress,
        StatusCode.Aborted => RequestFailureKind.NotBatched,
        _ when cause == PinFailure.NoSpace => RequestFailureKind.NoSpace,
        _ => RequestFailureKind.Refused,
    };

    /// <summary>Reports the results of a message together: each report is one commit of the index.</summary>
    private void ReportCompleted()
    {
        if (_completed.Count == 0)
            return;
        _tracker.Report(_completed);
        _completed.Clear();
    }

    /// <summary>The request of an operation.</summary>
    private sealed class OperationCall(ConnectorSession session, ulong id, Activity? span) : PendingCall<ConnectorCallResult>
    {
        protected override void Complete(ConnectorCallResult result)
        {
            EndSpan(result.Error?.Message);
            session._completed.Add(result.Error is { } error
                ? session.CreateResult(id, (StatusCode)error.Code, error.Message, result.PinFailure)
                : new RequestResult(id, null, default, (IpfsPinStatus)(int)(result.Status?.Pin ?? DaemonPin.Unpinned)));
        }

        protected override void Report(ConnectorCallResult interim) => session._tracker.ReportProgress(id, interim.Progress ?? new());

        protected override void Fail(RpcException error)
        {
            EndSpan(error.Status.Detail);
            // Otherwise the stream was lost, and the tracker sends its running operations again on the next one.
            if (error.StatusCode is StatusCode.Cancelled or StatusCode.ResourceExhausted)
                session._tracker.Report([session.CreateResult(id, error.StatusCode, error.Status.Detail)]);
        }

        private void EndSpan(string? error)
        {
            if (error is not null)
                span.SetFailed(error);
            span?.Dispose();
        }
    }

    /// <summary>A status check.</summary>
    private sealed class CheckCall : PendingCall<ConnectorCallResult>
    {
        private readonly TaskCompletionSource<PinCheckResult> _result = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public Task<PinCheckResult> Result => _result.Task;

        protected override void Complete(ConnectorCallResult result) => _result.TrySetResult(result.Status is { } status
            ? new PinCheckResult((IpfsPinStatus)(int)status.Pin, null) { HasUpload = status.HasUpload }
            : new PinCheckResult(
                IpfsPinStatus.Unpinned, result.Error?.Message ?? "the connector returned no status", result.Error?.Code == (int)StatusCode.Unavailable));

        protected override void Fail(RpcException error) => _result.TrySetException(error);
    }
}
