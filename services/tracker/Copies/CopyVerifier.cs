using System.Collections.Concurrent;
using System.Threading.Channels;
using Cluster.Contracts;
using Cluster.Contracts.V1;
using Cluster.Hosting.Lifetime;
using Cluster.Hosting.Workers;
using Cluster.Tracker.Evidence;
using Cluster.Tracker.Operations;
using Grpc.Core;
using Ipld;

namespace Cluster.Tracker.Copies;

/// <summary>Verifies and heals copies in the background, because a large one takes longer than a caller waits. Thread-safe.</summary>
public sealed class CopyVerifier(PinTracker tracker, CallInvoker connector, TimeProvider timeProvider, ILogger logger)
{
    private const int MaxQueued = 16_384;

    // More than one, so that a large copy does not delay all small ones.
    private const int MaxConcurrent = 2;

    // Uploads have slots of their own, because the checks of a move can take hours.
    private const int MaxConcurrentForUploads = 4;

    private static readonly TimeSpan ErrorDelay = TimeSpan.FromSeconds(5);

    private static readonly TimeSpan ProgressInterval = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan ProgressTimeout = TimeSpan.FromMinutes(1);

    // Enough for terabytes at the rate of a scrub. The connector ends a request that makes no progress.
    private static readonly TimeSpan CallTimeout = TimeSpan.FromDays(20);

    private readonly Channel<QueuedCheck> _queue = Channel.CreateBounded<QueuedCheck>(MaxQueued);
    private readonly Channel<QueuedCheck> _uploadQueue = Channel.CreateBounded<QueuedCheck>(MaxQueued);
    private readonly ConcurrentDictionary<Cid, QueuedCheck> _queued = new();
    private readonly ContentService.ContentServiceClient _content = new(connector);
    private readonly HealingService.HealingServiceClient _healing = new(connector);
    private readonly StoredBlockService.StoredBlockServiceClient _store = new(connector);
    private readonly Connector.ConnectorClient _pins = new(connector);
    private volatile Tuple<Cid, string>? _lastError;

    /// <summary>The copies that this verifier has healed.</summary>
    public HealingHistory Healings { get; } = new(timeProvider);

    /// <summary>Checks a copy for a user, at once and without the throttle. The request outlasts a restart.</summary>
    public void CheckNow(Cid cid, bool isForUpload = false)
    {
        ClearError();
        if (tracker.Apply((core, now) => core.Checks.DemandCheck(cid, now)))
            _ = HashAsync(cid, need: null, isForUpload);
    }

    /// <summary>Returns the last error of an urgent check that is still to be done: of one CID, or of any. Null if there is none.</summary>
    public string? GetError(Cid? cid) =>
        _lastError is var (failed, reason) && (cid ?? failed) == failed && tracker.View(failed).Pin is { IsCheckUrgent: true }
            ? $"could not verify {failed}: {reason}"
            : null;

    /// <summary>Forgets the last error, before a new request.</summary>
    public void ClearError() => _lastError = null;

    /// <summary>Queues a copy. If the queue is full, the next request for its confirmation does so.</summary>
    public void Enqueue(Cid cid, HashNeed need) => _ = HashAsync(cid, need, isForUpload: false);

    /// <summary>Runs until it is cancelled.</summary>
    public Task RunAsync(CancellationToken cancellationToken) => TaskGroup.RunAsync(
        [token => VerifyAllAsync(_queue, MaxConcurrent, token), token => VerifyAllAsync(_uploadQueue, MaxConcurrentForUploads, token)],
        cancellationToken);

    /// <summary>Queues a copy unless it is queued already, and waits until that check has ended, with or without a result.</summary>
    internal Task HashAsync(Cid cid, HashNeed? need, bool isForUpload)
    {
        var created = new QueuedCheck(cid, need, isForUpload);
        var check = _queued.GetOrAdd(cid, created);

        // A check that waits in both queues runs from the one that reaches it first.
        if ((check == created || isForUpload) && !(isForUpload ? _uploadQueue : _queue).Writer.TryWrite(check)
            && check == created && check.TryBegin())
        {
            End(check);
        }

        return check.Ended.Task;
    }

    /// <summary>Returns whether the connector finds a copy pinned and whole. Nothing is recorded.</summary>
    internal async Task<bool> IsWholeAsync(VerifyContentRequest request, CancellationToken cancellationToken)
    {
        try
        {
            var options = new CallOptions(null, CallDeadline.After(CallTimeout), cancellationToken);
            return await _content.VerifyContentAsync(request, options) is { Damage.Length: 0, Unpinned: false };
        }
        catch (RpcException error)
        {
            cancellationToken.ThrowIfCancellationRequested();
            CopyLog.NotVerified(logger, request.Cid.ToCid(), error.Status.Detail);
            return false;
        }
    }

