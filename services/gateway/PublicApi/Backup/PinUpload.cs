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
    private readonly DagCompleteness _completeness = new();
    private readonly List<Api.RestoredBlock> _queued = [];
    private PlannedRestore? _plan;
    private PinsetMark? _pinset;
    private BlockStreamer? _destinations;
    private long _sentBytes;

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
    public ValueTask DisposeAsync() => _destinations?.DisposeAsync() ?? ValueTask.CompletedTask;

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
            request.Items.Add(new PlanRestoreRequest.Types.Item { Lines = lines, Size = size });
            var response = await peer.SendAsync(consensus.PlanRestoreAsync, request, cancellationToken);
            (_plan, _pinset) = (response.Items.Single(), response.Pinset);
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
            _sentBytes += block.Data.Length;
            _destinations ??= await OpenAsync(cancellationToken);
            await _destinations.PutAsync(new SharedBlock(block.Cid, block.Data, null), cancellationToken);
        }

        _queued.Clear();
    }

    private async Task<BlockStreamer> OpenAsync(CancellationToken cancellationToken)
    {
        var goal = CopyGoal.Create(_plan!.Pin.Options.ReplicationFactorMin, isLocal: false, isWhole: true, peer.AddRequiresMinimum);
        var route = new UploadRoute(await peer.GetLocalPeerIdAsync(cancellationToken), _pinset, _plan.Peers, goal.Required);
        return await BlockStreamer.OpenAsync(peer, route, logger, cancellationToken);
    }

    private async Task CommitAsync(CancellationToken cancellationToken)
    {
        if (_destinations is null)
        {
            _result = await CommitClaimsAsync([], cancellationToken);
            return;
        }

        // The blocks of shards and direct pins link others, so they are kept by an anchor until the tracker pins them.
        var pin = _plan!.Pin;
        Cid[] roots = [pin.Cid.ToCid()];
        var isWhole = pin is { Type: PinType.Data, MaxDepth: not 0 } && _completeness.IsWhole(roots);
        await _destinations.FinishAsync(roots, isWhole ? UploadPinning.Roots : UploadPinning.Blocks, cancellationToken);
        pin.Allocations.Add(_plan.Peers);
        var goal = CopyGoal.Create(pin.Options.ReplicationFactorMin, isLocal: false, isWhole, peer.AddRequiresMinimum);
        Api.RestoreResult? committed = null;
        await new UploadCommitter(peer, _destinations, goal, []) { Write = WriteAsync, IsRestore = true }
            .CommitAsync([pin], cancellationToken);
        _result = committed;

        async Task WriteAsync(Pin placed, CancellationToken token)
        {
            committed = await CommitClaimsAsync(placed.Allocations, token);

            // The pin has expired or was denied during its upload.
            if (committed.Outcome != Api.RestoreOutcome.Restored)
                throw new AddException(committed.Reason);
        }
    }

    private Task<Api.RestoreResult> CommitClaimsAsync(IEnumerable<ByteString> holders, CancellationToken cancellationToken)
    {
        var request = new CommitRestoreRequest { Options = options, Lines = lines, Allocations = { holders }, Size = _sentBytes };
        return peer.SendAsync(consensus.CommitRestoreAsync, request, cancellationToken);
    }
}
