using System.Runtime.CompilerServices;
using Cluster.Contracts;
using Cluster.Contracts.V1;
using Cluster.Hosting.Workers;
using Cluster.Tracker.Deletion;
using Cluster.Tracker.Operations;
using Cluster.Tracker.Pinset;
using Grpc.Core;
using Ipld;

namespace Cluster.Tracker.Share;

/// <summary>
/// Keeps the share of a volunteer in line with the <see cref="ShareRule"/>. The tracker's rows are the durable record of what was chosen,
/// so a restart changes nothing. A displaced copy is only marked as spare, and the <see cref="DeletionRule"/> decides about it.
/// </summary>
internal sealed class ShareScheduler(
    PinTracker tracker, ShareOptions options, LocalPeer peer, CallInvoker consensus, CallInvoker connector, TimeProvider timeProvider,
    ILogger logger)
{
    /// <summary>A review reads the whole pinset, and is followed by a rest of so many times its duration.</summary>
    private const int RestFactor = 10;

    private static readonly TimeSpan BusyInterval = TimeSpan.FromMilliseconds(250);
    private static readonly TimeSpan IdleInterval = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan MaxRest = TimeSpan.FromMinutes(2);

    /// <summary>A review that has only waited for services that were starting must not leave a new volunteer idle for minutes.</summary>
    private static readonly TimeSpan MaxRestPerPin = TimeSpan.FromMilliseconds(50);

    private static readonly TimeSpan StepTimeout = TimeSpan.FromMinutes(5);

    /// <summary>The time that a garbage collection gets to bring the repository back within the budget.</summary>
    private static readonly TimeSpan MaxExcess = TimeSpan.FromMinutes(2);

    /// <summary>The period in which each version counts at its full size, after the versions together have exceeded the budget.</summary>
    private static readonly TimeSpan FullChargePeriod = TimeSpan.FromDays(1);

    private static readonly TrackedPinState[] HeldStates =
    [
        TrackedPinState.Pinned, TrackedPinState.PinQueued, TrackedPinState.PinError, TrackedPinState.UnexpectedlyUnpinned,
        TrackedPinState.Retained,
    ];

    private readonly Connector.ConnectorClient _connector = new(connector);
    private readonly PublisherService.PublisherServiceClient _publishers = new(consensus);
    private readonly State.StateClient _state = new(consensus);
    private readonly ShareCatalog _catalog = new(options, peer, logger);
    private readonly SizeReader _sizes = new(new(connector), timeProvider, logger);
    private readonly ShareFetcher _fetches = new(tracker, new(consensus), peer, logger);
    private (ulong Sequence, uint Generation)? _listed;
    private TimeSpan _nextReview;

    /// <summary>The last time at which the repository was seen within the budget.</summary>
    private TimeSpan? _fittedAt;

    /// <summary>Is set when the tracker has handled changes of the pinset.</summary>
    public Signal Changed { get; } = new();

    private TimeSpan Now => timeProvider.GetElapsedTime(0);

    private bool IsBusy => _sizes.IsBusy || _fetches.IsBusy;

    /// <summary>False after the budget was lowered, or after lost pins have been fetched again beside new ones.</summary>
    private bool HasFitted => Now - _fittedAt < MaxExcess;

    /// <summary>Runs until it is cancelled.</summary>
    public async Task RunAsync(CancellationToken cancellationToken)
    {
        _catalog.Load();
        while (true)
        {
            Changed.Reset();
            var delay = await StepAsync(cancellationToken);
            await Task.Delay(BusyInterval, timeProvider, cancellationToken);
            var waiting = delay > TimeSpan.Zero ? Changed.WhenSet.WaitAsync(delay, timeProvider, cancellationToken) : Task.CompletedTask;
            await waiting.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            cancellationToken.ThrowIfCancellationRequested();
        }
    }

    /// <summary>Tells the deletion rule about copies that the volunteer was free to choose. Thread-safe.</summary>
    public async Task<Dictionary<Cid, Displacement>> DescribeAsync(Cid[] cids, CancellationToken cancellationToken)
    {
        var facts = cids.Distinct().ToDictionary(static cid => cid, static _ => new Displacement(IsSkipped: false, "no peer was asked"));
        foreach (var skipped in facts.Keys.Where(IsSkipped).ToList().Chunk(CopyLimits.MaxCids))
        {
            var request = new ConfirmDisplacedRequest { Cids = { skipped.Select(static cid => cid.ToByteString()) } };
            var response = await _publishers.ConfirmDisplacedAsync(request, cancellationToken: cancellationToken);
            foreach (var (cid, answer) in skipped.Zip(response.Confirmations))
                facts[cid] = new(IsSkipped(cid), answer.Confirmed ? null : answer.Reason);
        }

        return facts;

        bool IsSkipped(Cid cid) => _catalog.Find(cid) is { Choice: ShareChoice.Skipped };
    }

    /// <summary>Returns whether a removed pin may have blocks of an update that the tracker cannot trace to it. Thread-safe.</summary>
    public bool IsAwaited(Cid cid) => _catalog.IsAwaited(cid);

    /// <summary>
    /// Lists the pins that the volunteer may still take. After the loss of its index and of the IPFS daemon's pins, its intact copies are
    /// among them. It reads the pinset itself, because the catalog lags behind. Thread-safe.
    /// </summary>
    public async IAsyncEnumerable<Cid> ListPendingAsync([EnumeratorCancellation] CancellationToken cancellationToken)
    {
        using var call = _state.List(new() { HeldBy = options.Peer }, cancellationToken: cancellationToken);
        await foreach (var page in call.ResponseStream.ReadAllAsync(cancellationToken))
        {
            foreach (var cid in page.Pins.Where(pin => pin.IsChoosable(peer.Id.Span)).Select(static pin => pin.Cid.ToCid()))
            {
                if (_catalog.Find(cid) is null or { IsPending: true } && tracker.View(cid).Pin is not { IsAllocated: true })
                    yield return cid;
            }
        }
    }

    private async Task<bool> HasPublisherAsync(bool connects, CancellationToken cancellationToken) =>
        (await _publishers.FindPublisherAsync(new() { Connect = connects }, cancellationToken: cancellationToken)).Alive;

    private async Task<long> ReadRoomAsync(CancellationToken cancellationToken) =>
        options.Budget - long.CreateSaturating((await _connector.RepoStatAsync(new(), cancellationToken: cancellationToken)).RepoSize);

    /// <summary>Returns the time for which nothing is to be done, unless the pinset changes.</summary>
    private async Task<TimeSpan> StepAsync(CancellationToken cancellationToken)
    {
        using var deadline = new Deadline(StepTimeout, timeProvider, cancellationToken);
        try
        {
            await _sizes.CollectAsync();
            _fetches.Watch(Now);
            var (began, isDue) = (Now, Now >= _nextReview);
            if (isDue && !tracker.InSnapshot)
            {
                await ReviewAsync(deadline.Token);
                TimeSpan[] limits = [(Now - began) * RestFactor, MaxRestPerPin * (_catalog.Ranked.Count + 1), MaxRest];
                _nextReview = Now + limits.Min();
            }

            if (!IsBusy)
                return isDue ? IdleInterval : _nextReview - Now;
            var room = await ReadRoomAsync(deadline.Token);
            if (room < 0 && HasFitted)
                PostponeVersions();
            _sizes.Start(await _fetches.StartAsync(room, deadline.Token), cancellationToken);
            return TimeSpan.Zero;
        }
        catch (Exception error) when (error is RpcException or OperationCanceledException)
        {
            cancellationToken.ThrowIfCancellationRequested();
            ShareLog.StepFailed(logger, error is RpcException rpc ? rpc.Status.Detail : "it took too long");
            return IdleInterval;
        }
    }

    private async Task ReviewAsync(CancellationToken cancellationToken)
    {
        var position = (tracker.Position.Sequence, tracker.Position.Generation);
        if (position != _listed)
            await _catalog.RefreshAsync(_state, cancellationToken);
        _listed = position;
        if (await ReadRoomAsync(cancellationToken) >= 0)
            _fittedAt = Now;

        // Without a publisher, the copies here may be the last ones.
        var hasPublisher = await HasPublisherAsync(connects: IsBusy, cancellationToken);
        var rows = ReadRows();
        foreach (var pin in _catalog.Entries)
            pin.HasCopy = rows.GetValueOrDefault(pin.Cid).HasCopy;
        var unmatched = _catalog.MatchVersions();
        var mayChoose = hasPublisher && !tracker.Read(static core => core.Deletions.AreHeld);
        if (mayChoose && unmatched.Count > 0)
            _sizes.Plan(unmatched);
        else if (mayChoose)
            Choose(rows);
        _catalog.ForgetFormer(cid => rows.GetValueOrDefault(cid).HasFailed);
        _catalog.Save(isFrozen: !hasPublisher);
    }

    private void Choose(Dictionary<Cid, Row> rows)
    {
        var held = _catalog.Entries.Where(pin => pin.Choice != ShareChoice.Required && IsAllocated(pin)).ToList();
        held.ForEach(static pin => pin.Choice = ShareChoice.Taken);

        var now = Now;
        if (!HasFitted)
            ChargeInFull(now);
        _sizes.Plan(ShareRule.Choose(_catalog.Ranked, options.Budget, now));
        foreach (var pin in held.Where(static pin => pin.Choice == ShareChoice.Skipped))
            tracker.DisplaceChosen(pin.Cid);
        _fetches.Plan(
            _catalog.Entries.Where(pin => pin is { Choice: ShareChoice.Taken, Size: > 0 } && !IsAllocated(pin) && pin.RetryAt <= Now),
            _catalog.Entries.Where(pin => pin.Choice != ShareChoice.Skipped && rows.GetValueOrDefault(pin.Cid).IsQueued));

        bool IsAllocated(ShareEntry pin) => rows.GetValueOrDefault(pin.Cid).IsAllocated;
    }

    /// <summary>
    /// Versions that share few blocks could keep the repository above its budget. If it has not fitted since the start, the cause may be a
    /// lowered budget, so the full charge then ends as soon as it fits.
    /// </summary>
    private void ChargeInFull(TimeSpan now)
    {
        foreach (var pin in _catalog.Entries)
            pin.ChargedInFullUntil = _fittedAt is null ? now : now + FullChargePeriod;
    }

    /// <summary>Versions are charged as one, so the uploaded blocks of pending ones could keep the repository above its budget.</summary>
    private void PostponeVersions()
    {
        foreach (var pin in _catalog.Ranked.Where(static versions => versions.Length > 1).SelectMany(static versions => versions))
        {
            if (pin is { Choice: ShareChoice.Taken, Failures: 0 } && tracker.View(pin.Cid).Pin is not { IsAllocated: true })
                pin.Postpone(Now);
        }
    }

    private Dictionary<Cid, Row> ReadRows()
    {
        Dictionary<Cid, Row> rows = [];
        using var reader = tracker.OpenListing(HeldStates).Reader;
        while (reader.MoveNext() && reader.Current is var row)
            rows[row.Cid] = new(row.IsAllocated, row.HasCopy, row.State);
        return rows;
    }

    private readonly record struct Row(bool IsAllocated, bool HasCopy, TrackedPinState? State)
    {
        public bool IsQueued => State == TrackedPinState.PinQueued;

        public bool HasFailed => State == TrackedPinState.PinError;
    }
}
