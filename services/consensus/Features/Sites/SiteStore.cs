using Cluster.Consensus.Pinning;
using Cluster.Consensus.Replication;
using Cluster.Contracts;
using Cluster.Hosting.Workers;
using Cluster.Pinset.SystemRecords;

namespace Cluster.Consensus.Sites;

/// <summary>Finds the sites that a caller may see, and lets one change at a time read and write their records. Thread-safe.</summary>
internal sealed class SiteStore(
    IConsensus consensus, LocalPinReads reads, PinOperations pins, PinPlanner planner, TimeProvider timeProvider) : IDisposable
{
    /// <summary>A peer that is cut off goes on with the records that it has.</summary>
    private static readonly TimeSpan CatchUpTimeout = TimeSpan.FromSeconds(2);

    private readonly SemaphoreSlim _lock = new(1);

    public SiteCatalog Catalog => consensus.State.Sites.Current;

    public static bool IsVisible(PinScope scope, Site site) => scope.Owner is null || scope.Owner == site.Owner;

    /// <summary>Plans the removal of versions with their requests, and of the contents that nothing else keeps.</summary>
    public static StateOperation[] PlanRemoval(IReadOnlyList<SiteVersion> versions) =>
    [
        .. versions.Select(static version => StateOperation.Remove(version.RecordCid)),
        .. versions.Select(static version => StateOperation.Remove(version.Id.ToEntryCid())),
        .. versions.Select(static version => version.Cid).Distinct().Select(StateOperation.Review),
    ];

    /// <summary>Returns the site with a name or an ID. Another user's site looks like one that does not exist.</summary>
    /// <exception cref="ClusterException">There is no such site.</exception>
    public Site Get(PinScope scope, string name) => Find(scope, name) ?? throw new ClusterException(
        ClusterErrorKind.NotFound,
        ErrorCause.SiteNotFound,
        scope.Owner is { } owner
            ? $"{owner} owns no site named {SiteSettingsRule.Shorten(name)}: see 'sites ls'"
            : $"there is no site named {SiteSettingsRule.Shorten(name)}: see 'sites ls' and 'sites add'");

    /// <summary>Returns a site as <see cref="Get"/> does, also if it was added through another peer a moment ago.</summary>
    public async Task<Site> GetAsync(PinScope scope, string name, CancellationToken cancellationToken)
    {
        if (!await consensus.SynchronizeAsync(cancellationToken) && Find(scope, name) is null)
            await CatchUpAsync(cancellationToken);
        return Get(scope, name);
    }

    /// <summary>Returns a site as <see cref="GetAsync"/> does, also without a Raft leader, and whether it may lag.</summary>
    public Task<(Site Site, bool MayLag)> ReadAsync(PinScope scope, string name, CancellationToken cancellationToken) => reads.ReadAsync(
        async freshness =>
        {
            if (freshness == Freshness.Unknown && Find(scope, name) is null)
                await CatchUpAsync(cancellationToken);
            return (Get(scope, name), freshness == Freshness.MayLag);
        },
        cancellationToken);

    /// <summary>Runs a client's change, after the peer has fetched the changes that the other peers have acknowledged.</summary>
    public async Task<T> ChangeAsync<T>(Func<Task<T>> change, CancellationToken cancellationToken)
    {
        planner.ThrowIfFollower();
        await CatchUpAsync(cancellationToken);
        await _lock.WaitAsync(cancellationToken);
        try
        {
            return await change();
        }
        finally
        {
            _lock.Release();
        }
    }

    /// <summary>Commits the operations that a worker plans from the current catalog. They may take nothing away.</summary>
    public Task MaintainAsync(Func<SiteCatalog, StateOperation[]> plan, CancellationToken cancellationToken) =>
        MaintainAsync(plan, operations => WriteAsync(PinScope.Background, operations), cancellationToken);

    /// <summary>Commits the removals that a worker plans from the current catalog, unless its permit has become too old.</summary>
    public Task MaintainAsync(IRemovalPermit permit, Func<SiteCatalog, StateOperation[]> plan, CancellationToken cancellationToken) =>
        MaintainAsync(plan, operations => permit.TryCommitAsync(operations, CancellationToken.None), cancellationToken);

    /// <summary>Commits within a change. It cannot be cancelled, because the next change must see its result.</summary>
    public async Task WriteAsync(PinScope scope, params StateOperation[] operations) =>
        await pins.WriteAsync(scope, operations[0].Cid, operations, CancellationToken.None);

    /// <summary>Fetches the changes of the other peers, as far as that is possible in a short time.</summary>
    public async Task CatchUpAsync(CancellationToken cancellationToken)
    {
        using var deadline = new Deadline(CatchUpTimeout, timeProvider, cancellationToken);
        try
        {
            await consensus.CatchUpWithPeersAsync(deadline.Token);
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            // The records are made for concurrent changes, so the caller can go on with the local ones.
        }
    }

    public void Dispose() => _lock.Dispose();

    private async Task MaintainAsync(
        Func<SiteCatalog, StateOperation[]> plan, Func<StateOperation[], Task> commit, CancellationToken cancellationToken)
    {
        await _lock.WaitAsync(cancellationToken);
        try
        {
            if (plan(Catalog) is [_, ..] operations)
                await commit(operations);
        }
        finally
        {
            _lock.Release();
        }
    }

    private Site? Find(PinScope scope, string name)
    {
        var catalog = Catalog;
        var site = (Guid.TryParseExact(name, "N", out var id) ? catalog.FindById(id) : null) ?? catalog.FindByName(name);
        return site is not null && IsVisible(scope, site) ? site : null;
    }
}
