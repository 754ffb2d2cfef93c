using Cluster.Connector.Healing;
using Cluster.Connector.Services;
using Cluster.Connector.Space;
using Cluster.Contracts;
using Cluster.Contracts.V1;
using Cluster.Hosting.Clocks;
using Google.Protobuf;
using Grpc.Core;
using Ipld;
using KuboRpc;

namespace Cluster.Connector.Uploads;

/// <summary>Changes the pins of the IPFS daemon for the tracker and for uploads, so that neither undoes the other. Thread-safe.</summary>
public sealed class PinKeeper
{
    private static readonly TimeSpan SweepInterval = TimeSpan.FromSeconds(20);

    private readonly PinGate _gate = new();
    private readonly KuboClient _client;
    private readonly UploadJournal _journal;
    private readonly UploadPinSweeper _sweeper;
    private readonly UncommittedUploads _uncommitted;
    private readonly TimeProvider _timeProvider;
    private readonly ILogger _logger;
    private readonly IPinsetReader _pinset;
    private GarbageCollector? _collector;

    /// <summary>Continues with the pins in a journal. A <paramref name="fetcher"/> takes the place of the client for pins.</summary>
    public PinKeeper(
        KuboClient client, UploadJournal journal, IPinsetReader pinset, TimeProvider timeProvider, ILogger logger,
        IKuboRepository? fetcher = null, ClockRecord? lastRun = null)
    {
        _client = client;
        _journal = journal;
        _timeProvider = timeProvider;
        _logger = logger;
        _pinset = pinset;
        _uncommitted = new UncommittedUploads(timeProvider);
        _sweeper = new UploadPinSweeper(client, journal, _gate, pinset, new(timeProvider, lastRun), timeProvider, logger);
        Room = new RoomGuard(fetcher ?? client, timeProvider, logger);
    }

    /// <summary>The pins that healing would restore after their unpin; null without healing.</summary>
    public PinSuspender? Suspended { get; init; }

    /// <summary>Pauses the pins while blocks are deleted.</summary>
    public FetchGate Fetches { get; init; } = new();

    /// <summary>The free space of the IPFS daemon.</summary>
    public RoomGuard Room { get; }

    /// <summary>Pins a CID. An upload's pin of it is the caller's from now on, and its anchors are removed.</summary>
    public async Task PinAsync(KuboPinRequest request, IProgress<KuboPinProgress>? progress, CancellationToken cancellationToken)
    {
        await _gate.PinAsync(request.Cid, interrupted => Fetches.RunAsync(request.Cid, PinOnceAsync, interrupted), cancellationToken);
        await SweepAsync(_journal.GetByRoot(request.Cid), cancellationToken);

        Task PinOnceAsync(CancellationToken interrupted)
        {
            _journal.Remove(request.Cid, request.Cid);
            _uncommitted.Remove(request.Cid);
            var named = _journal.GetByRoot(request.Cid).FirstOrDefault(static entry => entry.Name.Length > 0);
            return Room.PinAsync(named is null ? request : request with { Name = named.Name }, progress, interrupted);
        }
    }

    /// <summary>Unpins a CID and, if it has left the pinset, its anchors.</summary>
    public async Task UnpinAsync(Cid cid, CancellationToken cancellationToken)
    {
        var entries = _journal.GetByRoot(cid);
        using (var removal = _gate.BeginRemoval(cid))
        {
            if (removal is null && !_client.IsUnpinDisabled)
            {
                // The unpin is older than the running upload, which relies on the pin. The pin ends if no record follows.
                _journal.TryAdd(new UploadPin(cid, cid, _timeProvider.GetUtcNow()) { Pinning = UploadPinning.Roots });
                return;
            }

            var wasSuspended = Suspended?.Find(cid) is not null;
            await _client.UnpinAsync(cid, cancellationToken);
            if (Suspended is not null && (wasSuspended || Suspended.Find(cid) is not null))
            {
                // Healing may have restored the pin meanwhile.
                await Suspended.AbandonAsync(cid, cancellationToken);
                await _client.UnpinAsync(cid, cancellationToken);
            }

            _journal.Remove(cid, cid);
        }

        await AbandonAsync(entries, cancellationToken);
    }

    /// <summary>Unpins a CID, unless the request spares the recursive pin that it has.</summary>
    public async Task UnpinAsync(ConnectorUnpinRequest request, CancellationToken cancellationToken)
    {
        var cid = request.Cid.ToCid();
        if (!request.DirectOnly || await _client.CheckPinAsync(cid, direct: false, cancellationToken) != KuboPinStatus.Recursive)
            await UnpinAsync(cid, cancellationToken);
    }

    /// <summary>Returns whether an upload of a CID is ending or waits for its record, so that its copy must not be released.</summary>
    public bool IsUploading(Cid cid) => _gate.IsHeld(cid) || _uncommitted.Contains(cid);

