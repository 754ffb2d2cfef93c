using Cluster.Hosting.Workers;
using Ipld;
using KuboRpc;

namespace Cluster.Connector.Space;

/// <summary>
/// Keeps the IPFS daemon from fetching or importing content that does not fit, and notices a disk that is full before
/// <c>Datastore.StorageMax</c> is reached. Thread-safe.
/// </summary>
public sealed class RoomGuard(IKuboRepository client, TimeProvider timeProvider, ILogger logger)
{
    // With more room than CheckDelay can fill, the check runs beside the fetch, and the many short pins need no further request.
    private const ulong AmpleRoom = 1 << 30;

    // Less may be the metadata of the IPFS daemon.
    private const ulong MinFreedBytes = 1 << 20;

    // Less may come and go with the files of other programs.
    private const ulong MinFreedDiskBytes = 64 << 20;

    // Finding out whether content fits may use up one part in so many of the room.
    private const ulong SamplingDivisor = 8;

    // The stated size is chosen by the author of the content, and sums of sizes must not overflow.
    private const ulong MaxPlausibleSize = 1UL << 44;

    // Kubo writes this limit into every new repository and does not enforce it. Many that hold far more have never had it changed, so it
    // limits only pins with allocations, as it does in v1.1.6.
    private const ulong KuboDefaultStorageMax = 10_000_000_000;

    // An upload asks for a refresh every 8 MiB, so a quarter of the ample room can go between two measurements, however fast the disk is.
    private const int MaxSkippedRefreshes = 32;

    private static readonly TimeSpan CheckDelay = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan SizeTimeout = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan StatTtl = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan FullTtl = TimeSpan.FromMinutes(15);

    private readonly Lock _lock = new();
    private readonly WriteCheck _writes = new(client, timeProvider, logger);
    private (long At, ulong RepoSize, ulong? DiskRoom)? _full;
    private (long At, ulong Room, ulong StorageMax)? _last;
    private int _doubtfulFetches;
    private int _skippedRefreshes;
    private volatile bool _isTight;
    private volatile bool _hasDefaultLimit;

    /// <summary>The pins that were rejected, and that room could be made for.</summary>
    public WaitingPins WaitingPins { get; } = new(timeProvider);

    /// <summary>The bytes that the smallest of the waiting pins needs which did not fit into the last known room; 0 without one.</summary>
    public ulong WantedBytes => WaitingPins.GetAll().FirstOrDefault(pin => pin.Bytes > GetLastRoom()).Bytes;

    /// <summary>Whether a pin waits for room, or less than a hundredth of the repository was free when it was last measured.</summary>
    public bool NeedsRoom
    {
        get
        {
            if (WantedBytes > 0)
                return true;
            lock (_lock)
                return _last?.Room < _last?.StorageMax / 100;
        }
    }

    /// <summary>Whether a fetch is running that will fit only if the repository has enough of its blocks already.</summary>
    public bool HasDoubtfulFetch => Volatile.Read(ref _doubtfulFetches) > 0;

    /// <summary>
    /// Returns the size of the repository, with its maximum lowered to what the disk allows. After "no space left", the disk counts as
    /// full until space is freed or time passes. An IPFS daemon that cannot write has no room either.
    /// </summary>
    public async Task<RepoStat> GetStatAsync(CancellationToken cancellationToken)
    {
        var stat = await client.RepoStatAsync(cancellationToken);
        await _writes.UpdateAsync(stat.SeemsReadOnly, cancellationToken);
        stat = AddStoreError(stat);
        _isTight = stat.Room < AmpleRoom;
        _hasDefaultLimit = stat is { StorageMax: KuboDefaultStorageMax, DiskRoom: null or >= AmpleRoom };
        lock (_lock)
        {
            if (_full is var (at, size, diskRoom))
            {
                var hasRoom = timeProvider.GetElapsedTime(at) >= FullTtl
                    || stat.RepoSize + MinFreedBytes <= size || stat.DiskRoom >= diskRoom + MinFreedDiskBytes;
                _full = hasRoom ? null : (at, Math.Max(size, stat.RepoSize), diskRoom ?? stat.DiskRoom);
                stat = hasRoom ? stat : stat with { DiskRoom = 0 };
            }

            if (stat.IsLimitedByDisk && (stat.StorageMax == 0 || stat.RepoSize < stat.StorageMax))
                stat = stat with { StorageMax = stat.RepoSize + stat.Room };
            _last = (timeProvider.GetTimestamp(), stat.Room, stat.StorageMax);
            return stat;
        }
    }

    /// <summary>Measures the repository unless that has just been done. A fast upload can use up ample room within seconds.</summary>
    public async Task RefreshAsync(CancellationToken cancellationToken)
    {
        lock (_lock)
        {
            if (_last is { At: var at } && timeProvider.GetElapsedTime(at) < StatTtl && ++_skippedRefreshes < MaxSkippedRefreshes)
                return;
            _skippedRefreshes = 0;
        }

        try
        {
            await GetStatAsync(cancellationToken);
        }
        catch (KuboException error)
        {
            SpaceLog.RoomUnknown(logger, error.Message);
        }
    }

