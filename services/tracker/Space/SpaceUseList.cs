using Cluster.Contracts.V1;
using Cluster.Hosting.Stores;
using Cluster.Tracker.Deletion;

namespace Cluster.Tracker.Space;

/// <summary>
/// The stored list of what holds space on this peer, beside the rows of the spare copies. Its times are running time that survives a
/// restart, because many machines are never up for a whole day and the time of day can be wrong. Thread-safe.
/// </summary>
public sealed class SpaceUseList
{
    private const int MaxWaits = 256;

    /// <summary>After a longer time without a round of a majority, a missing member may have been back unnoticed.</summary>
    private static readonly TimeSpan MaxRoundGap = TimeSpan.FromHours(1);

    /// <summary>The time after a start in which the checks find their obstacles again.</summary>
    private static readonly TimeSpan RecheckTime = TimeSpan.FromMinutes(2);

    private readonly Lock _lock = new();
    private readonly PinTracker _tracker;
    private readonly TimeProvider _timeProvider;
    private readonly (long Timestamp, long RunningMs) _start;
    private volatile SpaceRecord _record;

    /// <summary>Opens the list, and stores it so that the index does not pass for that of an earlier release at the next start.</summary>
    public SpaceUseList(PinTracker tracker, SpaceRecord record, TimeProvider timeProvider)
    {
        _tracker = tracker;
        _record = record;
        _timeProvider = timeProvider;
        _start = (timeProvider.GetTimestamp(), record.RunningMs);
        tracker.PutSpace(record);
    }

    /// <summary>The present state, which the caller must not change.</summary>
    public SpaceRecord Record => _record;

    /// <summary>The running time in milliseconds.</summary>
    public long Now => _start.RunningMs + (long)_timeProvider.GetElapsedTime(_start.Timestamp).TotalMilliseconds;

    /// <summary>Whether the last round had a majority. Without one, no length of silence ends the wait for a member.</summary>
    public bool HasMajority { get; private set; }

    public TimeSpan GetAge(long runningMs) => TimeSpan.FromMilliseconds(Now - runningMs);

    /// <summary>Changes the list, and stores it with the running time if it differs.</summary>
    public void Update(Action<SpaceRecord> change)
    {
        lock (_lock)
        {
            var next = _record.Clone();
            change(next);
            if (next.Equals(_record))
                return;
            next.RunningMs = Now;
            _tracker.PutSpace(next);

            // An upload has no row until its record arrives.
            if (!next.Uploads.Equals(_record.Uploads))
                _tracker.CopiesChanged.Set();
            _record = next;
        }
    }

    public void SaveRunningTime() => Update(record => record.RunningMs = Now);

    /// <summary>Keeps the waits and the running time up to date until it is cancelled.</summary>
    public async Task RunAsync(CancellationToken cancellationToken)
    {
        while (true)
        {
            await Task.Delay(_tracker.Settings.RunningTimeInterval, _timeProvider, cancellationToken);
            ListAwaitedPeers();

            // A peer on which nothing waits leaves its disk alone.
            if (_tracker.Settings.GcInterval > TimeSpan.Zero || _record is not { Waits: [], Silences: [], Uploads: [] }
                || _record.Origin is { HasOldBlocks: true } || _record.CollectionObstacle.Length > 0 || _record.HasIpfsCollectingSinceMs)
            {
                SaveRunningTime();
            }
        }
    }

    /// <summary>Returns the obstacles that name another peer, and notes since when each of those peers is awaited.</summary>
    public List<Obstacle> ListAwaitedPeers()
    {
        var senders = _record.Uploads.Where(static upload => upload.AwaitedPeer.Length > 0)
            .Select(static upload => new Obstacle(Contracts.Api.V1.SpareReason.Upload, upload.AwaitedPeer));
        var obstacles = _tracker.ListAwaitedPeers().Union(senders).Take(MaxWaits).ToList();
        var peers = obstacles.Select(static obstacle => obstacle.Peer).ToHashSet();
        if (GetAge(_start.RunningMs) < RecheckTime)
            peers.UnionWith(_record.Waits.Take(MaxWaits).Select(static wait => wait.Peer));
        if (!peers.SetEquals(_record.Waits.Select(static wait => wait.Peer)))
            Update(record => Replace(record.Waits, peers.Select(peer => Continue(record.Waits, peer, Now))));
        return obstacles;
    }

