namespace Cluster.Model.Configuration;

/// <summary>The optional section <c>replicas</c>, which v1.1.6 ignores.</summary>
public sealed record ReplicasSection : ISection<ReplicasSection>
{
    private static readonly Schema Keys = new("replicas", "replicas", "CLUSTER_REPLICAS", "replicas",
    [
        new("copy_before_release", SettingKind.Boolean),
        new("add_requires_minimum", SettingKind.Boolean),
        new("repair_delay", SettingKind.Text),
        new("concurrent_moves", SettingKind.Integer),
        new("auto_rebalance", SettingKind.Boolean),
        new("release_delay", SettingKind.Text),
        new("scrub_interval", SettingKind.Text),
        new("scrub_bytes_per_second", SettingKind.Integer),
        new("unpin_history", SettingKind.Text),
        new("min_retention", SettingKind.Text),
        new("unpin_grace", SettingKind.Text),
        new("gc_interval", SettingKind.Text),
    ]);

    static Schema ISection<ReplicasSection>.Schema => Keys;

    /// <summary>Whether content that is allocated to other peers stays pinned until they confirm their copies.</summary>
    public bool CopyBeforeRelease { get; init; } = true;

    /// <summary>Whether an add fails if fewer IPFS daemons than <c>replication_factor_min</c> store it.</summary>
    public bool AddRequiresMinimum { get; init; } = true;

    /// <summary>Time that a live holder has to recover from a dead IPFS daemon, a failed pin or damage.</summary>
    public GoDuration RepairDelay { get; init; } = GoDuration.FromSeconds(600);

    /// <summary>Number of moves that one peer fetches at once. Small pins count less.</summary>
    public int ConcurrentMoves { get; init; } = 4;

    /// <summary>Whether a rebalance runs without being ordered.</summary>
    public bool AutoRebalance { get; init; }

    /// <summary>Minimum age of a copy that the local peer confirms. The IPFS daemon does not sync its blocks by default.</summary>
    public GoDuration ReleaseDelay { get; init; } = GoDuration.FromSeconds(60);

    /// <summary>Time after which the blocks of a copy are hashed again; zero for never.</summary>
    public GoDuration ScrubInterval { get; init; } = GoDuration.FromSeconds(720 * 3600);

    /// <summary>Maximum rate at which scrubs read from the IPFS daemon.</summary>
    public long ScrubBytesPerSecond { get; init; } = 20_000_000;

    /// <summary>Time for which the record of a removed pin can be restored.</summary>
    public GoDuration UnpinHistory { get; init; } = GoDuration.FromHours(168);

    /// <summary>Running time for which this peer keeps every removed or moved copy, whatever the cluster says.</summary>
    public GoDuration MinRetention { get; init; }

    /// <summary>Time for which the content of a removed pin stays pinned in the IPFS daemon.</summary>
    public GoDuration UnpinGrace { get; init; }

    /// <summary>
    /// Interval at which the peer collects the garbage of its IPFS daemon; zero for never. With an interval it also collects when space is
    /// short, and then ends <see cref="UnpinGrace"/> early if that is not enough.
    /// </summary>
    public GoDuration GcInterval { get; init; }

    /// <summary>Time for which removed records are kept: content in its grace needs its record too.</summary>
    public TimeSpan HistoryTtl => (UnpinHistory > UnpinGrace ? UnpinHistory : UnpinGrace).ToTimeSpan() + MinRetention.ToTimeSpan();

    static ReplicasSection ISection<ReplicasSection>.CreateDefault(LoadingContext context) => new();

    ReplicasSection ISection<ReplicasSection>.Apply(RawSettings raw, LoadingContext context)
    {
        var section = this with
        {
            CopyBeforeRelease = raw["copy_before_release"] as bool? ?? CopyBeforeRelease,
            AddRequiresMinimum = raw["add_requires_minimum"] as bool? ?? AddRequiresMinimum,
            RepairDelay = raw.Duration("repair_delay", "replicas", RepairDelay),
            ConcurrentMoves = (int)Math.Clamp(raw["concurrent_moves"] as long? ?? ConcurrentMoves, 0, int.MaxValue),
            AutoRebalance = raw["auto_rebalance"] as bool? ?? AutoRebalance,
            ReleaseDelay = raw.Duration("release_delay", "replicas", ReleaseDelay),
            ScrubInterval = raw.Duration("scrub_interval", "replicas", ScrubInterval),
            ScrubBytesPerSecond = raw["scrub_bytes_per_second"] as long? ?? ScrubBytesPerSecond,
            UnpinHistory = raw.Duration("unpin_history", "replicas", UnpinHistory),
            MinRetention = raw.Duration("min_retention", "replicas", MinRetention),
            UnpinGrace = raw.Duration("unpin_grace", "replicas", UnpinGrace),
            GcInterval = raw.Duration("gc_interval", "replicas", GcInterval),
        };
        if (section.RepairDelay < GoDuration.Zero)
            throw new ConfigurationException("replicas.repair_delay is negative; use 0s or more");
        if (section.ConcurrentMoves is < 1 or > 1024)
            throw new ConfigurationException("replicas.concurrent_moves is out of range; use 1 to 1024");
        if (section.UnpinHistory < GoDuration.Zero)
            throw new ConfigurationException("replicas.unpin_history is negative; use 0s or more");
        if (section.MinRetention < GoDuration.Zero)
            throw new ConfigurationException("replicas.min_retention is negative; use 0s or more");
        if (section.UnpinGrace < GoDuration.Zero)
            throw new ConfigurationException("replicas.unpin_grace is negative; use 0s or more");
        if (section.GcInterval < GoDuration.Zero)
            throw new ConfigurationException("replicas.gc_interval is negative; use 0s to disable automatic garbage collection");
        if (section.ScrubInterval < GoDuration.Zero)
            throw new ConfigurationException("replicas.scrub_interval is negative; use 0s to disable scrubs");
        if (section.ScrubBytesPerSecond <= 0)
            throw new ConfigurationException("replicas.scrub_bytes_per_second is too low; use 1 or more");
        return section.ReleaseDelay < GoDuration.Zero
            ? throw new ConfigurationException("replicas.release_delay is negative; use 0s or more")
            : section;
    }

    RawSettings ISection<ReplicasSection>.ToRaw() => new()
    {
        ["copy_before_release"] = CopyBeforeRelease,
        ["add_requires_minimum"] = AddRequiresMinimum,
        ["repair_delay"] = RepairDelay.ToString(),
        ["concurrent_moves"] = (long)ConcurrentMoves,
        ["auto_rebalance"] = AutoRebalance,
        ["release_delay"] = ReleaseDelay.ToString(),
        ["scrub_interval"] = ScrubInterval.ToString(),
        ["scrub_bytes_per_second"] = ScrubBytesPerSecond,
        ["unpin_history"] = UnpinHistory.ToString(),
        ["min_retention"] = MinRetention.ToString(),
        ["unpin_grace"] = UnpinGrace.ToString(),
        ["gc_interval"] = GcInterval.ToString(),
    };
}