    /// <summary>Returns whether the IPFS daemon has yet to pin a CID, and hashes the blocks that it reads for a pin.</summary>
    /// <exception cref="RpcException">The connector cannot tell.</exception>
    internal async Task<bool> WillHashForPinAsync(Cid cid, CancellationToken cancellationToken)
    {
        var options = new CallOptions(cancellationToken: cancellationToken);
        return await _store.DescribeStoreAsync(new(), options) is { HashesReads: true }
            && await _pins.PinStatusAsync(new() { Cid = cid.ToByteString(), MaxDepth = -1 }, options) is { Pin: DaemonPin.Unpinned };
    }

    /// <summary>Checks a copy of a scrub queue, and heals it first if it is damaged. After an error it stays in its queue.</summary>
    internal async Task ScrubAsync(Cid cid, CancellationToken cancellationToken)
    {
        if (tracker.View(cid).Pin is { HasCopy: true } pin && (pin.IsDamaged || !_queued.ContainsKey(cid)))
            await CheckAsync(pin, need: null, pin.IsDamaged ? CheckKind.Prompt : CheckKind.Scrub, cancellationToken);
    }

    /// <summary>Checks a copy for its rows in the table of blocks. Returns false if that has to be repeated.</summary>
    internal async Task<bool> FillAsync(Cid cid, CancellationToken cancellationToken) =>
        tracker.View(cid).Pin is not { HasCopy: true, IsDamaged: false } pin
        || await CheckAsync(pin, need: null, CheckKind.Fill, cancellationToken);

    /// <summary>Returns how far the connector is with its checks; null if it fails, which the checks themselves report.</summary>
    internal async Task<GetCheckProgressResponse?> TryGetProgressAsync(CancellationToken cancellationToken)
    {
        try
        {
            using var deadline = new Deadline(ProgressTimeout, timeProvider, cancellationToken);
            return await _content.GetCheckProgressAsync(new(), cancellationToken: deadline.Token);
        }
        catch (Exception error) when (error is RpcException or OperationCanceledException)
        {
            return null;
        }
    }

    private Task VerifyAllAsync(Channel<QueuedCheck> queue, int slots, CancellationToken cancellationToken) => Parallel.ForEachAsync(
        queue.Reader.ReadAllAsync(CancellationToken.None),
        new ParallelOptions { MaxDegreeOfParallelism = slots, CancellationToken = cancellationToken },
        VerifyQueuedAsync);

    private async ValueTask VerifyQueuedAsync(QueuedCheck check, CancellationToken cancellationToken)
    {
        if (!check.TryBegin())
            return;
        if (tracker.View(check.Cid).Pin is { HasCopy: true, IsDamaged: false } pin)
        {
            // A user may have asked for newer hashes meanwhile, and does not wait for the throttle.
            var kind = pin.IsCheckUrgent && !check.IsForUpload ? CheckKind.PromptScrub : CheckKind.Prompt;
            if (await CheckAsync(pin, check.Need, kind, cancellationToken)
                && tracker.View(check.Cid).Pin is { HasCopy: true, IsDamaged: false, IsCheckUrgent: true } outdated)
            {
                await CheckAsync(outdated, check.Need, check.IsForUpload ? CheckKind.Prompt : CheckKind.PromptScrub, cancellationToken);
            }
        }

        End(check);
    }

    private void End(QueuedCheck check)
    {
        _queued.TryRemove(check.Cid, out _);
        check.Ended.SetResult();
    }