    /// <summary>Replaces the recursive pin of a CID by a direct one. A running upload and <c>unpin_disable</c> keep it recursive.</summary>
    public async Task MakeDirectAsync(Cid cid, CancellationToken cancellationToken)
    {
        var direct = new KuboPinRequest { Cid = cid, MaxDepth = 0 };
        if (cid.Codec == Multicodec.Raw || _client.IsUnpinDisabled)
        {
            await PinAsync(direct, null, cancellationToken);
            return;
        }

        // Kubo cannot change the type of a pin, and a garbage collection may run between the two steps. A pin of the same block under its
        // raw CID protects the root meanwhile.
        var block = Cid.CreateV1(Multicodec.Raw, cid.Multihash);
        var wasProtected = await _client.FindPinAsync(block, maxDepth: 0, cancellationToken) != KuboPinStatus.Unpinned;
        if (!wasProtected)
            await _client.PinAsync(direct with { Cid = block }, null, cancellationToken);
        await UnpinAsync(cid, cancellationToken);
        await PinAsync(direct, null, cancellationToken);
        if (!wasProtected)
            await _client.UnpinAsync(block, cancellationToken);
    }

    /// <summary>Returns the pin of a CID, and whether an upload that has not failed keeps blocks for it.</summary>
    public async Task<PinStatusResponse> GetStatusAsync(PinStatusRequest request, CancellationToken cancellationToken)
    {
        // In this order, blocks that pass from an upload's pin to that of their root are seen in one of the two.
        var cid = request.Cid.ToCid();
        var hasUpload = _journal.GetByRoot(cid).Any(static entry => !entry.IsAbandoned);
        var pin = await _client.FindPinAsync(cid, request.MaxDepth, cancellationToken);
        return new PinStatusResponse { Pin = ConnectorMapper.PinKind(pin), HasUpload = hasUpload };
    }

    /// <summary>Removes the pins of an upload, unless the pinset needs them.</summary>
    public Task AbortAsync(ByteString uploadId, CancellationToken cancellationToken)
    {
        var id = uploadId.ToBase64();
        return AbandonAsync(uploadId.IsEmpty ? [] : _journal.GetAll().Where(entry => entry.UploadId == id), cancellationToken);
    }

    /// <summary>Collects garbage. All pins pause meanwhile, because Kubo would wait for them.</summary>
    public IAsyncEnumerable<RepoGcItem> CollectGarbageAsync(CancellationToken cancellationToken)
    {
        var journalled = _journal.GetAll().Select(static entry => entry.Pin).Distinct().ToAsyncEnumerable()
            .Where(async (pin, token) => !await _client.IsPinnedAsync(pin, token));
        var collector = LazyInitializer.EnsureInitialized(ref _collector, () => new(_client, Fetches, _timeProvider, _logger));
        return collector.CollectAsync(_pinset.ListUnpinnedRootsAsync(cancellationToken).Concat(journalled), cancellationToken);
    }

    /// <summary>Sweeps the journal at intervals.</summary>
    public async Task RunAsync(CancellationToken cancellationToken)
    {
        while (true)
        {
            await Task.Delay(SweepInterval, _timeProvider, cancellationToken);
            _uncommitted.RemoveExpired();
            await SweepAsync(cancellationToken);
        }
    }

    /// <summary>Ends all entries of the journal whose time has come.</summary>
    internal Task SweepAsync(CancellationToken cancellationToken) => SweepAsync(_journal.GetAll(), cancellationToken);

    /// <summary>Starts an upload.</summary>
    internal UploadSession BeginUpload() =>
        new(_client, _journal, _gate, _uncommitted, _timeProvider) { IsSuspended = cid => Suspended?.Find(cid) is { IsDirect: false } };

    /// <summary>Ends an upload that has failed, and removes its pins.</summary>
    internal Task FailAsync(UploadSession session, CancellationToken cancellationToken)
    {
        session.Dispose();
        return AbandonAsync(session.Entries, cancellationToken);
    }

    private Task AbandonAsync(IEnumerable<UploadPin> entries, CancellationToken cancellationToken) =>
        SweepAsync(_journal.Update(entries, static entry => entry with { IsAbandoned = true }), cancellationToken);

    private async Task SweepAsync(IReadOnlyList<UploadPin> entries, CancellationToken cancellationToken)
    {
        foreach (var entry in entries)
        {
            try
            {
                await _sweeper.SweepAsync(entry, cancellationToken);
            }
            catch (Exception error) when (error is KuboException or RpcException)
            {
                cancellationToken.ThrowIfCancellationRequested();
                ConnectorLog.UploadNotSwept(_logger, entry.Pin, error is RpcException rpc ? rpc.Status.Detail : error.Message);

                // The others would fail alike.
                if (error is RpcException or KuboException { IsDaemonAway: true })
                    return;
            }
        }
    }
}