    /// <summary>Returns a round in which each missing member has been silent for as long as all runs of this peer have missed it.</summary>
    public Round ContinueSilences(Round round)
    {
        // Every start begins without a majority, so such a round must not erase what the earlier ones have found.
        HasMajority = round.HasMajority;
        if (!round.HasMajority || (round.Missing.Count == 0 && _record.Silences.Count == 0))
            return round;
        var now = Now;
        Update(record =>
        {
            if (GetAge(record.LastRoundMs) > MaxRoundGap)
                record.Silences.Clear();
            Replace(record.Silences, round.Missing.Select(member =>
                Continue(record.Silences, member.Peer, now - (long)member.Silence.TotalMilliseconds)));
            if (GetAge(record.LastRoundMs) >= _tracker.Settings.RunningTimeInterval)
                record.LastRoundMs = now;
        });
        return round with { Missing = [.. round.Missing.Select(member => member with { Silence = GetLonger(member) })] };

        TimeSpan GetLonger(MissingMember member) =>
            FindSilence(member.Peer) is { } stored && stored > member.Silence ? stored : member.Silence;
    }

    /// <summary>Returns for how long a member has missed the rounds of a majority; null if it has answered the last one.</summary>
    public TimeSpan? FindSilence(string peer) =>
        _record.Silences.FirstOrDefault(silence => silence.Peer == peer) is { } found ? GetAge(found.SinceMs) : null;

    /// <summary>Replaces the uploads. One that was listed before keeps its age.</summary>
    public NoteUploadsResponse NoteUploads(IEnumerable<HeldUpload> uploads)
    {
        var response = new NoteUploadsResponse { RunningMs = Now };
        Update(record =>
        {
            var known = record.Uploads.ToLookup(static upload => (upload.Root, upload.Arrival));
            foreach (var upload in uploads.Take(SpaceUseLimits.MaxUploads))
            {
                var before = known[(upload.Root, upload.Arrival)].FirstOrDefault();
                var isSettledNow = before is null || before.HasAwaitedPeer != upload.HasAwaitedPeer;
                upload.ListedMs = before?.ListedMs ?? response.RunningMs;
                upload.SettledMs = isSettledNow ? response.RunningMs : before!.SettledMs;
                response.Uploads.Add(upload);
            }

            Replace(record.Uploads, response.Uploads);
        });
        return response;
    }

    public void NoteCollection(bool hasSucceeded, string obstacle) => Update(record =>
    {
        if (hasSucceeded)
            record.CollectedMs = Now;
        else if (record.CollectionObstacle.Length == 0 && obstacle.Length > 0)
            record.FailingSinceMs = Now;
        record.CollectionObstacle = hasSucceeded ? string.Empty : obstacle;
    });

    /// <summary>Notes whether the IPFS daemon collects. A collection that a restart has ended counts with the time that it had.</summary>
    public void NoteIpfsCollection(bool isRunning) => Update(record =>
    {
        if (isRunning == record.HasIpfsCollectingSinceMs)
            return;
        if (isRunning)
        {
            record.IpfsCollectingSinceMs = Now;
            return;
        }

        record.IpfsCollectionEndMs = Now;
        record.IpfsCollectionLengthMs = record.IpfsCollectionEndMs - record.IpfsCollectingSinceMs;
        record.ClearIpfsCollectingSinceMs();
    });

    /// <summary>Returns the running and the last collection by the IPFS daemon.</summary>
    public IpfsCollections DescribeIpfsCollections()
    {
        var record = _record;
        var collections = new IpfsCollections();
        if (record.HasIpfsCollectingSinceMs)
            collections.RunningSeconds = (ulong)GetAge(record.IpfsCollectingSinceMs).TotalSeconds;

        // The connector notes a success before it reports the end, so a later success was not one of the IPFS daemon.
        if (record.HasIpfsCollectingSinceMs || record.CollectedMs <= record.IpfsCollectionEndMs)
        {
            collections.LastLengthMs = (ulong)record.IpfsCollectionLengthMs;
            collections.LastAgeMs = (ulong)(Now - record.IpfsCollectionEndMs);
        }

        return collections;
    }

    private static SpaceRecord.Types.Wait Continue(IEnumerable<SpaceRecord.Types.Wait> waits, string peer, long since) =>
        waits.FirstOrDefault(wait => wait.Peer == peer) ?? new() { Peer = peer, SinceMs = since };

    private static void Replace<T>(Google.Protobuf.Collections.RepeatedField<T> field, IEnumerable<T> items)
    {
        var next = items.ToList();
        field.Clear();
        field.Add(next);
    }
}