    /// <summary>Returns false if the connector has failed.</summary>
    private async Task<bool> CheckAsync(TrackedPin pin, HashNeed? need, CheckKind kind, CancellationToken cancellationToken)
    {
        try
        {
            var (cid, direct) = (pin.Cid.ToByteString(), pin.MaxDepth == 0);
            var options = new CallOptions(null, CallDeadline.After(CallTimeout), cancellationToken);
            var obstacle = pin.IsDamaged && Begin() is { } healing
                ? (await _healing.HealContentAsync(new() { Cid = cid, Direct = direct, Terms = healing.Plan.Terms }, options)).Obstacle
                : string.Empty;
            if (Begin() is not var (row, hash, plan, startedAt))
                return true;
            plan.Terms.NeedsOnlyRows = kind == CheckKind.Fill;
            var request = new VerifyContentRequest
            {
                Cid = cid,
                Direct = row.MaxDepth == 0,
                Throttled = kind is CheckKind.Scrub or CheckKind.Fill,
                Urgent = row.IsCheckUrgent,
                FromDisk = kind != CheckKind.Prompt,
                Terms = plan.Terms,
                OmitsSize = row.Size > 0,
            };
            var response = await FollowAsync(pin.Cid, _content.VerifyContentAsync(request, options).ResponseAsync, cancellationToken);
            if (response.DamageNumber > 0)
                tracker.Apply((core, _) => core.Checks.Shared.OnDamaged(response.DamageNumber));
            if (response.HasOnlyRows)
                tracker.Apply((core, _) => core.Checks.Shared.OnFilled(pin.Cid, response.TableId));
            else
                Report(row, hash, plan, startedAt, response, obstacle);
            EndProgress(pin.Cid, response.ReadBytes);
            return true;
        }
        catch (RpcException error)
        {
            cancellationToken.ThrowIfCancellationRequested();
            EndProgress(pin.Cid, readBytes: 0);
            CopyLog.NotVerified(logger, pin.Cid, error.Status.Detail);
            if (pin.IsCheckUrgent)
                _lastError = Tuple.Create(pin.Cid, error.Status.Detail);
            await Task.Delay(ErrorDelay, timeProvider, cancellationToken);
            return false;
        }

        (TrackedPin Row, HashEvidence Hash, CheckPlan Plan, DateTimeOffset At)? Begin() => tracker.Apply((core, now) =>
            core.Checks.BeginCheck(pin.Cid, need, now) is var (row, hash, plan)
                ? (row, hash, plan, now)
                : default((TrackedPin, HashEvidence, CheckPlan, DateTimeOffset)?));
    }

    /// <summary>Waits for a check, and notes its progress if it takes long.</summary>
    private async Task<VerifyContentResponse> FollowAsync(Cid cid, Task<VerifyContentResponse> call, CancellationToken cancellationToken)
    {
        while (true)
        {
            await ((Task)call).WaitAsync(ProgressInterval, timeProvider, CancellationToken.None)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (call.IsCompleted)
                return await call;
            var asking = TryGetProgressAsync(cancellationToken);
            if (await Task.WhenAny(call, asking) == asking && await asking is { } report)
                tracker.Progress.Update(cid, report);
        }
    }

    private void EndProgress(Cid cid, long readBytes) =>
        tracker.Progress.End(cid, readBytes, isLast: tracker.Copies.GetCount(ScrubQueue.Urgent) + tracker.Progress.Due.Count == 0);

    private void Report(
        TrackedPin pin, HashEvidence hash, CheckPlan plan, DateTimeOffset startedAt, VerifyContentResponse response, string obstacle)
    {
        var damage = response.Damage.Length > 0 && obstacle.Length > 0 ? $"{response.Damage}; not healed: {obstacle}" : response.Damage;
        var result = new Verification(startedAt, damage);
        var reuse = new HashReuse(plan, new(response.OldestHashAgeTicks), response.SpansRestart, response.TableId);

        // Blocks are expected to be missing without a pin. Such an item is pinned again, not healed.
        var isLost = response.Unpinned && pin.State == TrackedPinState.Pinned;
        if (pin.IsDamaged && damage.Length == 0)
        {
            if (Healings.TryRecord(pin.Cid, pin.Verification!.Damage, Store))
                CopyLog.Healed(logger, pin.Cid);
        }
        else if (!isLost && Store() && damage.Length > 0)
        {
            CopyLog.Damaged(logger, pin.Cid, damage);
        }

        if (response.Unpinned)
            tracker.Observe([(pin.Cid, IpfsPinStatus.Unpinned)], startedAt, recover: pin.IsDamaged);
        else if (pin.IsDamaged && damage.Length > 0)
            tracker.Apply((core, now) => core.Checks.OnUnhealed(response.Damage, now));

        bool Store() => tracker.ReportVerified(hash, result, (long)response.Bytes, reuse)
            || (damage.Length > 0 && !response.Unpinned && tracker.KeepDamage(pin, hash, result));
    }

    private enum CheckKind
    {
        /// <summary>For an upload, a move or a healing. It runs at full speed, and may use the page cache.</summary>
        Prompt,

        /// <summary>A scrub of one copy that a user waits for, at full speed.</summary>
        PromptScrub,

        /// <summary>A scrub from one of the queues, within the throttle.</summary>
        Scrub,

        /// <summary>Like a scrub, but it reads only the blocks that the table lacks.</summary>
        Fill,
    }

    private sealed class QueuedCheck(Cid cid, HashNeed? need, bool isForUpload)
    {
        private bool _hasBegun;

        public Cid Cid => cid;

        public HashNeed? Need => need;

        public bool IsForUpload => isForUpload;

        public TaskCompletionSource Ended { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public bool TryBegin() => !Interlocked.Exchange(ref _hasBegun, true);
    }
}
