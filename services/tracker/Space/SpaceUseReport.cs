using Cluster.Contracts;
using Cluster.Contracts.Api.V1;
using Cluster.Hosting.PublicApi;
using Cluster.Hosting.Stores;
using Cluster.Tracker.Deletion;
using Cluster.Tracker.Operations;
using Google.Protobuf;
using Google.Protobuf.WellKnownTypes;

namespace Cluster.Tracker.Space;

/// <summary>Reads the <see cref="SpaceUseList"/>, and gives each entry the time or the command that ends it. Thread-safe.</summary>
public sealed class SpaceUseReport(
    PinTracker tracker, SpaceUseList spaceUses, UntrackedBlocks untrackedBlocks, LocalPeer peer, TimeProvider timeProvider)
{
    internal const string PurgeCommand = $"{Program} pin purge CID";

    private const string Program = "ipfs-cluster-ctl";

    /// <summary>A reboot of another peer takes less, and needs no operator.</summary>
    private static readonly TimeSpan MaxOrdinaryWait = TimeSpan.FromHours(1);

    public TimeSpan TimeSinceCollection => spaceUses.GetAge(spaceUses.Record.CollectedMs);

    public Contracts.V1.IpfsCollections IpfsCollections => spaceUses.DescribeIpfsCollections();

    private string LocalId => peer.Id.IsEmpty ? "" : ApiFields.FormatPeer(ByteString.CopyFrom(peer.Id.Span));

    /// <summary>Lists the entries that wait for an operator or for another peer. It reads no row, so they have no counts.</summary>
    public List<SpareGroup> ListUses() =>
    [
        .. ListCollectionObstacles(),
        .. spaceUses.ListAwaitedPeers().Where(obstacle => obstacle.Peer != LocalId)
            .Select(obstacle => AddEnd(new() { Reason = obstacle.Reason, AwaitedPeer = obstacle.Peer })),
    ];

    /// <summary>Lists the uploads that keep blocks, and that the deletion rule has not judged yet.</summary>
    public IEnumerable<SpareCopy> ListUploads()
    {
        var listed = tracker.ListSpareUploads().Select(static upload => upload.Cid).ToHashSet();
        foreach (var upload in spaceUses.Record.Uploads.Reverse())
        {
            // A row that has a copy or wants one speaks for the same blocks.
            var root = upload.Root.ToCid();
            if (!listed.Add(root) || tracker.View(root).Pin is { State: not (TrackedPinState.Remote or TrackedPinState.Sharded) })
                continue;
            var since = timeProvider.GetUtcNow() - spaceUses.GetAge(upload.ListedMs);
            yield return upload.HasAwaitedPeer
                ? new(root, since, 0, Obstacle.OfUpload(upload.AwaitedPeer, upload.IsLost))
                : new(root, since, 0, new(SpareReason.NoRecord))
                {
                    Remaining = SpaceUseLimits.OrphanTtl - spaceUses.GetAge(upload.SettledMs),
                };
        }
    }

    /// <summary>Returns the whole list, given the counted copies.</summary>
    public PeerSpareCopies Complete(IEnumerable<SpareGroup> copies)
    {
        spaceUses.ListAwaitedPeers();
        var counted = copies.OrderBy(static group => group.Reason).Select(AddEnd);
        var report = new PeerSpareCopies { Groups = { counted, ListCollectionObstacles() } };
        if (report.Groups.Any(SpaceUseText.StopsCollections))
            return report;
        report.Garbage = Create(SpareReason.Garbage, spaceUses.Record.CollectedMs, $"{Program} ipfs gc");
        if (tracker.Settings.GcInterval > TimeSpan.Zero)
        {
            var interval = tracker.Settings.GcInterval - TimeSinceCollection;
            var rest = CollectionRest.GetRemaining(IpfsCollections);
            report.Garbage.RemainingSeconds = ToSeconds(interval > rest ? interval : rest);
        }

        return report;
    }

    /// <summary>Returns the entry for the blocks that are older than the records; null if there are none.</summary>
    public SpareGroup? FindUntrackedBlocks()
    {
        if (untrackedBlocks.KeptOrigin is not { } origin)
            return null;
        var isManual = !tracker.IsVolunteer && !origin.IsAllowed;
        var use = Create(SpareReason.OldBlocks, origin.FoundMs, isManual ? $"{Program} ipfs allow-gc {LocalId}" : "");

        // A peer that never collects loses nothing by the wait.
        use.NeedsOperator = isManual && (origin.HasRefused || tracker.Settings.GcInterval > TimeSpan.Zero);
        if (untrackedBlocks.GetRemainingRetention(origin) > TimeSpan.Zero)
        {
            use.Message = "it keeps them until it has run for its replicas.min_retention";
            use.NeedsOperator = false;
        }
        else if (tracker.IsVolunteer)
            use.Message = "it waits for the pinset";
        else if (OriginRule.IsLastOfferDue(origin))
            use.Message = "it is still pinning those of listed pins" + (untrackedBlocks.OfferError is { } error ? $": {error}" : "");
        else if (untrackedBlocks.NeedsNoPermission)
            use.Message = "only \"ipfs gc\" collects" + (origin.AdmitsOrders ? "" : ", once the peer has the pinset of those it names");
        return use;
    }

    private static long ToSeconds(TimeSpan time) => Math.Max(0, (long)time.TotalSeconds);

    private IEnumerable<SpareGroup> ListCollectionObstacles()
    {
        if (FindUntrackedBlocks() is { } old)
        {
            yield return old;
        }
        else if (spaceUses.Record is { CollectionObstacle.Length: > 0 } record)
        {
            var failure = Create(SpareReason.Collection, record.FailingSinceMs, $"{Program} ipfs gc");
            failure.Message = record.CollectionObstacle;
            failure.NeedsOperator = true;
            yield return failure;
        }
    }

    private SpareGroup Create(SpareReason reason, long sinceMs, string command) => new()
    {
        Reason = reason,
        Command = command,
        WaitedSeconds = ToSeconds(spaceUses.GetAge(sinceMs)),
        OldestTime = new Timestamp { Seconds = Math.Max(0, (timeProvider.GetUtcNow() - spaceUses.GetAge(sinceMs)).ToUnixTimeSeconds()) },
    };

    private SpareGroup AddEnd(SpareGroup group)
    {
        // Such a copy is the rest of a pin that has become direct, and no other peer will ever take it over.
        if (group is { Reason: SpareReason.Confirmation, AwaitedCid: "" })
            group.Command = $"{Program} pin rm CID";

        // The consensus service knows the holders of the awaited pin, and replaces this command if another one would do.
        if (group.AwaitedCid.Length > 0)
        {
            group.Command = $"{Program} pin rm {group.AwaitedCid}";
            group.ClearRemainingSeconds();
        }

        if (group.Reason == SpareReason.LostRecord)
        {
            group.Command = SpaceUseText.PinCommand;
            group.NeedsOperator = true;
        }

        // A peer settles its own uploads by itself.
        if (group.AwaitedPeer == LocalId)
            group.AwaitedPeer = "";
        if (group.AwaitedPeer.Length == 0)
            return group;
        group.Command = $"{Program} peers drain {group.AwaitedPeer}";
        if (spaceUses.Record.Waits.FirstOrDefault(each => each.Peer == group.AwaitedPeer) is { } wait)
            group.WaitedSeconds = ToSeconds(spaceUses.GetAge(wait.SinceMs));
        group.NeedsOperator = group.WaitedSeconds >= MaxOrdinaryWait.TotalSeconds;
        if (group.Reason == SpareReason.Member && spaceUses.HasMajority && spaceUses.FindSilence(group.AwaitedPeer) is { } silence)
            group.RemainingSeconds = ToSeconds(DeletionRule.MaxSilence - silence);
        return group;
    }
}
