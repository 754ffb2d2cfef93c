using System.Runtime.CompilerServices;
using Cluster.Connector.Uploads;
using Cluster.Contracts;
using Cluster.Contracts.V1;
using Cluster.Hosting.Stores;
using Google.Protobuf;
using Grpc.Core;
using Ipld;

namespace Cluster.Connector.Clients;

/// <summary>Reads the pinset from the consensus service and the tracker.</summary>
internal sealed class PinsetClient(CallInvoker consensus, CallInvoker tracker, TimeProvider timeProvider, ILogger logger) : IPinsetReader
{
    private static readonly TimeSpan CallTimeout = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan NoteTimeout = TimeSpan.FromSeconds(3);

    /// <summary>The list is read while the blocks of its roots are, which can be the whole store.</summary>
    private static readonly TimeSpan ListTimeout = TimeSpan.FromDays(7);

    private readonly State.StateClient _state = new(consensus);
    private readonly Contracts.V1.Cluster.ClusterClient _cluster = new(consensus);
    private readonly SettlingService.SettlingServiceClient _settling = new(consensus);
    private readonly SpareService.SpareServiceClient _spares = new(tracker);
    private readonly SpaceService.SpaceServiceClient _space = new(tracker);
    private readonly Contracts.V1.Tracker.TrackerClient _tracker = new(tracker);
    private readonly KeptRootService.KeptRootServiceClient _roots = new(tracker);
    private ByteString? _localPeer;

    /// <inheritdoc/>
    public async Task<PinRecord?> GetAsync(Cid cid, CancellationToken cancellationToken)
    {
        var found = await _state.GetAsync(new StateGetRequest { Cids = { cid.ToByteString() } }, CreateOptions(cancellationToken));
        if (found.Pins is not [{ Type: not PinType.Meta } pin])
            return null;
        _localPeer ??= (await _cluster.IdAsync(new IdRequest(), CreateOptions(cancellationToken))).Id;
        return new PinRecord(pin.Options?.ReplicationFactorMin < 0 || pin.Allocations.Contains(_localPeer), pin.MaxDepth);
    }

    /// <inheritdoc/>
    public async Task<OpenUploads> SettleAsync(SettleUploadsRequest request, CancellationToken cancellationToken) =>
        await _settling.SettleUploadsAsync(request, CreateOptions(cancellationToken));

    /// <inheritdoc/>
    public async Task<IReadOnlyList<Cid>> RecoverAsync(RecoverUploadsRequest request, CancellationToken cancellationToken) =>
        [.. (await _settling.RecoverUploadsAsync(request, CreateOptions(cancellationToken))).Unsettled.Select(static root => root.ToCid())];

    /// <inheritdoc/>
    public async Task ExpediteAsync(IReadOnlyList<Cid> roots, CancellationToken cancellationToken)
    {
        foreach (var chunk in roots.Order().Chunk(CopyLimits.MaxCids))
        {
            var request = new ReportCopiesRequest { Cids = { chunk.Select(static root => root.ToByteString()) }, Expedite = true };
            using var call = new CopyReportService.CopyReportServiceClient(tracker).ReportCopies(request, CreateOptions(cancellationToken));
            await call.ResponseStream.ReadAllAsync(cancellationToken).CountAsync(cancellationToken);
        }
    }

    /// <inheritdoc/>
    public async Task<IReadOnlyList<Cid>> JudgeAsync(JudgeUploadsRequest request, CancellationToken cancellationToken) =>
        [.. (await _spares.JudgeUploadsAsync(request, CreateOptions(cancellationToken))).Deletable.Select(static root => root.ToCid())];

    /// <inheritdoc/>
    public IAsyncEnumerable<(Cid Root, bool IfWhole)> ListUnpinnedRootsAsync(bool isOrdered, CancellationToken cancellationToken) =>
        ListRootsAsync(isOrdered ? _roots.ListUnpinnedRootsForOrder : _roots.ListUnpinnedRoots, cancellationToken);

    /// <inheritdoc/>
    public IAsyncEnumerable<(Cid Root, bool IfWhole)> ListKeptRootsAsync(CancellationToken cancellationToken) =>
        ListRootsAsync(_roots.ListKeptRoots, cancellationToken);

    /// <inheritdoc/>
    public async Task<NoteUploadsResponse> NoteUploadsAsync(NoteUploadsRequest request, CancellationToken cancellationToken) =>
        await TryCallAsync(options => _space.NoteUploadsAsync(request, options), cancellationToken) ?? new();

    /// <inheritdoc/>
    public Task NoteCollectionAsync(string failure, CancellationToken cancellationToken)
    {
        var request = new NoteCollectionRequest { Succeeded = failure.Length == 0, Obstacle = $"the last attempt has failed: {failure}" };
        return TryCallAsync(options => _space.NoteCollectionAsync(request, options), cancellationToken);
    }

    /// <inheritdoc/>
    public async Task<string?> FindSpaceUseAsync(CancellationToken cancellationToken) =>
        (await TryCallAsync(options => _tracker.QueueSizeAsync(new(), options), cancellationToken))?.Holds
            .Where(SpaceUseText.IsLasting).Select(SpaceUseText.Advise).FirstOrDefault();

    private async IAsyncEnumerable<(Cid Root, bool IfWhole)> ListRootsAsync(
        Func<Empty, CallOptions, AsyncServerStreamingCall<UnpinnedRoots>> list,
        [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        using var call = list(new(), CreateOptions(cancellationToken).WithDeadline(timeProvider.GetUtcNow().UtcDateTime + ListTimeout));
        await foreach (var page in call.ResponseStream.ReadAllAsync(cancellationToken))
        {
            foreach (var cid in page.Cids)
                yield return (cid.ToCid(), false);
            foreach (var cid in page.IfWhole)
                yield return (cid.ToCid(), true);
        }
    }

    /// <summary>Makes a call to the list of what holds space. No deletion depends on one, so the work goes on if it fails.</summary>
    private async Task<T?> TryCallAsync<T>(Func<CallOptions, AsyncUnaryCall<T>> call, CancellationToken cancellationToken)
        where T : class
    {
        try
        {
            return await call(CreateOptions(cancellationToken).WithDeadline(timeProvider.GetUtcNow().UtcDateTime + NoteTimeout));
        }
        catch (RpcException error) when (!cancellationToken.IsCancellationRequested)
        {
            ConnectorLog.NotAnswered(logger, "tracker", error.Status.Detail);
            return null;
        }
    }

    private CallOptions CreateOptions(CancellationToken cancellationToken) =>
        new(deadline: timeProvider.GetUtcNow().UtcDateTime + CallTimeout, cancellationToken: cancellationToken);
}
