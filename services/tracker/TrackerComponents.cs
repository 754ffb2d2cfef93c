using Cluster.Contracts.V1;
using Cluster.Tracker.Clients;
using Cluster.Tracker.Copies;
using Cluster.Tracker.Deletion;
using Cluster.Tracker.Index;
using Cluster.Tracker.Pinset;
using Cluster.Tracker.Reconciliation;
using Cluster.Tracker.Services;
using Cluster.Tracker.Share;
using Cluster.Tracker.Space;
using Grpc.Core;

namespace Cluster.Tracker;

/// <summary>The parts of a tracker, put together.</summary>
public sealed class TrackerComponents : IDisposable
{
    private readonly UnpinReporter _unpins;
    private readonly CopyFinder _finder;
    private readonly StateWatcher _watcher;
    private readonly ConnectorConnection _link;
    private readonly RecoveryScheduler _recovery;
    private readonly ScrubScheduler _scrubs;
    private readonly CheckScheduler _removals;
    private readonly CheckScheduler _moves;
    private readonly OrphanedUpdates? _orphanedUpdates;
    private readonly CopyVerifier _verifier;
    private readonly SpaceUseList _spaceUses;
    private readonly UntrackedBlockOffer _offer;
    private readonly StoreCounter _counter;
    private readonly StalePins _stalePins;
    private readonly LostPinRestorer _lostPins;
    private readonly ShareScheduler? _share;
    private readonly CancellationTokenSource _stopping = new();

    /// <param name="folder">Folder of the index.</param>
    /// <exception cref="Storage.StorageException">The folder is locked or of another format; the message says what to do.</exception>
    public TrackerComponents(
        string folder, TrackerOptions settings, LocalPeer peer, CallInvoker consensus, CallInvoker connector,
        TimeProvider time, ILogger logger, ILogger? operations = null)
    {
        ArgumentNullException.ThrowIfNull(peer);
        var index = PinIndex.OpenOrRebuild(folder, logger);
        index.SetPeer(peer.Id.Span);
        var space = index.ReadSpace() ?? new() { Origin = OriginRule.Upgrade(index.Position, index.Store, index.RunningTime, settings, time.GetUtcNow()) };
        Tracker = new PinTracker(index, settings, time, logger, operations);
        _spaceUses = new SpaceUseList(Tracker, space, time);
        _counter = new StoreCounter(Tracker, _spaceUses, time, logger);
        _stalePins = new StalePins(Tracker, _spaceUses, connector, time, logger);
        _lostPins = new LostPinRestorer(Tracker, connector, time, logger);
        var untrackedBlocks = new UntrackedBlocks(Tracker, _spaceUses, _counter, new Connector.ConnectorClient(connector), time, logger);
        _counter.MismatchFound += untrackedBlocks.Changed.Set;
        _counter.MismatchFound += _stalePins.Due.Set;
        var spaceReport = new SpaceUseReport(Tracker, _spaceUses, untrackedBlocks, peer, time);
        _link = new ConnectorConnection(Tracker, new Connector.ConnectorClient(connector), time, logger)
        {
            InspectStoreAsync = untrackedBlocks.TryInspectAsync,
            NoteCollection = _spaceUses.NoteIpfsCollection,
        };
        var state = new Contracts.V1.State.StateClient(consensus);
        Space = new SpaceApiService(_spaceUses, untrackedBlocks, state, time);
        _unpins = new UnpinReporter(Tracker, state, time, logger);
        var comparison = new PinReconciler(Tracker, _link, time);
        _watcher = new StateWatcher(Tracker, state, peer, time, logger) { Observer = new LoadObserver(Tracker, comparison, time, logger) };
        _finder = new CopyFinder(Tracker, _link, state, peer, time, logger);
        _watcher.Handled += _finder.Signal;
        var daemon = new PinStatusVerifier(Tracker, _link, comparison, time);
        Reports = new CopyReportApiService(Tracker, _link, daemon, comparison, _finder, _lostPins, time);
        _recovery = new RecoveryScheduler(Tracker, _link, comparison, daemon, _watcher, time, logger);
        var statuses = new PinInfoFactory(Tracker, _link, peer, time);
        _verifier = new CopyVerifier(Tracker, connector, time, logger);
        _scrubs = new ScrubScheduler(Tracker, _link, _verifier, time);
        Scrubs = new ScrubApiService(Tracker, _link, _verifier, new UploadRuns(Tracker, _verifier, time, _stopping.Token), time);
        var pinset = new PinsetStatuses(Tracker, state, peer);
        Service = new TrackerService(
            Tracker, statuses, pinset, new LocalStatusListing(Tracker, statuses, pinset, daemon), daemon, _verifier, spaceReport, time,
            logger, _stopping.Token);
        if (settings.Share is { } share)
        {
            _share = new ShareScheduler(Tracker, share, peer, consensus, connector, time, logger);
            _watcher.Handled += _share.Changed.Set;
        }

        KeptRoots = new KeptRootApiService(Tracker, comparison, untrackedBlocks, _stalePins, spaceReport, state, time) { Share = _share };
        var findings = new FindingsReader(Tracker, _spaceUses, consensus, connector, peer) { Share = _share };
        _offer = new UntrackedBlockOffer(Tracker, _spaceUses, untrackedBlocks, _finder, findings, consensus, connector, peer, time, logger);
        _watcher.Handled += _offer.OnHandled;
        _removals = new CheckScheduler(Tracker, Tracker.Read(static core => core.Deletions.Removals)!, findings, time, logger);
        _moves = new CheckScheduler(Tracker, Tracker.Read(static core => core.Deletions.Moves)!, findings, time, logger);
        _orphanedUpdates = settings.IsFollower ? new OrphanedUpdates(Tracker, consensus, time, logger) : null;
        var leftovers = new LeftoverPins(Tracker, untrackedBlocks, findings, new Connector.ConnectorClient(connector), time, _stopping.Token);
        Spare = new SpareApiService(Tracker, findings, spaceReport, leftovers, time);
        Copies = new CopyApiService(Tracker, _link, _verifier, time);
        Removed = new RemovedContent(Tracker, new Connector.ConnectorClient(connector), _link, new(consensus), time);
    }

