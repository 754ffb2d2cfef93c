using System.Buffers;
using System.Text;
using Cluster.Consensus.Pinning;
using Cluster.Consensus.RawMessages;
using Cluster.Consensus.Replication;
using Cluster.Contracts;
using Cluster.Model;
using Cluster.Pinset;
using Cluster.Pinset.Changes;
using Cluster.Pinset.Transfer;
using Google.Protobuf;
using Google.Protobuf.Collections;
using Grpc.Core;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.Services;

/// <summary>Implements <c>ipfscluster.v1.State</c>: the shared state for the tracker and tools.</summary>
/// <remarks>Not derived from the generated base class: its methods are bound by name and must be virtual.</remarks>
[BindServiceMethod(typeof(StateBinding), nameof(StateBinding.BindService))]
public class StateService(IConsensus consensus, IHostApplicationLifetime lifetime, ILoggerFactory loggers)
{
    private const int ChangesPerMessage = 1024;
    private const int MaxLookups = 10_000;

    private readonly ILogger _logger = loggers.CreateLogger("dsstate");
    private readonly PinStore _state = consensus.State;

    /// <summary>See the contract.</summary>
    public virtual Task<V1.StateGetResponse> Get(V1.StateGetRequest request, ServerCallContext context) => _logger.WithErrorHandlingAsync(() =>
    {
        if (request.Cids.Count > MaxLookups)
            throw new ClusterException(ClusterErrorKind.InvalidArgument, $"more than {MaxLookups} CIDs in one lookup: use List");
        using var snapshot = _state.CreateSnapshot();
        var response = new V1.StateGetResponse { Sequence = snapshot.Totals.Sequence };
        foreach (var cid in request.Cids)
        {
            if (snapshot.Find(cid.ToCid()) is { } pin)
                response.Pins.Add(pin.ToMessage());
        }

        return Task.FromResult(response);
    });

    /// <summary>Served from the records as they are; see <see cref="StateBinding"/>.</summary>
    public virtual Task List(V1.StateListRequest request, IServerStreamWriter<RawMessage> responseStream, ServerCallContext context) =>
        _logger.WithErrorHandlingAsync(async () =>
        {
            var filter = new PinFilter
            {
                Types = TypesOf(request.Types_),
                PinnedBy = request.HeldBy.ToOptionalPeerId(),
                After = request.After.ToOptionalCid("after"),
                Name = request.WithName ? request.Name : null,
            };
            using var snapshot = _state.CreateSnapshot();
            await PinRecordStreamer.WriteAsync(
                snapshot, filter, static (message, s) => message.Number(V1.StateListResponse.SequenceFieldNumber, s.Totals.Sequence), responseStream, context.CancellationToken);
        });

    /// <summary>Served from the records as they are; see <see cref="StateBinding"/>.</summary>
    public virtual Task Watch(V1.StateWatchRequest request, IServerStreamWriter<RawMessage> responseStream, ServerCallContext context) =>
        _logger.WithErrorHandlingAsync(() => lifetime.RunUntilStoppingAsync(
            context, token => WatchAsync(request, responseStream, token)));

    /// <summary>See the contract.</summary>
    public virtual Task<V1.StateInfoResponse> Info(V1.Empty request, ServerCallContext context)
    {
        var totals = _state.Totals;
        return Task.FromResult(new V1.StateInfoResponse
        {
            Sequence = totals.Sequence,
            Epoch = UnsafeByteOperations.UnsafeWrap(totals.Epoch),
            Pins = totals.Count,
            Consensus = consensus.Kind,
        });
    }

    /// <summary>See the contract.</summary>
    public virtual Task Export(V1.Empty request, IServerStreamWriter<V1.StateExportResponse> responseStream, ServerCallContext context) =>
        _logger.WithErrorHandlingAsync(async () =>
        {
            using var export = new StateExport(_state);
            var buffer = new ArrayBufferWriter<byte>(PinRecordStreamer.MessageBytes * 2);
            while (export.WriteSome(buffer, PinRecordStreamer.MessageBytes))
            {
                await responseStream.WriteAsync(
                    new V1.StateExportResponse { Lines = UnsafeByteOperations.UnsafeWrap(buffer.WrittenMemory) }, context.CancellationToken);
                buffer.ResetWrittenCount();
            }
        });

    /// <summary>See the contract.</summary>
    public virtual Task<V1.StateImportResponse> Import(IAsyncStreamReader<V1.StateImportRequest> requestStream, ServerCallContext context) =>
        _logger.WithErrorHandlingAsync(async () =>
        {
            using var input = new ImportStream(requestStream);
            var options = ToOptions(await input.ReadOptionsAsync(context.CancellationToken));
            return new V1.StateImportResponse { Pins = await consensus.ImportAsync(input, options, context.CancellationToken) };
        });

    internal static PinType TypesOf(RepeatedField<V1.PinType> types)
    {
        if (types.Count == 0)
            return PinType.All | PinType.Bad;
        var mask = PinType.None;
        foreach (var type in types)
            mask |= type.ToModel();
        return mask;
    }

