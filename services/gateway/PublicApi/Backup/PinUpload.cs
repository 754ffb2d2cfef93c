using Cluster.Contracts;
using Cluster.Contracts.V1;
using Cluster.Gateway.Adder;
using Cluster.Gateway.Clients;
using Cluster.IpfsUploads;
using Google.Protobuf;
using Ipld;
using Microsoft.Extensions.Logging;
using Api = Cluster.Contracts.Api.V1;

namespace Cluster.Gateway.PublicApi.Backup;

/// <summary>
/// Restores one pin: it sends the blocks to the peers that <c>consensus</c> has chosen, as an add does, and then has the claims committed.
/// A small pin is kept in memory until it is whole, so that receiving it waits for no other service. Not thread-safe.
/// </summary>
internal sealed class PinUpload(
    ServiceClients peer, RestoreService.RestoreServiceClient consensus, Api.RestoreOptions options, ByteString lines, ILogger logger)
    : IAsyncDisposable
{
    private const long MaxStatedBytes = 1L << 50;

    private readonly DagCompleteness _completeness = new();
    private readonly List<Api.RestoredBlock> _queued = [];
    private readonly UploadSession _session = new(peer, new() { Options = Model.PinOptions.Default }, logger);
    private PlannedRestore? _plan;
    private PinsetMark? _pinset;
    private double _statedBytes;

    /// <summary>The version whose blocks may be left out, with the run in which the holders hash the rest; null if there is none.</summary>
    private UploadSources? _sources;

    /// <summary>Set as soon as the outcome is known. Further blocks are then dropped.</summary>
    private Api.RestoreResult? _result;

    /// <summary>The bytes that have been received.</summary>
    public long Bytes { get; private set; } = lines.Length;

    /// <summary>Takes the blocks of a message. It waits while the peers are busy.</summary>
    public async Task AddAsync(Api.RestoreContentRequest request, CancellationToken cancellationToken)
    {
        if (request.Abandon.Length > 0)
            _result ??= Fail(request.Abandon, ErrorCause.Unspecified);
        if (_result is not null)
            return;

        // This restore has just sent the base, so one hash of it is enough for all its versions.
        if (!request.Lines.IsEmpty && !request.Base.IsEmpty)
            _sources = new() { Base = request.Base, Run = DeltaSources.CreateRun(peer.CreateId().ToString("N"), trustsBase: true) };
        _queued.AddRange(request.Blocks);
        Bytes += request.Blocks.Sum(static block => block.CalculateSize());
        if (Bytes > SmallUploadLimits.MaxBytes)
            await TryAsync(() => SendQueuedAsync(size: 0, cancellationToken), cancellationToken);
    }

    /// <summary>Completes the upload after its last block, and disposes of it.</summary>
    public async Task<Api.RestoreResult> FinishAsync(CancellationToken cancellationToken)
    {
        await using (this)
        {
            await TryAsync(() => SendQueuedAsync(Bytes, cancellationToken), cancellationToken);
            await TryAsync(() => CommitAsync(cancellationToken), cancellationToken);
            return _result!;
        }
    }

    /// <summary>Has the peers remove the blocks again, unless the pin was committed.</summary>
    public ValueTask DisposeAsync() => _session.DisposeAsync();

    private static Api.RestoreResult Fail(string reason, ErrorCause cause)
    {
        // A thousand results share one message.
        const int MaxLength = 600;
        var shortened = string.Concat(reason.EnumerateRunes().Take(MaxLength));
        return new() { Outcome = Api.RestoreOutcome.Failed, Reason = shortened, Cause = cause.ToName() };
    }

    /// <summary>Runs a step unless the outcome is known. Its failure is that of this pin alone.</summary>
    private async Task TryAsync(Func<Task> step, CancellationToken cancellationToken)
    {
        try
        {
            if (_result is null)
                await step();
        }
        catch (Exception error) when (!cancellationToken.IsCancellationRequested && AddEndpoint.GetErrorMessage(error) is { } message)
        {
            _result = Fail(message, error.GetCause());
        }
    }

    /// <summary>Sends the queued blocks. The size is that of the whole pin, or 0 while it is unknown.</summary>
    private async Task SendQueuedAsync(long size, CancellationToken cancellationToken)
    {
        if (_plan is null)
        {
            var request = new PlanRestoreRequest { Options = options };
            var preferred = await FindHoldersOfBaseAsync(cancellationToken);
            request.Items.Add(new PlanRestoreRequest.Types.Item { Lines = lines, Size = size, PreferredPeers = { preferred } });
            var response = await peer.SendAsync(consensus.PlanRestoreAsync, request, cancellationToken);
            _plan = response.Items.Single();
            _pinset = response.Pinset;
            if (_plan.Result.Outcome != Api.RestoreOutcome.Restored)
            {
                _result = _plan.Result;
                return;
            }
        }

        foreach (var queued in _queued)
        {
            var block = new IpldBlock(queued.Cid.ToCid(), queued.Data.Memory, CumulativeSize: 0);
            if (BlockHash.Matches(block.Cid, block.Data.Span) == false)
                throw new AddException($"the saved block {block.Cid} is corrupt: see 'backup verify'");
            if (_plan.Peers.Count == 0)
                throw new AddException("the root of a sharded file has no blocks of its own");
            _completeness.Add(block);
            if (_sources is not null && queued.Cid == _plan.Pin.Cid && block.Cid.Codec == Multicodec.DagPb)
                _statedBytes = DagPbNode.Decode(block.Data.Span).Links.Sum(static link => (double)link.Size);
            if (!_session.IsOpen)
                await _session.OpenAsync(_plan.Route, _pinset, cancellationToken);
            await _session.PutAsync(new SharedBlock(block.Cid, block.Data, null), cancellationToken);
        }

        _queued.Clear();
    }

    /// <summary>Returns the peers that have the base, and has them hash it.</summary>
    private async Task<IEnumerable<ByteString>> FindHoldersOfBaseAsync(CancellationToken cancellationToken)
    {
        if (_sources is null)
            return [];
        var plan = await new DeltaSources(peer, logger).PlanAsync(new() { Base = _sources.Base, Run = _sources.Run }, cancellationToken);
        return !plan.Base.IsEmpty
            ? plan.PreferredPeers
            : throw new AddException("its base has no good copy: send all its blocks") { Cause = ErrorCause.FullUploadNeeded };
    }

    private async Task CommitAsync(CancellationToken cancellationToken)
    {
        var pin = _plan!.Pin;
        var restore = new CommitRestoreRequest { Options = options, Lines = lines };
        var request = new CommitRequest { Pin = pin, Size = _session.Bytes, Restore = restore };

        // A request whose whole size is no more than what was uploaded might never be measured.
        if (_sources is not null)
            restore.WholeSize = Math.Max(_session.Bytes + 1, (long)Math.Min(_statedBytes, MaxStatedBytes));
        if (_session.IsOpen)
            await StoreAsync(request, cancellationToken);
        var result = (await _session.CommitAsync(request, cancellationToken)).Commit.Restored;

        // The pin has expired or was denied during its upload.
        if (_session.IsOpen && result.Outcome != Api.RestoreOutcome.Restored)
            throw new AddException(result.Reason);
        _result = new(result) { Completed = request.Sources is not null, SingleCopy = _session.HasSingleCopy };
    }

    private ValueTask StoreAsync(CommitRequest request, CancellationToken cancellationToken)
    {
        // The blocks of shards and direct pins link others, so they are kept by an anchor until the tracker pins them.
        var pin = request.Pin;
        Cid[] roots = [pin.Cid.ToCid()];
        var isRecursive = pin is { Type: PinType.Data, MaxDepth: not 0 };
        pin.Allocations.Add(_plan!.Peers);
        request.Sources = isRecursive ? _sources : null;
        var coverage = isRecursive && _completeness.IsWhole(roots) ? Coverage.Whole
            : request.Sources is not null ? Coverage.Delta
            : Coverage.Part;
        var kind = pin.Type != PinType.Data ? UploadKind.Shard
            : Model.PlacementKeys.AreIn(pin.Options.ToModel().Metadata) ? UploadKind.Ruled
            : UploadKind.Unspecified;
        return _session.StoreAsync(roots, coverage, kind, cancellationToken);
    }
}