    /// <summary>
    /// Returns the size of the repository if it has reached its limit, so that an upload must not begin or be kept. Returns null if there
    /// is room, or if that is unknown. The IPFS daemon is asked only if the last known room was small.
    /// </summary>
    public async ValueTask<RepoStat?> FindFullAsync(CancellationToken cancellationToken)
    {
        if (!_isTight || _hasDefaultLimit)
            return null;
        try
        {
            var stat = await ReadStatAsync(cancellationToken);
            return GetRoom(stat, isAllocated: false) == 0 ? stat : null;
        }
        catch (KuboException error)
        {
            SpaceLog.RoomUnknown(logger, error.Message);
            return null;
        }
    }

    /// <summary>Notes an error of the IPFS daemon if it says that its disk is full, or may mean that it cannot write.</summary>
    public void Observe(Exception error)
    {
        if (error is KuboException { Cause: KuboErrorCause.DiskFull })
            OnDiskFull(error.Message);
        else if (error is KuboException { Cause: KuboErrorCause.ReadOnly } readOnly)
            _writes.Suspect(readOnly);
    }

    /// <summary>Notes that the IPFS daemon has failed a request that writes, for another reason than a lack of space.</summary>
    public void OnWriteFailed() => _writes.Suspect(null);

    /// <summary>Notes that the IPFS daemon could not write for lack of space.</summary>
    public void OnDiskFull(string reason)
    {
        lock (_lock)
        {
            if (_full is null)
                SpaceLog.DiskFull(logger, reason);
            _full = (timeProvider.GetTimestamp(), _full?.RepoSize ?? 0, null);
        }
    }

    /// <summary>Pins. An allocated pin that needs no <c>pin/add</c> reports its stated size as progress, unless it is metered.</summary>
    /// <exception cref="NoRoomException">The pin does not fit.</exception>
    public async Task PinAsync(KuboPinRequest request, IProgress<KuboPinProgress>? progress, CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(request);
        WaitingPins.Remove(request.Cid);
        try
        {
            if (request.MaxDepth != 0 && client.TakeImportedPin(request.Cid) is { } imported)
            {
                // The IPFS daemon has confirmed this pin a moment ago, to the upload that made it.
                var size = request.IsAllocated && imported < MaxPlausibleSize ? (long)imported : 0;
                progress?.Report(new KuboPinProgress(0, size, IsTakenOver: true));
            }
            else if (!NeedsCheck(request))
            {
                await client.PinAsync(request, progress, cancellationToken);
            }
            else if (await PinIfItFitsAsync(request, progress, cancellationToken) != KuboPinOutcome.Added
                && request is { IsAllocated: true, IsMetered: false }
                && await GetSizeAsync(request.Cid, cancellationToken) is > 0 and < MaxPlausibleSize and var size)
            {
                progress?.Report(new KuboPinProgress(0, (long)size));
            }
        }
        catch (KuboException error)
        {
            Observe(error);
            if (error.MayBeWriteError)
                OnWriteFailed();
            throw;
        }
    }

    private static ulong GetRoom(RepoStat stat, bool isAllocated) =>
        isAllocated || stat.StorageMax != KuboDefaultStorageMax ? stat.Room : stat.DiskRoom ?? ulong.MaxValue;

    private async Task<RepoStat> ReadStatAsync(CancellationToken cancellationToken) =>
        AddStoreError(await client.RepoStatAsync(cancellationToken));

    private RepoStat AddStoreError(RepoStat stat) => _writes.Error is { } error ? stat with { DiskRoom = 0, StoreError = error } : stat;

    private ulong GetLastRoom()
    {
        lock (_lock)
            return _last?.Room ?? 0;
    }

    /// <summary>Only UnixFS states a size. A pin that may only join a batch fetches nothing.</summary>
    private bool NeedsCheck(KuboPinRequest request) => request is { MaxDepth: not 0, Cid.Codec: Multicodec.DagPb or Multicodec.Raw }
        && (request.IsAllocated || !(_hasDefaultLimit || request.IsBatchOnly));

    private async Task<KuboPinOutcome> PinIfItFitsAsync(
        KuboPinRequest request, IProgress<KuboPinProgress>? progress, CancellationToken cancellationToken)
    {
        var roomBefore = GetLastRoom();

        // If the root is not found at once, the pin connects to its origins, and the later check applies.
        if (_isTight && await GetSizeAsync(request.Cid, cancellationToken) > 0
            && await JudgeAsync(request, roomBefore, cancellationToken) is { Shortage: { } early })
        {
            throw early;
        }

        using var ended = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        var fetch = new FetchWatcher(progress);
        var pinning = client.PinAsync(request, fetch, ended.Token);
        var checking = FindShortageLaterAsync(request, roomBefore, fetch.RootStored, ended.Token);
        if (await Task.WhenAny(pinning, checking) == checking && await checking is null)
            return await pinning;
        await ended.CancelAsync();
        await Task.WhenAll(pinning, checking).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return pinning.IsCanceled && await checking is { } shortage ? throw shortage : await pinning;
    }

