using Cluster.Connector.Uploads;
using Cluster.IpfsUploads;
using Grpc.Core;
using KuboRpc;

namespace Cluster.Connector.Space;

/// <summary>
/// Decides when an upload may send blocks. An upload that finds the peer full or fills it waits while the peer frees space, and fails if
/// none can be freed. An upload also pauses for a garbage collection that cannot wait for its end. Thread-safe.
/// </summary>
public sealed class UploadAdmission(UploadTracker uploads, RoomGuard room, TimeProvider timeProvider)
{
    private const long RoomPollMilliseconds = 1000;

    /// <summary>Ends the wait if <c>consensus</c> neither makes room nor says that it cannot.</summary>
    private static readonly TimeSpan RoomTimeout = TimeSpan.FromMinutes(10);

    /// <summary>A new upload loses nothing by failing, and its other holders are waiting too.</summary>
    private static readonly TimeSpan AdmissionTimeout = TimeSpan.FromSeconds(30);

    /// <summary>The sender may give up a peer that pauses for long, so an upload that still has room seldom yields.</summary>
    private static readonly TimeSpan MinYieldInterval = TimeSpan.FromMinutes(5);

    /// <summary>An upload that has sent nothing for this time loses little by a pause, and might otherwise never end.</summary>
    private static readonly TimeSpan StallTime = TimeSpan.FromSeconds(5);

    private readonly long _created = timeProvider.GetTimestamp();
    private int _waiting;
    private int _rejections;

    /// <summary>Whether a wait has failed since an upload last found free space, so that a new one is refused at once.</summary>
    private volatile bool _staysFull;

    /// <summary>The name of this peer, for errors that reach the users of other peers.</summary>
    public string PeerName { get; init; } = "";

    /// <inheritdoc cref="IPinsetReader.FindSpaceUseAsync"/>
    public Func<CancellationToken, Task<string?>> FindSpaceUseAsync { get; init; } = static _ => Task.FromResult<string?>(null);

    /// <summary>Whether this peer collects garbage by itself. Otherwise no upload waits for room.</summary>
    public bool MakesRoom { get; init; }

    /// <summary>The memory for imports, for which uploads take turns; null if it is not limited.</summary>
    public ImportSlots? Slots { get; init; }

    /// <summary>The number of uploads that pause until the repository has room again.</summary>
    public int WaitingUploads => Volatile.Read(ref _waiting);

    /// <summary>Admits an upload, after a running garbage collection.</summary>
    /// <exception cref="RpcException">The peer is full.</exception>
    public async Task<Upload> BeginAsync(CancellationToken cancellationToken)
    {
        var upload = await BeginSmallAsync(cancellationToken);
        try
        {
            return await room.FindFullAsync(cancellationToken) is { } stat ? throw await DescribeAsync(stat, cancellationToken) : upload;
        }
        catch
        {
            upload.Dispose();
            throw;
        }
    }

    /// <summary>Admits a small upload. Its only declaration follows at once, and refuses it if the peer is full.</summary>
    /// <exception cref="RpcException">The peer has failed to free space.</exception>
    public async Task<Upload> BeginSmallAsync(CancellationToken cancellationToken)
    {
        // One user who adds and unpins in a loop can fill the peer between two collections, which must not fail the uploads of others.
        if (!MakesRoom || await room.FindFullAsync(cancellationToken) is null)
            _staysFull = false;
        else if (!_staysFull)
            await WaitForRoomAsync(AdmissionTimeout, cancellationToken);
        return new(this, await uploads.BeginAsync(cancellationToken));
    }

    /// <summary>Returns the error of this peer when it is full, with the advice that can help it.</summary>
    public async Task<RpcException> DescribeAsync(RepoStat stat, CancellationToken cancellationToken) =>
        FullPeerError.Create(PeerName, stat, await FindSpaceUseAsync(cancellationToken));

    /// <summary>Fails the uploads that wait for room.</summary>
    public void RejectWaiting() => Interlocked.Increment(ref _rejections);

    private async ValueTask<bool> MustPauseAsync(bool isLast, long? pausedAt, CancellationToken cancellationToken)
    {
        if (!isLast)
            await room.RefreshAsync(cancellationToken);
        if (await room.FindFullAsync(cancellationToken) is { } stat)
            return MakesRoom && stat.StoreError is null ? true : throw await DescribeAsync(stat, cancellationToken);

        var hasJustPaused = pausedAt is { } at && timeProvider.GetElapsedTime(at) < MinYieldInterval;
        var holdsUpCollection = uploads.IsCollectionWaiting && room.NeedsRoom;
        return holdsUpCollection && !isLast && !hasJustPaused;
    }

