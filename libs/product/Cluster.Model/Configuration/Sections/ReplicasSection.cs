using static Cluster.Model.Configuration.SettingTypes;

namespace Cluster.Model.Configuration;

/// <summary>The optional section <c>replicas</c>, which v1.1.6 ignores.</summary>
public sealed record ReplicasSection : ISection<ReplicasSection>
{
    internal static readonly SettingTable Table = new("replicas");

    private static readonly Schema Keys = new("replicas", "replicas", "CLUSTER_REPLICAS", "replicas", Table.Settings);

    private SettingValues Values { get; init; } = SettingValues.Defaults;

    private static readonly Declaration<bool> CopyBeforeReleaseKey = Table.Add(
        "copy_before_release", Flag, true,
        "Keeps content that has moved to other peers until they confirm their copies. With false it is unpinned at once.");

    public bool CopyBeforeRelease { get => Values.Get(CopyBeforeReleaseKey); init => Values = Values.With(CopyBeforeReleaseKey, value); }

    private static readonly Declaration<bool> AddRequiresMinimumKey = Table.Add(
        "add_requires_minimum", Flag, true,
        "Makes an add fail unless `replication_factor_min` IPFS daemons have pinned it. With false, one is enough.");

    public bool AddRequiresMinimum
    {
        get => Values.Get(AddRequiresMinimumKey);
        init => Values = Values.With(AddRequiresMinimumKey, value);
    }

    private static readonly Declaration<GoDuration> RepairDelayKey = Table.Add(
        "repair_delay", Duration, GoDuration.FromMinutes(10),
        "How long a live holder may have a dead IPFS daemon, a failed pin or damage before it is replaced.");

    public GoDuration RepairDelay { get => Values.Get(RepairDelayKey); init => Values = Values.With(RepairDelayKey, value); }

    private static readonly Declaration<GoDuration> SilenceDelayKey = Table.Add(
        "silence_delay", Duration, GoDuration.Zero,
        "How long automatic repair waits for a holder after its pings have expired, before it replaces that holder.",
        OmitWhen.WhenDefault);

    public GoDuration SilenceDelay { get => Values.Get(SilenceDelayKey); init => Values = Values.With(SilenceDelayKey, value); }

    private static readonly Declaration<int> ConcurrentMovesKey = Table.Add(
        "concurrent_moves", Range(1, 1024), 4,
        "The number of moves that this peer fetches at once. Small pins count for less.");

    public int ConcurrentMoves { get => Values.Get(ConcurrentMovesKey); init => Values = Values.With(ConcurrentMovesKey, value); }

    private static readonly Declaration<bool> AutoRebalanceKey = Table.Add(
        "auto_rebalance", Flag, false,
        "[Rebalances](jobs.md#rebalance) without being asked.");

    public bool AutoRebalance { get => Values.Get(AutoRebalanceKey); init => Values = Values.With(AutoRebalanceKey, value); }

    private static readonly Declaration<GoDuration> ReleaseDelayKey = Table.Add(
        "release_delay", Duration, GoDuration.FromMinutes(1),
        "How long this peer must hold a copy before it confirms it, because an IPFS daemon does not sync its blocks by default.");

    public GoDuration ReleaseDelay { get => Values.Get(ReleaseDelayKey); init => Values = Values.With(ReleaseDelayKey, value); }

    private static readonly Declaration<GoDuration> ScrubIntervalKey = Table.Add(
        "scrub_interval", Duration, GoDuration.FromHours(720),
        "How often each copy is hashed again. With `0s` that happens only after restarts and on request.");

    public GoDuration ScrubInterval { get => Values.Get(ScrubIntervalKey); init => Values = Values.With(ScrubIntervalKey, value); }

    private static readonly Declaration<long> ScrubBytesPerSecondKey = Table.Add(
        "scrub_bytes_per_second", AtLeast(0), 0,
        "A fixed rate for scrubs, in which each block counts as at least 250 kB. With 0 they take a share of the disk's time instead.",
        OmitWhen.WhenDefault);

    public long ScrubBytesPerSecond
    {
        get => Values.Get(ScrubBytesPerSecondKey);
        init => Values = Values.With(ScrubBytesPerSecondKey, value);
    }

    private static readonly Declaration<GoDuration> UnpinHistoryKey = Table.Add(
        "unpin_history", Duration, GoDuration.FromHours(168),
        "How long the record of a removed pin can be [restored](../content/remove.md). It is kept at least as long as `unpin_grace`.");

    public GoDuration UnpinHistory { get => Values.Get(UnpinHistoryKey); init => Values = Values.With(UnpinHistoryKey, value); }

    private static readonly Declaration<GoDuration> MinRetentionKey = Table.Add(
        "min_retention", Duration, GoDuration.Zero,
        "How long this peer [keeps removed and moved content](../operate/retention.md), whatever the cluster says. It is added to "
        + "`unpin_history`. A downloaded configuration cannot set it.");

    public GoDuration MinRetention { get => Values.Get(MinRetentionKey); init => Values = Values.With(MinRetentionKey, value); }

    private static readonly Declaration<GoDuration> UnpinGraceKey = Table.Add(
        "unpin_grace", Duration, GoDuration.Zero,
        "How long the content of a removed pin stays pinned on this peer. `daemon --init --with-ipfs` writes 24h.");

    public GoDuration UnpinGrace { get => Values.Get(UnpinGraceKey); init => Values = Values.With(UnpinGraceKey, value); }

    private static readonly Declaration<GoDuration> GcIntervalKey = Table.Add(
        "gc_interval", Duration, GoDuration.Zero,
        "The uptime after which the peer [collects garbage](../content/remove.md) in its IPFS daemon; 0s for never. With any "
        + "other value it also collects when space is short, and ends `unpin_grace` early if that is not enough. `daemon --init "
        + "--with-ipfs` writes 24h if it [creates the repository](peer.md#the-peers-own-kubo).");

    public GoDuration GcInterval { get => Values.Get(GcIntervalKey); init => Values = Values.With(GcIntervalKey, value); }

    /// <summary>Time for which removed records are kept: content in its grace needs its record too.</summary>
    public TimeSpan HistoryTtl => (UnpinHistory > UnpinGrace ? UnpinHistory : UnpinGrace).ToTimeSpan() + MinRetention.ToTimeSpan();

    static Schema ISection<ReplicasSection>.Schema => Keys;

    static ReplicasSection ISection<ReplicasSection>.CreateDefault(LoadingContext context) => new();

    ReplicasSection ISection<ReplicasSection>.Apply(RawSettings raw, LoadingContext context) =>
        new() { Values = Table.Apply(Values, raw) };

    RawSettings ISection<ReplicasSection>.ToRaw() => Table.Write(Values, new());
}