    private async Task<NoRoomException?> FindShortageLaterAsync(
        KuboPinRequest request, ulong roomBefore, Task rootStored, CancellationToken cancellationToken)
    {
        // A second request for a root that no node has would double the connections of stalled pins. An update reports no progress.
        if (request.UpdateFrom is null)
            await rootStored.WaitAsync(cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (!await WaitForCheckAsync(cancellationToken))
            return null;
        var verdict = await JudgeAsync(request, roomBefore, cancellationToken);
        if (!verdict.IsDoubtful && !verdict.SeesDisk)
            return verdict.Shortage;

        // Small blocks take more of a disk than their size, so even content that seems to fit is watched where the disk can be seen.
        var doubtful = verdict.IsDoubtful ? 1 : 0;
        Interlocked.Add(ref _doubtfulFetches, doubtful);
        try
        {
            while (await WaitForCheckAsync(cancellationToken))
            {
                var stat = await ReadStatAsync(cancellationToken);
                if ((verdict.IsDoubtful ? GetRoom(stat, request.IsAllocated) : stat.DiskRoom) != 0)
                    continue;
                if (await JudgeAsync(request, roomBefore, cancellationToken) is { IsDoubtful: false, SeesDisk: false } last)
                    return last.Shortage;
            }
        }
        catch (Exception error) when (error is KuboException or OperationCanceledException)
        {
            SpaceLog.RoomUnknown(logger, error.Message);
        }
        finally
        {
            Interlocked.Add(ref _doubtfulFetches, -doubtful);
        }

        return null;
    }

    /// <returns>False if the pin has ended.</returns>
    private async Task<bool> WaitForCheckAsync(CancellationToken cancellationToken)
    {
        await Task.Delay(CheckDelay, timeProvider, cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return !cancellationToken.IsCancellationRequested;
    }

    /// <summary>Decides whether content fits. If the IPFS daemon fails to tell, the pin goes on and has its own result.</summary>
    private async Task<Verdict> JudgeAsync(KuboPinRequest request, ulong roomBefore, CancellationToken cancellationToken)
    {
        var cid = request.Cid;
        try
        {
            var size = await client.GetStatedSizeAsync(cid, missingOnly: false, cancellationToken);
            var stat = await ReadStatAsync(cancellationToken);
            var room = GetRoom(stat, request.IsAllocated);
            if (size <= room)
                return new(SeesDisk: stat.DiskRoom is not null);
            if (await client.IsPinnedAsync(cid, cancellationToken))
                return default;
            if (stat.StoreError is { } storeError)
                return new(new NoRoomException(storeError));
            if (room > 0 && await client.EstimateMissingAsync(cid, room / SamplingDivisor, cancellationToken) <= room)
                return new(IsDoubtful: true);

            // This is an upper bound, so removed content is given up only for a pin that is sure to fit afterwards.
            var needed = await client.GetStatedSizeAsync(cid, missingOnly: true, cancellationToken);
            if (needed <= room)
                return new(IsDoubtful: needed > 0);

            // The blocks that this attempt has fetched go with the next collection, so the next attempt needs room for them too.
            var fetched = Math.Min(roomBefore - Math.Min(roomBefore, room), size - needed);

            // No garbage collection helps content that is larger than the whole repository may be.
            if (size <= stat.StorageMax)
                WaitingPins.Add(cid, needed + fetched);
            return new(new NoRoomException(needed, room));
        }
        catch (Exception error) when (error is KuboException or OperationCanceledException)
        {
            SpaceLog.SizeUnknown(logger, cid, error.Message);
            return default;
        }
    }

    /// <returns>0 if the size is not known in time.</returns>
    private async Task<ulong> GetSizeAsync(Cid cid, CancellationToken cancellationToken)
    {
        using var deadline = new Deadline(SizeTimeout, timeProvider, cancellationToken);
        try
        {
            return await client.GetStatedSizeAsync(cid, missingOnly: false, deadline.Token);
        }
        catch (Exception error) when (error is KuboException or OperationCanceledException)
        {
            SpaceLog.SizeUnknown(logger, cid, error.Message);
            return 0;
        }
    }

    /// <param name="Shortage">The error of content that does not fit.</param>
    /// <param name="IsDoubtful">Whether only the fetch can show if it fits.</param>
    /// <param name="SeesDisk">Whether it fits by its stated size, and the disk can be watched.</param>
    private readonly record struct Verdict(NoRoomException? Shortage = null, bool IsDoubtful = false, bool SeesDisk = false);

    private sealed class FetchWatcher(IProgress<KuboPinProgress>? next) : IProgress<KuboPinProgress>
    {
        private readonly TaskCompletionSource _rootStored = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public Task RootStored => _rootStored.Task;

        public void Report(KuboPinProgress value)
        {
            // Some versions of Kubo count a node before they have it.
            if (value.Nodes > 1 || value.Bytes > 0)
                _rootStored.TrySetResult();
            next?.Report(value);
        }
    }
}