    private static StateImportOptions ToOptions(V1.StateImportOptions? options) => options is null
        ? new StateImportOptions()
        : new StateImportOptions
        {
            ReplicationMinimum = options.ReplicationFactorMin,
            ReplicationMaximum = options.ReplicationFactorMax,
            Allocations = [.. options.Allocations.Select(IdentifierMapper.ToPeerId)],
        };

    private async Task WatchAsync(V1.StateWatchRequest request, IServerStreamWriter<RawMessage> responses, CancellationToken cancellationToken)
    {
        ClusterLog.Watching(_logger, request.After, _state.Totals.Sequence);
        var epoch = (ReadOnlyMemory<byte>)request.Epoch.ToByteArray();
        var after = request.After;
        var known = after > 0;
        var changes = new List<StateChange>();
        using var message = new RawMessage(PinRecordStreamer.MessageBytes + 4096);
        while (true)
        {
            var totals = _state.Totals;
            changes.Clear();
            if (!known || !totals.Epoch.Span.SequenceEqual(epoch.Span)
                || !_state.TryReadChanges(after, ChangesPerMessage, PinRecordStreamer.MessageBytes, changes))
            {
                (after, epoch) = await SendSnapshotAsync(message, responses, cancellationToken);
                known = true;
                continue;
            }

            // A replacement of the state in between shows by its epoch; what was read before it still belongs to the old one.
            if (!_state.Totals.Epoch.Span.SequenceEqual(epoch.Span))
                continue;
            if (changes.Count == 0)
            {
                // The first message is sent immediately, so that a watcher knows that it is up to date.
                if (after == request.After && message.Length == 0)
                    await SendAsync(message, changes, after, epoch, responses, cancellationToken);
                await _state.WaitForChangeAsync(after, cancellationToken);
                continue;
            }

            after = changes[^1].Sequence;
            await SendAsync(message, changes, after, epoch, responses, cancellationToken);
        }
    }

    private async Task<(ulong Sequence, ReadOnlyMemory<byte> Epoch)> SendSnapshotAsync(
        RawMessage message, IServerStreamWriter<RawMessage> responses, CancellationToken cancellationToken)
    {
        using var snapshot = _state.CreateSnapshot();
        using var cursor = snapshot.List();
        var totals = snapshot.Totals;
        ClusterLog.SendingPinset(_logger, totals.Count, totals.Sequence);
        var reset = true;
        var more = true;
        while (more)
        {
            message.Clear();
            if (reset)
                message.Number(V1.StateWatchResponse.ResetFieldNumber, 1);
            more = FillPuts(cursor, message);
            if (!more)
            {
                message.Number(V1.StateWatchResponse.SnapshotDoneFieldNumber, 1);
                message.Number(V1.StateWatchResponse.SequenceFieldNumber, totals.Sequence);
            }

            message.Field(V1.StateWatchResponse.EpochFieldNumber, totals.Epoch.Span);
            await responses.WriteAsync(message, cancellationToken);
            reset = false;
        }

        return (totals.Sequence, totals.Epoch);
    }

    private static bool FillPuts(PinCursor cursor, RawMessage message)
    {
        while (message.Length < PinRecordStreamer.MessageBytes)
        {
            if (!cursor.MoveNext())
                return false;
            Change(message, cursor.Sequence, ChangeKind.Put, cursor.Record);
        }

        return true;
    }

    private static async Task SendAsync(
        RawMessage message, List<StateChange> changes, ulong sequence, ReadOnlyMemory<byte> epoch,
        IServerStreamWriter<RawMessage> responses, CancellationToken cancellationToken)
    {
        message.Clear();
        foreach (var change in changes)
            Change(message, change.Sequence, change.Kind, change.Record.Span, ChangeTraces.Find(change.Record.Span));
        message.Number(V1.StateWatchResponse.SequenceFieldNumber, sequence);
        message.Field(V1.StateWatchResponse.EpochFieldNumber, epoch.Span);
        await responses.WriteAsync(message, cancellationToken);
    }

    /// <summary>Appends a serialized <c>StateChange</c>.</summary>
    private static void Change(RawMessage message, ulong sequence, ChangeKind kind, ReadOnlySpan<byte> record, string traceParent = "")
    {
        // A trace context has 55 characters of ASCII.
        Span<byte> context = stackalloc byte[traceParent.Length];
        Encoding.ASCII.GetBytes(traceParent, context);
        var size = (sequence == 0 ? 0 : 1 + RawMessage.VarintSize(sequence)) + 1 + RawMessage.VarintSize((ulong)record.Length) + record.Length
            + (context.IsEmpty ? 0 : 2 + context.Length);
        message.Header(V1.StateWatchResponse.ChangesFieldNumber, size);
        message.Number(V1.StateChange.SequenceFieldNumber, sequence);
        message.Field(kind == ChangeKind.Put ? V1.StateChange.PutFieldNumber : V1.StateChange.RemovedFieldNumber, record);
        if (!context.IsEmpty)
            message.Field(V1.StateChange.TraceParentFieldNumber, context);
    }
}
