using Cluster.Model;
using Cluster.Model.Configuration;
using Cluster.Tracker.Deletion;
using Retries;

namespace Cluster.Tracker;

/// <summary>Options of the queues.</summary>
public sealed record TrackerOptions
{
    /// <summary>The settings of a volunteer; null on any other peer.</summary>
    public Share.ShareOptions? Share { get; init; }

    /// <summary>Pins at a time, and as many pins of uploads, repairs and unpins.</summary>
    public int ConcurrentPins { get; init; } = 10;

    /// <summary>Maximum number of items in each queue of pins.</summary>
    public int MaxPinQueueSize { get; init; } = 1_000_000;

    /// <summary>A pin older than this waits in the normal queue.</summary>
    public TimeSpan PriorityPinMaxAge { get; init; } = TimeSpan.FromHours(24);

    /// <summary>A pin that failed more often waits in the normal queue.</summary>
    public int PriorityPinMaxRetries { get; init; } = 5;

    /// <summary>The longest a failed operation waits to be tried again.</summary>
    public TimeSpan PinRecoverInterval { get; init; } = TimeSpan.FromMinutes(12);

    /// <summary>One of this many started pins comes from the normal queue, if it is not empty.</summary>
    public int PriorityShare { get; init; } = 8;

    /// <summary>
    /// Delay after the IPFS daemon returned before failed operations are retried. A user who restarts the IPFS daemon and calls `recover` still finds them failed, as with
    /// v1.1.6. Queued operations do not wait.
    /// </summary>
    public TimeSpan UnavailableRetryDelay { get; init; } = TimeSpan.FromSeconds(5);

    /// <summary>
    /// Interval at which pins start during a burst of changes of the pinset. An IPFS daemon needs as much processor time for a pin as all services of the peer for ten
    /// changes, and the users who wait are those of the changes.
    /// </summary>
    public TimeSpan BurstStartInterval { get; init; } = TimeSpan.FromMilliseconds(250);

    /// <summary>
    /// Delay before a pin that the IPFS daemon lost is pinned again. Users see the loss until then, and can still decide themselves, as with v1.1.6.
    /// </summary>
    public TimeSpan LostPinDelay { get; init; } = TimeSpan.FromMinutes(1);

    /// <summary>Interval of attempts while the IPFS daemon is away.</summary>
    public TimeSpan ProbeInterval { get; init; } = TimeSpan.FromSeconds(1);

    /// <summary>Time without progress after which a pin gives up its slot, unless it only waits for its share of a busy link.</summary>
    public TimeSpan StallDelay { get; init; } = TimeSpan.FromSeconds(5);

    /// <summary>Maximum number of pins beyond <see cref="ConcurrentPins"/> for owners that have less than their share.</summary>
    public int MaxExtraPins { get; init; } = 128;

    /// <summary>Time for which an owner keeps its only fetch when other owners wait and have none. It doubles with each turn.</summary>
    public TimeSpan FetchTurn { get; init; } = TimeSpan.FromMinutes(10);

    /// <summary>Maximum number of pins without progress that go on searching, while they all have the same owner.</summary>
    public int MaxStalledPins { get; init; } = 150;

    /// <summary>
    /// The same for the pins of several owners. Kubo asks the public network for eight CIDs at a time, for up to ten seconds each and in
    /// the order of arrival, so every open search delays a new one.
    /// </summary>
    public int MaxSharedSearches { get; init; } = 16;

    /// <summary>Like <see cref="FetchTurn"/>, for a search.</summary>
    public TimeSpan SearchTurn { get; init; } = TimeSpan.FromSeconds(30);

    /// <summary>Maximum delay before content that was not found is searched for again.</summary>
    public TimeSpan MaxSearchDelay { get; init; } = TimeSpan.FromDays(1);

    /// <summary>The section <c>replicas</c>, which has the values and the defaults of the properties of the same names.</summary>
    public ReplicasSection Replicas { get; init; } = new();

    public bool IsFollower { get; init; }

    /// <summary>Whether content that is allocated to others stays pinned until they confirm their copies.</summary>
    public bool CopyBeforeRelease
    {
        get => Replicas.CopyBeforeRelease;
        init => Replicas = Replicas with { CopyBeforeRelease = value };
    }

    /// <summary>Time for which the content of a removed pin stays pinned.</summary>
    public TimeSpan UnpinGrace
    {
        get => Replicas.UnpinGrace.ToTimeSpan();
        init => Replicas = Replicas with { UnpinGrace = GoDuration.FromTimeSpan(value) };
    }

