using System.Runtime.CompilerServices;
using Cluster.Connector.Blocks;
using Cluster.Connector.Space;
using Cluster.Connector.Uploads;
using Cluster.Contracts;
using Cluster.Contracts.V1;
using Cluster.Hosting.Workers;
using Ipld;
using KuboRpc;

namespace Cluster.Connector.Deletion;

public sealed partial class Deleter
{
    /// <summary>
    /// One collection by the peer. It marks and chooses candidates beside all other work, and deletes them in batches. Uploads pause only
    /// while a batch is moved into the trash. Not thread-safe.
    /// </summary>
    private sealed class FileCollection : IDisposable
    {
        private const int MaxBatchSize = 16_384;
        private const int MaxKeysPerMessage = 256;

        /// <summary>The rough speed of Kubo's collection. The longer that would take, the longer it is avoided.</summary>
        private const int BlocksPerSecondOfKubo = 1000;

        private static readonly TimeSpan MinPatience = TimeSpan.FromSeconds(15);
        private static readonly TimeSpan MaxPatience = TimeSpan.FromMinutes(10);
        private static readonly TimeSpan MaxRetryDelay = TimeSpan.FromSeconds(2);
        private static readonly TimeSpan MinMoveTime = TimeSpan.FromMilliseconds(150);
        private static readonly TimeSpan MinListingRest = TimeSpan.FromMilliseconds(50);
        private static readonly TimeSpan ResetTimeout = TimeSpan.FromSeconds(3);

        private readonly IOwnKubo _kubo;
        private readonly CollectionOrder _order;
        private readonly BlockTable _table;
        private readonly FetchGate _fetches;
        private readonly TimeProvider _timeProvider;
        private readonly ILogger _logger;
        private readonly BlockMarker _marker;
        private readonly RootMarker _roots;
        private readonly long _generation;

        private readonly HashSet<Multihash> _candidates = [];
        private readonly HashSet<Multihash> _trashed = [];

        /// <summary>The files that have returned from the trash. A fetch may wait for one, since a rename wakes nothing in Kubo.</summary>
        private readonly HashSet<Multihash> _restored = [];

        /// <summary>
        /// The blocks that were in the trash when a rejected fetch was found to lack them, so that it may have been whole. Each one voids
        /// only one batch, because a corrupt block is lacking in either place.
        /// </summary>
        private readonly HashSet<Multihash> _doubtfulGaps = [];

        /// <summary>The time for which uploads wait for a mark. It grows on a peer that needs longer to list its pins.</summary>
        private TimeSpan _markTimeout = TimeSpan.FromMilliseconds(500);

        private TimeSpan _waited;

        public FileCollection(Deleter deleter, IOwnKubo kubo, CollectionOrder order, IPinsetReader pinset, IKuboStore store)
        {
            _kubo = kubo;
            _order = order;
            _table = deleter.Blocks.Table;
            _fetches = deleter.Fetches;
            _timeProvider = deleter.TimeProvider;
            _logger = deleter.Logger;
            _generation = _table.Generation;
            _marker = new(kubo, deleter.Blocks, seed: _timeProvider.GetTimestamp(), onReached: Restore);
            var wholeness = new WholenessCheck(store, _table) { OnGap = NoteGap };
            _roots = new(_marker, kubo, pinset, wholeness, deleter._journal, _fetches);
        }

        /// <summary>The number of blocks that are gone.</summary>
        public long Deleted { get; private set; }

