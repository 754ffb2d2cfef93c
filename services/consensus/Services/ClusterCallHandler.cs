using System.Diagnostics;
using Cluster.Consensus.Pinning;
using Cluster.Consensus.Replication;
using Cluster.Contracts;
using Cluster.Hosting.Batching;
using Cluster.Hosting.Telemetry;
using Cluster.Model;
using Google.Protobuf.Collections;
using Microsoft.Extensions.Logging;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.Services;

/// <summary>
/// Handles batches of calls. The writes of a batch are one commit, and commits of all streams that are waiting share an fsync.
/// </summary>
internal sealed class ClusterCallHandler(ClusterServiceDependencies parts, ILogger logger)
{
    /// <summary>
    /// Number of calls of a stream without a result from which on no further batch is read. Results count until they are sent, so that
    /// a client that does not read them cannot fill the memory.
    /// </summary>
    public const int MaxPendingCalls = 16_384;

    /// <summary>Handles the calls of a batch. Each gets one result, which may be an error.</summary>
    public async Task HandleAsync(RepeatedField<V1.Call> calls, BatchResultQueue<V1.CallResult> results, CancellationToken cancellationToken)
    {
        var writes = parts.Operations.BeginBatch();
        var written = new List<V1.CallResult>();
        List<Activity>? spans = null;
        List<Task>? others = null;
        var streamCaller = CallerContext.Current;
        foreach (var call in calls)
        {
            // The asynchronous parts of a call keep the caller that they began with.
            if (!Equals(CallerContext.Current, call.Caller ?? streamCaller))
                CallerContext.Current = call.Caller ?? streamCaller;
            try
            {
                switch (call.CallCase)
                {
                    case V1.Call.CallOneofCase.Pin when CallerContext.Owner is { } owner:
                        var owned = parts.Operations.Owned.PlanPin(owner, call.Pin.ToModel(), call.Pin.Size);
                        writes.AddOwned(owned, StartWrite(call, ref spans));
                        written.Add(new V1.CallResult { Id = call.Id, Pin = owned.Pin.ToMessage() });
                        break;
                    case V1.Call.CallOneofCase.Pin:
                        var pinSpan = StartWrite(call, ref spans);
                        var allocating = parts.Operations.PlanPinAsync(call.Pin.ToModel(), cancellationToken);
                        if (allocating.IsCompletedSuccessfully)
                            written.Add(AddPin(writes, call.Id, allocating.Result, pinSpan));
                        else
                            (others ??= []).Add(SendResultAsync(results, call.Id, PinAsync(allocating, pinSpan, cancellationToken)));
                        break;
                    case V1.Call.CallOneofCase.Unpin:
                        var unpinSpan = StartWrite(call, ref spans);
                        var unpinned = call.Unpin.Cid.ToCid();
                        var planning = parts.Operations.PlanUnpinAsync(unpinned, cancellationToken);
                        if (planning.IsCompletedSuccessfully)
                        {
                            var plan = planning.Result;
                            writes.Add(unpinned, unpinSpan, plan.Operations);
                            written.Add(new V1.CallResult { Id = call.Id, Pin = plan.Pin.ToMessage() });
                        }
                        else
                        {
                            (others ??= []).Add(SendResultAsync(results, call.Id, UnpinAsync(planning, unpinSpan, cancellationToken)));
                        }

                        break;
                    case V1.Call.CallOneofCase.Allocation:
                        var finding = parts.Operations.FindAsync(call.Allocation.Cid.ToCid(), cancellationToken);
                        if (finding.IsCompletedSuccessfully)
                            results.Add(CreateAllocation(call.Id, finding.Result));
                        else
                            (others ??= []).Add(SendResultAsync(results, call.Id, AllocationAsync(finding)));
                        break;
                    case V1.Call.CallOneofCase.Status:
                        (others ??= []).Add(SendResultAsync(results, call.Id, StatusAsync(call, cancellationToken)));
                        break;
                    case V1.Call.CallOneofCase.Recover:
                        (others ??= []).Add(SendResultAsync(results, call.Id, RecoverAsync(call, cancellationToken)));
                        break;
                    default:
                        throw new ClusterException(ClusterErrorKind.InvalidArgument, "the call is empty");
                }
            }
            catch (Exception e)
            {
                results.Add(CreateError(call.Id, e));
            }
        }

        if (written.Count > 0)
            await CommitAsync(results, writes, written, cancellationToken);
        spans?.ForEach(static span => span.Dispose());
        if (others is not null)
            await Task.WhenAll(others);
    }