    /// <summary>Running time for which every spare copy stays, whatever the cluster says.</summary>
    public TimeSpan MinRetention
    {
        get => Replicas.MinRetention.ToTimeSpan();
        init => Replicas = Replicas with { MinRetention = GoDuration.FromTimeSpan(value) };
    }

    /// <summary>The decision on a spare copy. The simulation replaces it to show that each clause is needed.</summary>
    public Func<DeletionFacts, Obstacle?> DeletionRule { get; init; } = Deletion.DeletionRule.FindObstacle;

    /// <summary>Tells whether a jump of the clock is in doubt. No grace ends by itself meanwhile.</summary>
    public Func<bool> ClockMayBeAhead { get; init; } = static () => false;

    /// <summary>Tells whether the IPFS daemon is known to stay outside the public network.</summary>
    public Func<bool> IsNetworkPrivate { get; init; } = static () => false;

    /// <summary>Minimum age of a copy that this peer confirms.</summary>
    public TimeSpan ReleaseDelay
    {
        get => Replicas.ReleaseDelay.ToTimeSpan();
        init => Replicas = Replicas with { ReleaseDelay = GoDuration.FromTimeSpan(value) };
    }

    /// <summary>Time from the start of a check until its confirmations or its round no longer allow a deletion.</summary>
    public TimeSpan ConfirmationTtl { get; init; } = TimeSpan.FromSeconds(30);

    /// <summary>Time for which a verified copy is confirmed without hashing it again.</summary>
    public TimeSpan VerificationTtl { get; init; } = TimeSpan.FromDays(1);

    /// <summary>The marks of the datastores of the peer's own Kubo, which tell one disk from another. Empty if there are none.</summary>
    public string StoreMarks { get; init; } = string.Empty;

    /// <summary>Those of the marks that belong to the blocks.</summary>
    public string BlockMarks { get; init; } = string.Empty;

    /// <summary>The counters in the datastores of the peer's own Kubo; null if there are none.</summary>
    public Hosting.Stores.IStoreCounters? StoreCounters { get; init; }

    /// <summary>Whether an earlier release has held back garbage collection. It matters only for that release's index.</summary>
    public bool WereCollectionsWithheld { get; init; }

    /// <summary>Running time between two automatic garbage collections; zero if there are none.</summary>
    public TimeSpan GcInterval
    {
        get => Replicas.GcInterval.ToTimeSpan();
        init => Replicas = Replicas with { GcInterval = GoDuration.FromTimeSpan(value) };
    }

    /// <summary>Interval at which the running time is stored while anything waits for it. A crash loses at most that much.</summary>
    public TimeSpan RunningTimeInterval { get; init; } = TimeSpan.FromMinutes(1);

    /// <summary>The largest step of the time of day that is taken for an inexact reading.</summary>
    public TimeSpan ClockTolerance { get; init; } = TimeSpan.FromSeconds(1);

    /// <summary>Time after which a copy is hashed again; zero for never.</summary>
    public TimeSpan ScrubInterval
    {
        get => Replicas.ScrubInterval.ToTimeSpan();
        init => Replicas = Replicas with { ScrubInterval = GoDuration.FromTimeSpan(value) };
    }

    /// <summary>Copies that were younger than this at an outage are checked first after it.</summary>
    public TimeSpan RecentPinAge { get; init; } = TimeSpan.FromMinutes(10);

    /// <summary>Timeout for the end of a cancelled operation on the same CID.</summary>
    public TimeSpan CancelGrace { get; init; } = TimeSpan.FromSeconds(1);

    /// <summary>Returns whether a stored date was written by a clock that has been set back since.</summary>
    public bool IsInFuture(DateTimeOffset date, DateTimeOffset now) => date - now > ClockTolerance;

    /// <summary>
    /// Wait before try number <paramref name="attempts"/> + 1: a quarter of the recover interval, doubled with each failure up to the
    /// interval itself. So what fails once heals sooner than with v1.1.6.
    /// </summary>
    public TimeSpan Backoff(int attempts) => GetBackoff(attempts, PinRecoverInterval);

    /// <summary>The same for content that was not found: doubled with each failure up to <see cref="MaxSearchDelay"/>.</summary>
    public TimeSpan SearchBackoff(int attempts) =>
        GetBackoff(attempts, MaxSearchDelay > PinRecoverInterval ? MaxSearchDelay : PinRecoverInterval);

    private TimeSpan GetBackoff(int attempts, TimeSpan max) =>
        new Backoff(TimeSpan.FromTicks(Math.Max(1, PinRecoverInterval.Ticks / 4)), max).After(attempts - 1);

    /// <summary>Returns whether content that was removed so many seconds ago has had its grace.</summary>
    public bool IsAfterGrace(ulong removedSeconds) => removedSeconds >= UnpinGrace.TotalSeconds;
}