        /// <summary>Runs the collection. Returns null if it has reached its end.</summary>
        /// <param name="removedRoots">The roots whose blocks are the candidates; null for all files.</param>
        /// <param name="cancellationToken">Voids the running batch.</param>
        public async Task<Stop?> RunAsync(IReadOnlyCollection<Cid>? removedRoots, CancellationToken cancellationToken)
        {
            _kubo.RestoreAll();
            var tracked = await _roots.ListTrackedAsync(cancellationToken);
            if (await _kubo.FindObstacleAsync(cancellationToken) is { } obstacle)
                return new(StopCause.Unsafe, obstacle);
            await _roots.MarkAsync(tracked, cancellationToken);
            await _order.SendAsync(new());

            var listed = removedRoots is null
                ? ListFilesAsync(cancellationToken)
                : _marker.ListAsync(removedRoots, skipsMarked: true, cancellationToken);
            await foreach (var hash in listed)
            {
                // Looking for the file also brings its entry into the cache, so that no upload waits for a disk to find it.
                if (!_marker.IsMarked(hash) && _kubo.HasFile(hash) && _candidates.Add(hash) && _candidates.Count == MaxBatchSize
                    && await DeleteCandidatesAsync(cancellationToken) is { } stop)
                {
                    return stop;
                }
            }

            if (await DeleteCandidatesAsync(cancellationToken) is { } last)
                return last;
            await _order.SendAsync(new() { WaitedMs = (ulong)_waited.TotalMilliseconds });
            CollectorLog.Collected(_logger, _marker.Count, Deleted, removedRoots is null);
            return null;
        }

        /// <summary>
        /// Leaves nothing of the deleted blocks in the table, because a row contains the CIDs of a node's children, and an inline CID is
        /// content. A crash or a collection by hand leaves rows without a file.
        /// </summary>
        public void PurgeTable(CancellationToken cancellationToken)
        {
            _table.Forget(_table.ListBlocks(cancellationToken).Where(hash => !_marker.IsMarked(hash) && !_kubo.HasFile(hash)));
            _table.Purge();
        }

        public void Dispose() => _marker.Dispose();

        /// <summary>Rests as long as the listing takes, so that others get half of the disk.</summary>
        private async IAsyncEnumerable<Multihash> ListFilesAsync([EnumeratorCancellation] CancellationToken cancellationToken)
        {
            var busy = TimeSpan.Zero;
            var began = _timeProvider.GetTimestamp();
            foreach (var hashes in _kubo.ListFiles())
            {
                cancellationToken.ThrowIfCancellationRequested();
                busy += _timeProvider.GetElapsedTime(began);
                if (busy >= MinListingRest)
                {
                    await Task.Delay(busy, _timeProvider, cancellationToken);
                    busy = TimeSpan.Zero;
                }

                foreach (var hash in hashes)
                    yield return hash;
                began = _timeProvider.GetTimestamp();
            }
        }

        /// <summary>Runs batches until each candidate is either marked or gone.</summary>
        private async Task<Stop?> DeleteCandidatesAsync(CancellationToken cancellationToken)
        {
            long? voidedSince = null;
            for (_candidates.RemoveWhere(_marker.IsMarked); _candidates.Count > 0; _candidates.RemoveWhere(_marker.IsMarked))
            {
                var stop = await RunBatchAsync(cancellationToken);
                if (stop is { Cause: StopCause.Unsafe or StopCause.PutOff })
                    return stop;
                if (stop is null)
                    voidedSince = null;
                else
                    CollectorLog.BatchVoided(_logger, stop.Reason);
                if (stop is not { Cause: StopCause.Disturbed })
                    continue;

                var disturbed = _timeProvider.GetElapsedTime(voidedSince ??= _timeProvider.GetTimestamp());
                var patience = TimeSpan.FromSeconds(_marker.Count / BlocksPerSecondOfKubo);
                if (disturbed >= MaxPatience || (disturbed >= MinPatience && disturbed >= patience))
                    return new(StopCause.Unsafe, $"{stop.Reason}, and no batch has been undisturbed for {disturbed.TotalSeconds:F0} s");
                var delay = TimeSpan.FromMilliseconds(50) + (disturbed / 8);
                await Task.Delay(delay < MaxRetryDelay ? delay : MaxRetryDelay, _timeProvider, cancellationToken);
            }

            return null;
        }

