using System.Buffers;
using Cluster.Consensus.RawMessages;
using Cluster.Consensus.Replication;
using Cluster.Contracts;
using Cluster.Model;
using Cluster.Pinset;
using Cluster.Pinset.Transfer;
using Google.Protobuf;
using Google.Protobuf.Collections;
using Grpc.Core;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.Services;

/// <summary>Implements <c>ipfscluster.v1.State</c>: the shared state for the tracker and tools.</summary>
[BindServiceMethod(typeof(StateBinding), nameof(StateBinding.BindService))]
public class StateService(
    IConsensus consensus, ClusterOptions settings, LocalPeer localPeer, IHostApplicationLifetime lifetime, TimeProvider timeProvider,
    PinsetCatchUp catchUp, ILoggerFactory loggers)
    : V1.State.StateBase
{
    private const int MaxLookups = 10_000;

    private readonly ILogger _logger = loggers.CreateLogger("dsstate");
    private readonly PinStore _state = consensus.State;

    /// <summary>See the contract.</summary>
    public override async Task<V1.StateInfoResponse> CatchUp(V1.Empty request, ServerCallContext context)
    {
        var source = await catchUp.WaitAsync(context.CancellationToken);
        var info = await Info(request, context);
        info.Source = source;
        info.StandsAlone = await catchUp.StandsAloneAsync(context.CancellationToken);
        return info;
    }

    /// <summary>See the contract.</summary>
    public override Task<V1.StateGetResponse> Get(V1.StateGetRequest request, ServerCallContext context)
    {
        if (request.Cids.Count > MaxLookups)
            throw new ClusterException(ClusterErrorKind.InvalidArgument, $"more than {MaxLookups} CIDs in one lookup: use List");
        using var snapshot = _state.CreateSnapshot();
        var response = new V1.StateGetResponse { Sequence = snapshot.Totals.Sequence };
        var bytes = 0;
        foreach (var (index, cid) in request.Cids.Index())
        {
            if (snapshot.FindChanged(cid.ToCid(), request.MinSequence)?.ToMessage() is not { } pin)
                continue;
            if (request.Paged && (bytes += CodedOutputStream.ComputeMessageSize(pin)) > MessagePages.MaxBytes && response.Pins.Count > 0)
            {
                response.Remaining = (uint)(request.Cids.Count - index);
                break;
            }

            response.Pins.Add(pin);
        }

        return Task.FromResult(response);
    }

    /// <summary>Served from the records as they are; see <see cref="StateBinding"/>.</summary>
    public async Task List(V1.StateListRequest request, IServerStreamWriter<RawMessage> responseStream, ServerCallContext context)
    {
        var filter = new PinFilter
        {
            Types = TypesOf(request.Types_),
            PinnedBy = request.HeldBy.ToOptionalPeerId(),
            KnownBy = request.KnownBy.ToOptionalPeerId(),
            KnownSequence = request.KnownSequence,
            After = request.After.ToOptionalCid("after"),
            Name = request.WithName ? request.Name : null,
        };
        using var snapshot = _state.CreateSnapshot();
        await PinRecordStreamer.WriteAsync(
            snapshot, filter, showsExpiry: false, static (message, s) => message.Number(V1.StateListResponse.SequenceFieldNumber, s.Totals.Sequence), responseStream, context.CancellationToken);
    }

    /// <summary>Served from the records as they are; see <see cref="StateBinding"/>.</summary>
    public Task Watch(V1.StateWatchRequest request, IServerStreamWriter<RawMessage> responseStream, ServerCallContext context) =>
        lifetime.RunUntilStoppingAsync(context, token => WatchAsync(request, responseStream, token));

    /// <summary>See the contract.</summary>
    public override Task<V1.Empty> ConfirmUnpins(V1.StateConfirmUnpinsRequest request, ServerCallContext context)
    {
        if (request.Sequence > _state.Totals.Sequence || !_state.Runs.Contains(request.Run, request.Sequence))
            throw new ClusterException(ClusterErrorKind.FailedPrecondition, $"change {request.Sequence} is not one of this pinset: watch it again");
        _state.Unpins.Confirm(request.Sequence);
        return Task.FromResult(new V1.Empty());
    }

    /// <summary>See the contract.</summary>
    public override Task<V1.StateInfoResponse> Info(V1.Empty request, ServerCallContext context)
    {
        var totals = _state.Totals;
        return Task.FromResult(new V1.StateInfoResponse
        {
            Sequence = totals.Sequence,
            Epoch = UnsafeByteOperations.UnsafeWrap(totals.Epoch),
            Pins = totals.Count,
            Consensus = consensus.Kind,
            IsFirstStart = settings.IsFirstStart,
        });
    }

    /// <summary>See the contract.</summary>
    public override async Task Export(
        V1.Empty request, IServerStreamWriter<V1.StateExportResponse> responseStream, ServerCallContext context)
    {
        using var export = new StateExport(_state);
        var buffer = new ArrayBufferWriter<byte>(PinRecordStreamer.MessageBytes * 2);
        while (export.WriteSome(buffer, PinRecordStreamer.MessageBytes))
        {
            // Escapes can make a line six times as long as its pin.
            for (var start = 0; start < buffer.WrittenCount; start += MessagePages.MaxBytes)
            {
                var part = buffer.WrittenMemory.Slice(start, Math.Min(MessagePages.MaxBytes, buffer.WrittenCount - start));
                await responseStream.WriteAsync(new V1.StateExportResponse { Lines = UnsafeByteOperations.UnsafeWrap(part) }, context.CancellationToken);
            }

            buffer.ResetWrittenCount();
        }
    }

    /// <summary>See the contract.</summary>
    public override async Task<V1.StateImportResponse> Import(
        IAsyncStreamReader<V1.StateImportRequest> requestStream, ServerCallContext context)
    {
        using var input = new ImportStream(requestStream);
        var options = ToOptions(await input.ReadOptionsAsync(context.CancellationToken)).WithRevocationsOf(_state) with
        {
            Defaults = new(settings.DefaultReplication, localPeer.Id),
        };
        return new V1.StateImportResponse { Pins = await consensus.ImportAsync(input, options, context.CancellationToken) };
    }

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
        using var watch = new StateWatch(_state, consensus.CaughtUpAsync, request, responses, timeProvider, _logger);
        await watch.RunAsync(cancellationToken);
    }
}
