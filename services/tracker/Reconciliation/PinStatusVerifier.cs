using System.Collections.Concurrent;
using Cluster.Hosting.Workers;
using Cluster.Tracker.Clients;
using Cluster.Tracker.Operations;
using Grpc.Core;
using Ipld;

namespace Cluster.Tracker.Reconciliation;

/// <summary>
/// Decides when the IPFS daemon is asked whether it still has the pins of the index. v1.1.6 has no index: it sends a request for every status of one CID, and lists
/// all pins for every listing. So a pin removed from the IPFS daemon shows immediately, at a constant cost. Here:
/// <list type="bullet">
/// <item>Status of one CID: the IPFS daemon is asked within a budget (<see cref="Burst"/> concurrent requests, <see cref="PerSecond"/> per second; concurrent callers
/// share a request), and the index is updated. Beyond the budget, or after <see cref="CheckTimeout"/>, the status comes from the index. The total waiting time for a
/// busy IPFS daemon has a budget too (<see cref="MaxCheckTime"/>, <see cref="CheckTimePerSecond"/>).</item>
/// <item>Listings with pinned or unexpectedly unpinned items: up to <see cref="MaxItemsToReconcileInline"/> items are compared with the IPFS daemon's pins first,
/// unless it has more than <see cref="MaxIpfsPinsToReconcileInline"/>. A larger listing comes from the index, as of the last comparison, and starts the next one if
/// that is older than <see cref="MaxReconciliationAge"/>.</item>
/// <item>While the IPFS daemon is away, pinned items are cluster_error, without a request.</item>
/// <item>Every `pin_recover_interval`, at the start, and when the IPFS daemon returns, everything is compared and missing pins are pinned again. A peer without items
/// at its start does so ten seconds later.</item>
/// <item>When very many pins are queued, one listing completes those that the IPFS daemon has (<see cref="PinListingPolicy"/>).</item>
/// </list>
/// </summary>
public sealed class PinStatusVerifier(PinTracker tracker, ConnectorConnection link, PinReconciler comparison, TimeProvider time)
{
    /// <summary>Maximum number of concurrent requests.</summary>
    public const int Burst = 100;

    /// <summary>Long-term number of requests per second: an IPFS daemon needs one or two milliseconds for each.</summary>
    public const int PerSecond = 50;

    /// <summary>
    /// The same after <see cref="MinFloodStatuses"/> statuses in a row without a request. Hardly any status of such a flood is verified anyway, and one that is
    /// costs as much as five others.
    /// </summary>
    public const int PerSecondInFlood = 10;

    /// <summary>Number of statuses in a row beyond the budget that make a flood.</summary>
    public const int MinFloodStatuses = 10;

    /// <summary>Total time that statuses may wait for the IPFS daemon before they come from the index.</summary>
    public static readonly TimeSpan MaxCheckTime = TimeSpan.FromSeconds(5);

    /// <summary>Share of elapsed time that is added to <see cref="MaxCheckTime"/> again.</summary>
    public const double CheckTimePerSecond = 0.2;

    /// <summary>Maximum number of items for which a listing waits for the IPFS daemon.</summary>
    public const int MaxItemsToReconcileInline = 1024;

    /// <summary>Maximum number of pins in the IPFS daemon for which a listing waits.</summary>
    public const int MaxIpfsPinsToReconcileInline = 8192;

    /// <summary>Timeout of a status for the IPFS daemon.</summary>
    public static readonly TimeSpan CheckTimeout = TimeSpan.FromSeconds(5);

    /// <summary>The same while more than <see cref="MaxPatientCallers"/> statuses wait.</summary>
    public static readonly TimeSpan BusyCheckTimeout = TimeSpan.FromMilliseconds(20);

    /// <summary>Number of concurrent statuses that wait for a slow IPFS daemon: a person asks for one at a time.</summary>
    public const int MaxPatientCallers = 1;

    /// <summary>Maximum age of a comparison for large listings.</summary>
    public static readonly TimeSpan MaxReconciliationAge = TimeSpan.FromMinutes(1);

    private const string ListRequest = "pin/ls?stream=true&type=recursive";

    /// <summary>Prefix of the IPFS daemon's error.</summary>
    internal const string CannotList = "could not get pinset from IPFS: ";

    private readonly ConcurrentDictionary<Cid, Task<PinCheckResult>> _asked = new();
    private readonly Lock _lock = new();
    private Task<string?>? _refreshing;
    private int _waiting;
    private long _unverified;
    private double _budget = Burst;
    private double _patience = MaxCheckTime.TotalSeconds;
    private long _budgetAt = time.GetTimestamp();

    /// <summary>Raised when a large listing needs a comparison in the background.</summary>
    public event Action? ReconciliationRequested;