    private async Task CommitAsync(
        BatchResultQueue<V1.CallResult> results, UserWriteBatch writes, List<V1.CallResult> written, CancellationToken cancellationToken)
    {
        try
        {
            await writes.CommitAsync(cancellationToken);
            results.Add(written);
        }
        catch (Exception e)
        {
            results.Add(written.ConvertAll(result => CreateError(result.Id, e)));
        }
    }

    private async Task SendResultAsync(BatchResultQueue<V1.CallResult> results, ulong id, Task<V1.CallResult> call)
    {
        V1.CallResult result;
        try
        {
            result = await call;
            result.Id = id;
        }
        catch (Exception e)
        {
            result = CreateError(id, e);
        }

        results.Add(result);
    }

    private static V1.CallResult AddPin(UserWriteBatch batch, ulong id, Pin pin, string? span)
    {
        batch.Add(pin.Cid, span, StateOperation.Put(pin));
        return new V1.CallResult { Id = id, Pin = pin.ToMessage() };
    }

    private async Task<V1.CallResult> PinAsync(ValueTask<Pin> planning, string? span, CancellationToken cancellationToken)
    {
        var batch = parts.Operations.BeginBatch();
        var result = AddPin(batch, 0, await planning, span);
        await batch.CommitAsync(cancellationToken);
        return result;
    }

    private async Task<V1.CallResult> UnpinAsync(ValueTask<Pinning.UnpinPlan> planning, string? span, CancellationToken cancellationToken)
    {
        var plan = await planning;
        var batch = parts.Operations.BeginBatch();
        batch.Add(plan.Pin.Cid, span, plan.Operations);
        await batch.CommitAsync(cancellationToken);
        return new V1.CallResult { Pin = plan.Pin.ToMessage() };
    }

    private static async Task<V1.CallResult> AllocationAsync(ValueTask<Pin?> finding) => CreateAllocation(0, await finding);

    private static V1.CallResult CreateAllocation(ulong id, Pin? found) => new()
    {
        Id = id,
        Pin = (found ?? throw new ClusterException(ClusterErrorKind.NotFound, PinValidation.NotInPinset)).ToMessage(),
    };

    private async Task<V1.CallResult> StatusAsync(V1.Call call, CancellationToken cancellationToken)
    {
        using var span = Tracing.Continue("cluster/Status", call.TraceParent);
        return new() { Status = await parts.Status.StatusAsync(call.Status.Cid.ToCid(), call.Status.Local, cancellationToken) };
    }

    private async Task<V1.CallResult> RecoverAsync(V1.Call call, CancellationToken cancellationToken)
    {
        using var span = Tracing.Continue("cluster/Recover", call.TraceParent);
        return new() { Status = await parts.Status.RecoverAsync(call.Recover.Cid.ToCid(), call.Recover.Local, cancellationToken) };
    }

    /// <summary>Starts the span of a write, which ends when the writes of the batch are committed. Returns its context.</summary>
    private static string? StartWrite(V1.Call call, ref List<Activity>? spans)
    {
        if (call.TraceParent.Length == 0 || Tracing.ContinueDetached($"cluster/{call.CallCase}", call.TraceParent) is not { } span)
            return null;
        (spans ??= []).Add(span);
        return span.Id;
    }

    private V1.CallResult CreateError(ulong id, Exception e) => new() { Id = id, Error = GrpcErrors.ItemOf(e, logger) };
}
