using System.Diagnostics;
using Cluster.Consensus.Commits;
using Cluster.Consensus.Pinning;
using Cluster.Consensus.Status;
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
internal sealed class ClusterCallHandler(
    PinOperations operations, AllocationReader allocations, GlobalStatus statuses, UploadRouter blocks, ContentCommitter committer,
    V1.Caller? streamCaller, ILogger logger)
{
    /// <summary>
    /// Number of calls of a stream without a result from which on no further batch is read. Results count until they are sent, so that
    /// a client that does not read them cannot fill the memory.
    /// </summary>
    public const int MaxPendingCalls = 16_384;

    /// <summary>Plans a pin of the contract. Only the adder sets a preset, so that marks the root of an upload.</summary>
    public static ValueTask<PlannedWrite> PlanPinAsync(
        PinOperations operations, PinScope scope, V1.PinRequest request, CancellationToken cancellationToken) =>
        operations.PlanPinAsync(scope, request.ToModel(), request.Preset is null && request.Size == 0 ? null : request.Size, cancellationToken);

    /// <summary>Handles the calls of a batch. Each gets one result, which may be an error.</summary>
    public async Task HandleAsync(RepeatedField<V1.Call> calls, BatchResultQueue<V1.CallResult> results, CancellationToken cancellationToken)
    {
        var writes = operations.BeginBatch();
        var written = new List<V1.CallResult>();
        List<(SentUpload Upload, V1.CallResult Result)>? uploads = null;
        List<Activity>? spans = null;
        List<Task>? others = null;
        var (caller, scope) = (streamCaller, PinScope.FromCaller(streamCaller));
        foreach (var call in calls)
        {
            if (!Equals(caller, call.Caller ?? streamCaller))
                (caller, scope) = (call.Caller ?? streamCaller, PinScope.FromCaller(call.Caller ?? streamCaller));
            try
            {
                switch (call.CallCase)
                {
                    case V1.Call.CallOneofCase.Pin or V1.Call.CallOneofCase.Unpin:
                        var span = StartWrite(call, ref spans);
                        var writer = scope.WithForce(call.Unpin is { Force: true });
                        var planning = call.CallCase == V1.Call.CallOneofCase.Pin
                            ? PlanPinAsync(operations, scope, call.Pin, cancellationToken)
                            : operations.PlanUnpinAsync(writer, call.Unpin.Cid.ToCid(), cancellationToken);
                        if (!planning.IsCompletedSuccessfully)
                        {
                            (others ??= []).Add(SendResultAsync(results, call.Id, WriteAsync(writer, planning, span, cancellationToken)));
                            break;
                        }

                        written.Add(AddWrite(writes, writer, call.Id, planning.Result, span));
                        break;
                    case V1.Call.CallOneofCase.Commit when committer.FindBatchable(call.Commit) is { } upload:
                        var uploadSpan = StartWrite(call, ref spans);
                        var pinning = committer.PlanAsync(scope, call.Commit, cancellationToken);
                        if (!pinning.IsCompletedSuccessfully)
                        {
                            var writing = WriteAsync(scope, pinning, uploadSpan, cancellationToken);
                            (others ??= []).Add(SendResultAsync(results, call.Id, RespondAsync(upload, writing)));
                            break;
                        }

                        written.Add(AddWrite(writes, scope, call.Id, pinning.Result, uploadSpan));
                        (uploads ??= []).Add((upload, written[^1]));
                        break;
                    case V1.Call.CallOneofCase.Commit:
                        (others ??= []).Add(SendResultAsync(results, call.Id, CommitAloneAsync(scope, call, cancellationToken)));
                        break;
                    case V1.Call.CallOneofCase.Allocation:
                        var finding = allocations.FindAsync(scope, call.Allocation, cancellationToken);
                        if (finding.IsCompletedSuccessfully)
                            results.Add(CreateAllocation(call.Id, finding.Result));
                        else
                            (others ??= []).Add(SendResultAsync(results, call.Id, AllocationAsync(finding)));
                        break;
                    case V1.Call.CallOneofCase.Status:
                        (others ??= []).Add(SendResultAsync(results, call.Id, StatusAsync(scope, call, cancellationToken)));
                        break;
                    case V1.Call.CallOneofCase.Recover:
                        (others ??= []).Add(SendResultAsync(results, call.Id, RecoverAsync(scope, call, cancellationToken)));
                        break;
                    case V1.Call.CallOneofCase.BlockAllocate:
                        using (Tracing.Continue("cluster/BlockAllocate", call.TraceParent))
                        {
                            var allocation = await blocks.AllocateAsync(scope, call.BlockAllocate, cancellationToken);
                            results.Add(new V1.CallResult { Id = call.Id, BlockAllocate = allocation });
                        }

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
            await CommitAsync(results, writes, written, uploads, cancellationToken);
        spans?.ForEach(static span => span.Dispose());
        if (others is not null)
            await Task.WhenAll(others);
    }

    private async Task CommitAsync(
        BatchResultQueue<V1.CallResult> results, UserWriteBatch writes, List<V1.CallResult> written,
        List<(SentUpload Upload, V1.CallResult Result)>? uploads, CancellationToken cancellationToken)
    {
        try
        {
            await writes.CommitAsync(cancellationToken);
            foreach (var (upload, result) in uploads ?? [])
                result.Commit = committer.Respond(upload, result.Pin);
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

    private V1.CallResult AddWrite(UserWriteBatch batch, PinScope scope, ulong id, in PlannedWrite write, string? span)
    {
        batch.Add(scope, write, span);
        var isUnpin = write is { Operations: [{ Kind: Replication.StateOperationKind.Unpin }] } or { Remaining: not null };
        return new V1.CallResult { Id = id, Pin = isUnpin ? operations.DescribeUnpin(scope, write) : write.ToMessage() };
    }

    /// <summary>Commits a write on its own, because its plan was not ready in time for the batch.</summary>
    private async Task<V1.CallResult> WriteAsync(
        PinScope scope, ValueTask<PlannedWrite> planning, string? span, CancellationToken cancellationToken)
    {
        var batch = operations.BeginBatch();
        var result = AddWrite(batch, scope, 0, await planning, span);
        await batch.CommitAsync(cancellationToken);
        return result;
    }

    private async Task<V1.CallResult> RespondAsync(SentUpload upload, Task<V1.CallResult> writing) =>
        new() { Commit = committer.Respond(upload, (await writing).Pin) };

    /// <summary>Commits an upload that needs substitutes, for which other peers have to be asked.</summary>
    private async Task<V1.CallResult> CommitAloneAsync(PinScope scope, V1.Call call, CancellationToken cancellationToken)
    {
        using var span = Tracing.Continue("cluster/Pin", call.TraceParent);
        return new() { Commit = await committer.CommitAsync(scope, call.Commit, cancellationToken) };
    }

    private static async Task<V1.CallResult> AllocationAsync(ValueTask<Pin?> finding) => CreateAllocation(0, await finding);

    private static V1.CallResult CreateAllocation(ulong id, Pin? found) => new()
    {
        Id = id,
        Pin = (found ?? throw ClusterException.NotPinned()).ToMessage(),
    };

    private async Task<V1.CallResult> StatusAsync(PinScope scope, V1.Call call, CancellationToken cancellationToken)
    {
        using var span = Tracing.Continue("cluster/Status", call.TraceParent);
        return new() { Status = await statuses.StatusAsync(scope, call.Status.Cid.ToCid(), call.Status.Local, cancellationToken) };
    }

    private async Task<V1.CallResult> RecoverAsync(PinScope scope, V1.Call call, CancellationToken cancellationToken)
    {
        using var span = Tracing.Continue("cluster/Recover", call.TraceParent);
        return new() { Status = await statuses.RecoverAsync(scope, call.Recover.Cid.ToCid(), call.Recover.Local, cancellationToken) };
    }

    /// <summary>Starts the span of a write, which ends when the writes of the batch are committed. Returns its context.</summary>
    private static string? StartWrite(V1.Call call, ref List<Activity>? spans)
    {
        var name = call.CallCase == V1.Call.CallOneofCase.Unpin ? "cluster/Unpin" : "cluster/Pin";
        if (call.TraceParent.Length == 0 || Tracing.ContinueDetached(name, call.TraceParent) is not { } span)
            return null;
        (spans ??= []).Add(span);
        return span.Id;
    }

    private V1.CallResult CreateError(ulong id, Exception e) => new() { Id = id, Error = GrpcErrors.ItemOf(e, logger) };
}