    /// <summary>Returns the IPFS daemon's status of an item that is pinned or missing according to the index; null if the index has to be used.</summary>
    public async ValueTask<PinCheckResult?> VerifyAsync(TrackedPin pin, CancellationToken cancellation)
    {
        ArgumentNullException.ThrowIfNull(pin);
        if (link.ErrorOf($"pin/ls?stream=true&arg={pin.Cid}&type={(pin.MaxDepth == 0 ? "direct" : "recursive")}") is { } error)
            return new PinCheckResult(IpfsPinStatus.Unpinned, error, IsAway: true);
        if (!_asked.TryGetValue(pin.Cid, out var answer))
        {
            if (!TryAcquireCheck())
                return null;
            answer = AskAsync(pin);
        }

        var timeout = Interlocked.Increment(ref _waiting) > MaxPatientCallers ? BusyCheckTimeout : CheckTimeout;
        try
        {
            var result = await answer.WaitAsync(timeout, time, cancellation);
            return result.IsAway ? result with { Error = link.WithTime(result.Error!) } : result;
        }
        catch (Exception e) when (e is TimeoutException or RpcException { StatusCode: StatusCode.Unavailable }
            || e is OperationCanceledException && !cancellation.IsCancellationRequested)
        {
            // The connector is restarting, or the IPFS daemon is busy, possibly with an abandoned request: use the index.
            return null;
        }
        finally
        {
            Interlocked.Decrement(ref _waiting);
        }
    }

    /// <summary>Updates the index for a listing; returns an error if the IPFS daemon cannot be asked, or null.</summary>
    public async ValueTask<string?> RefreshAsync(CancellationToken cancellation)
    {
        if (link.ErrorOf(ListRequest) is { } error)
            return error;
        if (PinnedCount > MaxItemsToReconcileInline)
        {
            ReconciliationRequested?.Invoke();
            return null;
        }

        Task<string?> refreshing;
        lock (_lock)
        {
            if (_refreshing is not { IsCompleted: false })
                _refreshing = CompareSmallAsync();
            refreshing = _refreshing;
        }

        try
        {
            return await refreshing.WaitAsync(CheckTimeout, time, cancellation);
        }
        catch (TimeoutException)
        {
            return link.ErrorOf(ListRequest);
        }
    }

    /// <summary>Updates the index, whatever its size. A peer that has just joined has no items yet and needs no listing.</summary>
    /// <exception cref="RpcException">The IPFS daemon cannot be asked.</exception>
    public async Task CompareAsync(CancellationToken cancellation)
    {
        if (PinnedCount == 0 && link.Health is { Up: true })
            return;
        try
        {
            await comparison.RunAsync(recover: false, waiting: false, null, cancellation);
        }
        catch (RpcException e) when (!cancellation.IsCancellationRequested)
        {
            throw new RpcException(new Status(StatusCode.Unknown, CannotList + e.Status.Detail));
        }
    }

    private long PinnedCount => tracker.Count(TrackedPinState.Pinned) + tracker.Count(TrackedPinState.UnexpectedlyUnpinned);

    private async Task<string?> CompareSmallAsync()
    {
        using var limit = new Deadline(CheckTimeout * 2, time, CancellationToken.None);
        try
        {
            if (await comparison.RunAsync(recover: false, waiting: false, MaxIpfsPinsToReconcileInline, limit.Token) is null)
                ReconciliationRequested?.Invoke();
            return null;
        }
        catch (RpcException e) when (e.StatusCode is StatusCode.Cancelled || link.Health is null)
        {
            return null;
        }
        catch (RpcException e)
        {
            return e.StatusCode == StatusCode.Unavailable ? link.WithTime(e.Status.Detail) : e.Status.Detail;
        }
        catch (OperationCanceledException)
        {
            return null;
        }
    }

    private async Task<PinCheckResult> AskAsync(TrackedPin pin)
    {
        using var limit = new Deadline(CheckTimeout * 2, time, CancellationToken.None);
        var asOf = time.GetUtcNow();
        var began = time.GetTimestamp();
        var asking = link.CallAsync(pin.Cid, pin.MaxDepth, limit.Token);
        _asked[pin.Cid] = asking;
        try
        {
            var answer = await asking;
            if (answer.Error is null)
                tracker.Observe([(pin.Cid, answer.Kind)], asOf, recover: false);
            return answer;
        }
        finally
        {
            _asked.TryRemove(pin.Cid, out _);
            // Many requests may have been active: the debt is limited, so that it is recovered within seconds.
            lock (_lock)
                _patience = Math.Max(-1, _patience - time.GetElapsedTime(began).TotalSeconds);
        }
    }

    private bool TryAcquireCheck()
    {
        lock (_lock)
        {
            var now = time.GetTimestamp();
            var passed = time.GetElapsedTime(_budgetAt, now).TotalSeconds;
            _budget = Math.Min(Burst, _budget + passed * (_unverified < MinFloodStatuses || passed >= 1 ? PerSecond : PerSecondInFlood));
            _patience = Math.Min(MaxCheckTime.TotalSeconds, _patience + passed * CheckTimePerSecond);
            _budgetAt = now;
            if (_budget < 1 || _patience <= 0)
            {
                _unverified++;
                return false;
            }

            _unverified = 0;
            _budget--;
            return true;
        }
    }
}