    private bool MustYieldToOrder(long? idleSince) =>
        uploads.IsOrderedBatchWaiting && idleSince is { } since && timeProvider.GetElapsedTime(since) >= StallTime;

    private long GetTimestamp() => timeProvider.GetTimestamp();

    private async Task<UploadTracker.Upload> ResumeAsync(CancellationToken cancellationToken)
    {
        await WaitForRoomAsync(RoomTimeout, cancellationToken);
        return await uploads.ResumeAsync(cancellationToken);
    }

    private async Task WaitForRoomAsync(TimeSpan timeout, CancellationToken cancellationToken)
    {
        var started = timeProvider.GetTimestamp();
        var rejections = Volatile.Read(ref _rejections);
        Interlocked.Increment(ref _waiting);
        try
        {
            while (await room.FindFullAsync(cancellationToken) is { } stat)
            {
                var isRejected = Volatile.Read(ref _rejections) != rejections || stat.StoreError is not null;
                if (!MakesRoom || isRejected || timeProvider.GetElapsedTime(started) >= timeout)
                {
                    _staysFull = true;
                    throw await DescribeAsync(stat, cancellationToken);
                }

                // All waiting uploads look at the same moment. Otherwise one fast sender could fill the peer again before each look.
                var sinceLook = (long)timeProvider.GetElapsedTime(_created).TotalMilliseconds % RoomPollMilliseconds;
                await Task.Delay(TimeSpan.FromMilliseconds(RoomPollMilliseconds - sinceLook), timeProvider, cancellationToken);
            }
        }
        finally
        {
            Interlocked.Decrement(ref _waiting);
        }
    }

    /// <summary>An admitted upload, which ends when it is disposed. Not thread-safe.</summary>
    public sealed class Upload : IImportPacer, IDisposable
    {
        private readonly UploadAdmission _admission;
        private UploadTracker.Upload _open;
        private ImportSlots.Slot? _slot;
        private long? _pausedAt;
        private long? _idleSince;
        private bool _onlyYieldsSlot;

        internal Upload(UploadAdmission admission, UploadTracker.Upload open)
        {
            _admission = admission;
            _open = open;
        }

        /// <summary>Whether the sender asks for pauses. An older one does not, nor one whose IPFS daemon cannot import.</summary>
        public bool IsPaced { get; private set; }

        /// <inheritdoc/>
        public ValueTask<bool> MustPauseAsync(bool isLast, CancellationToken cancellationToken) =>
            IsPauseDueAsync(isLast, isIdle: false, cancellationToken);

        /// <inheritdoc/>
        public ValueTask<bool> MustPauseWhileIdleAsync(CancellationToken cancellationToken) =>
            IsPauseDueAsync(isLast: false, isIdle: true, cancellationToken);

        /// <inheritdoc/>
        public async Task BeginRequestAsync(CancellationToken cancellationToken)
        {
            if (_admission.Slots is { } slots)
                _slot ??= await slots.EnterAsync(cancellationToken);
        }

        /// <inheritdoc/>
        public async Task PauseAsync(CancellationToken cancellationToken)
        {
            _slot?.Dispose();
            _slot = null;
            if (_onlyYieldsSlot)
                return;
            _open.Dispose();
            _open = await _admission.ResumeAsync(cancellationToken);
            _pausedAt = _admission.GetTimestamp();
        }

        /// <inheritdoc/>
        public void Dispose()
        {
            _slot?.Dispose();
            _open.Dispose();
        }

        private async ValueTask<bool> IsPauseDueAsync(bool isLast, bool isIdle, CancellationToken cancellationToken)
        {
            IsPaced = true;
            _idleSince = isIdle ? _idleSince ?? _admission.GetTimestamp() : null;
            var pauses = await _admission.MustPauseAsync(isLast, _pausedAt, cancellationToken) || _admission.MustYieldToOrder(_idleSince);
            _onlyYieldsSlot = !pauses && !isLast && _slot?.MustYield(isIdle) == true;
            return pauses || _onlyYieldsSlot;
        }
    }
}