        private async Task<Stop?> RunBatchAsync(CancellationToken cancellationToken)
        {
            try
            {
                var (stop, fetched) = await MoveAsync(cancellationToken);
                stop ??= await DeleteAsync(fetched, cancellationToken);
                RestoreAll();
                await RestartFetchesAsync(_restored, cancellationToken);
                _restored.Clear();
                if (stop is { Cause: StopCause.Doubtful })
                    await _roots.MarkKeptAsync(await _roots.ListTrackedAsync(cancellationToken), cancellationToken);
                return stop;
            }
            finally
            {
                // Only a failure leaves anything here.
                RestoreAll();
                if (_restored.Count > 0)
                    await _fetches.RestartAsync(_fetches.Running, CancellationToken.None);
            }
        }

        /// <summary>Moves unmarked candidates into the trash, and tests that no other program has written before or during that.</summary>
        /// <returns>The reason why they must return, or else the roots that our own fetches have relied on meanwhile.</returns>
        private async Task<(Stop? Stop, IReadOnlyList<Cid> Fetched)> MoveAsync(CancellationToken cancellationToken)
        {
            var (gap, waited) = await _order.Uploads.TryBeginBatchAsync(_order.MaxWait, cancellationToken);
            _waited += waited;
            if (gap is null)
            {
                await _order.SendAsync(new() { PutOff = true, WaitedMs = (ulong)_waited.TotalMilliseconds });
                return (new(StopCause.PutOff, "an upload has not paused"), []);
            }

            using var withoutUploads = gap;
            using var withoutNewFetches = _fetches.PauseNew();
            try
            {
                var began = _timeProvider.GetTimestamp();
                await _kubo.KeepRequestsAsync(_markTimeout + TimeSpan.FromMinutes(1), cancellationToken);
                var first = await _kubo.ListRequestsAsync(cancellationToken);
                var window = new RequestWindow(first);
                if (window.Judge(first).Objection is { } running)
                    return (new(StopCause.Disturbed, running), []);

                // Kubo may have restarted with other settings since the last proof. A restart after this one shows in the window.
                if (await _kubo.FindObstacleAsync(cancellationToken) is { } obstacle)
                    return (new(StopCause.Unsafe, obstacle), []);

                var marking = MarkAndTestAsync(window, cancellationToken);
                await ((Task)marking).WaitAsync(_markTimeout, _timeProvider, CancellationToken.None)
                    .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
                if (!marking.IsCompleted)
                {
                    // The marks stay valid, so the next attempt has less to do.
                    withoutUploads.Dispose();
                    withoutNewFetches.Dispose();
                    await Task.WhenAll(marking, ForgetRequestsAsync());
                    _markTimeout *= 2;
                    return (new(StopCause.Slow, "uploads would have waited too long for the mark"), []);
                }

                if (await marking is { } early)
                    return (new(StopCause.Disturbed, early), []);
                MoveUnmarked(limit: _timeProvider.GetElapsedTime(began) / 2);
                var (late, fetched) = window.Judge(await _kubo.ListRequestsAsync(cancellationToken));
                return (late is null ? null : new(StopCause.Disturbed, late), fetched);
            }
            finally
            {
                // Whatever begins from now on finds the moved blocks missing, and stores them again if it needs them.
                withoutUploads.Dispose();
                withoutNewFetches.Dispose();
                await ForgetRequestsAsync();
            }
        }

        /// <returns>The reason why Kubo's list of pins may have been incomplete, or null.</returns>
        private async Task<string?> MarkAndTestAsync(RequestWindow window, CancellationToken cancellationToken)
        {
            await _roots.MarkAsync([], cancellationToken);
            var (objection, fetched) = window.Judge(await _kubo.ListRequestsAsync(cancellationToken));
            await _roots.MarkKeptAsync(fetched, cancellationToken);
            return objection;
        }

        private void MoveUnmarked(TimeSpan limit)
        {
            var began = _timeProvider.GetTimestamp();
            foreach (var hash in _candidates.ToList())
            {
                if (!_marker.IsMarked(hash) && _kubo.TryMoveToTrash(hash))
                    _trashed.Add(hash);
                else
                    _candidates.Remove(hash);
                if (_timeProvider.GetElapsedTime(began) is var elapsed && elapsed >= MinMoveTime && elapsed >= limit)
                    return;
            }
        }