    public PinTracker Tracker { get; }

    public KeptRootApiService KeptRoots { get; }

    public CopyReportApiService Reports { get; }

    public SpareApiService Spare { get; }

    public SpaceApiService Space { get; }

    public ScrubApiService Scrubs { get; }

    public TrackerService Service { get; }

    public CopyApiService Copies { get; }

    public RemovedContent Removed { get; }

    /// <summary>Whether the IPFS daemon is known to be away.</summary>
    public bool IsDaemonAway => _link.Health is { Up: false };

    /// <summary>Works until it is cancelled; fails when fatal tracker error.</summary>
    public async Task RunAsync(CancellationToken cancellation)
    {
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        Task[] loops =
        [
            _scrubs.RunAsync(ended.Token),
            _finder.RunAsync(ended.Token),
            .. _orphanedUpdates is null ? [] : (Task[])[_orphanedUpdates.RunAsync(ended.Token)],
            .. _share is null ? [] : (Task[])[_share.RunAsync(ended.Token)],
            _unpins.RunAsync(ended.Token), _spaceUses.RunAsync(ended.Token), _offer.RunAsync(ended.Token),
            _counter.RunAsync(ended.Token), _stalePins.RunAsync(ended.Token), _lostPins.RunAsync(ended.Token),
            _watcher.RunAsync(ended.Token), _link.RunAsync(ended.Token), _link.WatchHealthAsync(ended.Token), _recovery.RunAsync(ended.Token),
            _removals.RunAsync(ended.Token), _moves.RunAsync(ended.Token), _verifier.RunAsync(ended.Token),
        ];
        try
        {
            // A loop that returns before it is cancelled has failed.
            await await Task.WhenAny([.. loops, Tracker.Failed]);
        }
        catch (OperationCanceledException) when (cancellation.IsCancellationRequested)
        {
            // In order.
        }
        finally
        {
            await ended.CancelAsync();
            await Task.WhenAll(loops).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    /// <summary>Ends the long-lived streams of callers before the process stops, and stores the running time and the counter.</summary>
    public void CloseStreams()
    {
        _stopping.Cancel();
        _spaceUses.SaveRunningTime();
        _counter.Stop();
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        Tracker.Dispose();
        _stopping.Dispose();
    }
}
