using Cluster.Contracts.V1;
using Google.Protobuf.Collections;

namespace Cluster.Hosting.Batching;

/// <summary>The adapters of the batched methods in <c>protos/</c>.</summary>
public static class BatchAdapters
{
    /// <summary><c>Cluster.Calls</c>.</summary>
    public static BatchAdapter<Call, CallBatch, CallResult, CallResultBatch> Cluster { get; } = new ClusterBatchAdapter();

    /// <summary><c>Tracker.Calls</c>, with cancellation.</summary>
    public static BatchAdapter<TrackerCall, TrackerCallBatch, TrackerCallResult, TrackerCallResultBatch> Tracker { get; } = new TrackerBatchAdapter();

    /// <summary><c>Connector.Calls</c>, with cancellation and interim results.</summary>
    public static BatchAdapter<ConnectorCall, ConnectorCallBatch, ConnectorCallResult, ConnectorCallResultBatch> Connector { get; } = new ConnectorBatchAdapter();

    private sealed class ClusterBatchAdapter : BatchAdapter<Call, CallBatch, CallResult, CallResultBatch>
    {
        public override bool IsCollected(Call call) => call.CallCase == Call.CallOneofCase.Status;

        public override RepeatedField<Call> GetCalls(CallBatch batch) => batch.Calls;

        public override RepeatedField<CallResult> GetResults(CallResultBatch batch) => batch.Results;

        public override string GetSpanName(Call call) => $"cluster/{call.CallCase}";

        public override string GetTraceParent(Call call) => call.TraceParent;

        public override void SetTraceParent(Call call, string context) => call.TraceParent = context;

        public override ulong GetId(Call call) => call.Id;

        public override void SetId(Call call, ulong id) => call.Id = id;

        public override ulong GetId(CallResult result) => result.Id;

        public override void SetId(CallResult result, ulong id) => result.Id = id;

        public override ItemError? GetError(CallResult result) => result.Error;

        public override CallResult CreateError(ItemError error) => new() { Error = error };
    }

    private sealed class TrackerBatchAdapter : BatchAdapter<TrackerCall, TrackerCallBatch, TrackerCallResult, TrackerCallResultBatch>
    {
        public override BatchOverflow Overflow => BatchOverflow.Reject;

        public override bool CompletesTogether => true;

        public override RepeatedField<TrackerCall> GetCalls(TrackerCallBatch batch) => batch.Calls;

        public override RepeatedField<TrackerCallResult> GetResults(TrackerCallResultBatch batch) => batch.Results;

        public override string GetSpanName(TrackerCall call) => $"tracker/{call.CallCase}";

        public override string GetTraceParent(TrackerCall call) => call.TraceParent;

        public override void SetTraceParent(TrackerCall call, string context) => call.TraceParent = context;

        public override ulong GetId(TrackerCall call) => call.Id;

        public override void SetId(TrackerCall call, ulong id) => call.Id = id;

        public override ulong GetId(TrackerCallResult result) => result.Id;

        public override void SetId(TrackerCallResult result, ulong id) => result.Id = id;

        public override ItemError? GetError(TrackerCallResult result) => result.Error;

        public override TrackerCallResult CreateError(ItemError error) => new() { Error = error };

        public override TrackerCall CreateCancellation() => new() { Cancel = new Empty() };

        public override bool IsCancellation(TrackerCall call) => call.CallCase == TrackerCall.CallOneofCase.Cancel;
    }

    private sealed class ConnectorBatchAdapter : BatchAdapter<ConnectorCall, ConnectorCallBatch, ConnectorCallResult, ConnectorCallResultBatch>
    {
        public override BatchOverflow Overflow => BatchOverflow.Reject;

        public override RepeatedField<ConnectorCall> GetCalls(ConnectorCallBatch batch) => batch.Calls;

        public override RepeatedField<ConnectorCallResult> GetResults(ConnectorCallResultBatch batch) => batch.Results;

        public override string GetSpanName(ConnectorCall call) => $"connector/{call.CallCase}";

        public override string GetTraceParent(ConnectorCall call) => call.TraceParent;

        public override void SetTraceParent(ConnectorCall call, string context) => call.TraceParent = context;

        public override ulong GetId(ConnectorCall call) => call.Id;

        public override void SetId(ConnectorCall call, ulong id) => call.Id = id;

        public override ulong GetId(ConnectorCallResult result) => result.Id;

        public override void SetId(ConnectorCallResult result, ulong id) => result.Id = id;

        public override ItemError? GetError(ConnectorCallResult result) => result.Error;

        public override ConnectorCallResult CreateError(ItemError error) => new() { Error = error };

        public override bool IsInterim(ConnectorCallResult result) => result.ResultCase == ConnectorCallResult.ResultOneofCase.Progress;

        public override ConnectorCall CreateCancellation() => new() { Cancel = new Empty() };

        public override bool IsCancellation(ConnectorCall call) => call.CallCase == ConnectorCall.CallOneofCase.Cancel;
    }
}