        /// <summary>Marks once more, which takes all that it reaches out of the trash, and deletes the rest.</summary>
        private async Task<Stop?> DeleteAsync(IReadOnlyList<Cid> fetched, CancellationToken cancellationToken)
        {
            // A fetch stores a node before it looks at its children, so this reaches every block that one has seen before the move.
            await _roots.MarkKeptAsync(fetched, cancellationToken);

            // Below a node that only Kubo can read, a fetch has to look again. If it has ended, the next mark finds its pin.
            await RestartFetchesAsync(_marker.Opaque, cancellationToken);
            var doubts = _doubtfulGaps.Count;
            await _roots.MarkAsync(await _roots.ListTrackedAsync(cancellationToken), cancellationToken);
            if (_table.Generation != _generation)
                return new(StopCause.Unsafe, "the table of blocks was found to be faulty");
            if (_doubtfulGaps.Count > doubts)
                return new(StopCause.Doubtful, "a rejected fetch may be whole with the blocks in the trash");

            cancellationToken.ThrowIfCancellationRequested();
            var deleted = _kubo.DeleteFromTrash(_trashed);
            _candidates.ExceptWith(_trashed);
            _trashed.Clear();
            _table.Forget(deleted);
            Deleted += deleted.Count;
            foreach (var hashes in deleted.Chunk(MaxKeysPerMessage))
            {
                var keys = hashes.Select(static hash => new RepoGcKey { Key = Cid.CreateV1(Multicodec.Raw, hash).ToByteString() });
                await _order.SendAsync(new() { Keys = { keys } });
            }

            return null;
        }

        /// <summary>Has those fetches begin again that reach one of some blocks. The others are not interrupted.</summary>
        private async Task RestartFetchesAsync(HashSet<Multihash> blocks, CancellationToken cancellationToken)
        {
            List<Cid> affected = [];
            foreach (var root in blocks.Count > 0 ? _fetches.Running : [])
            {
                if (await _marker.ListAsync([root], skipsMarked: false, cancellationToken).AnyAsync(blocks.Contains, cancellationToken))
                    affected.Add(root);
            }

            await _fetches.RestartAsync(affected, cancellationToken);
        }

        private void NoteGap(Cid gap)
        {
            if (_trashed.Contains(gap.Multihash))
                _doubtfulGaps.Add(gap.Multihash);
        }

        private void Restore(Multihash hash)
        {
            if (_trashed.Count == 0 || !_trashed.Remove(hash))
                return;
            _restored.Add(hash);
            _kubo.Restore(hash);
        }

        private void RestoreAll()
        {
            if (_trashed.Count == 0)
                return;
            _restored.UnionWith(_trashed);
            _trashed.Clear();
            _kubo.RestoreAll();
        }

        /// <summary>Kubo searches its whole log at every tenth request, so that must not stay long.</summary>
        private async Task ForgetRequestsAsync()
        {
            using var deadline = new Deadline(ResetTimeout, _timeProvider, CancellationToken.None);
            try
            {
                await _kubo.KeepRequestsAsync(TimeSpan.Zero, deadline.Token);
            }
            catch (Exception error) when (error is KuboException or OperationCanceledException)
            {
                CollectorLog.RequestsKept(_logger, error.Message);
            }
        }
    }

    /// <summary>The reason why a batch has deleted nothing.</summary>
    private sealed record Stop(StopCause Cause, string Reason);

    private enum StopCause
    {
        /// <summary>The mark has taken too long, and the next attempt follows at once.</summary>
        Slow,

        /// <summary>The trash hides whether a root must be kept. That is decided with an empty trash before the next attempt.</summary>
        Doubtful,

        /// <summary>Another program may have relied on a candidate.</summary>
        Disturbed,

        /// <summary>An upload has outlasted the wait for it.</summary>
        PutOff,

        /// <summary>Only Kubo itself can collect safely.</summary>
        Unsafe,
    }
}
