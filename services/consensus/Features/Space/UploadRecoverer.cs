using System.Globalization;
using Cluster.Consensus.Metrics;
using Cluster.Consensus.Pinning;
using Cluster.Consensus.Replication;
using Cluster.Contracts;
using Cluster.Model;
using Cluster.Pinset;
using Cluster.Pinset.Claims;
using Ipld;
using Libp2p;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.Space;

/// <summary>
/// Pins the uploads whose records were lost with their sender. A destination cannot tell whether such an upload was acknowledged, and knows
/// neither its owner nor its options, so the pin is the administrator's and has the default factors. Thread-safe.
/// </summary>
public sealed class UploadRecoverer(
    IConsensus consensus, PinOperations pins, PinPlanner planner, MetricCache metrics, LocalPeer local, ClusterOptions options,
    TimeProvider timeProvider, ILogger logger)
{
    /// <summary>A pin is dated in whole seconds, and by the clock of the sender.</summary>
    private static readonly TimeSpan MaxLead = TimeSpan.FromSeconds(2);

    /// <summary>A sender commits when its destinations have answered. A later write may be that of another party.</summary>
    private static readonly TimeSpan MaxCommitDelay = TimeSpan.FromSeconds(10);

    private PinStore State => consensus.State;

    public async Task<V1.RecoverUploadsResponse> RecoverAsync(V1.RecoverUploadsRequest request, CancellationToken cancellationToken)
    {
        CopyLimits.ThrowIfTooMany(request.Uploads.Count);
        await consensus.SynchronizeAsync(cancellationToken);
        var lost = request.Uploads.Where(IsUnrecorded).DistinctBy(static upload => upload.Root).ToList();

        // A follower cannot write. Its copy matters only where followers are the holders.
        if (options.FollowerMode)
            return new() { Unsettled = { options.PinOnlyOnUntrustedPeers ? lost.Select(static upload => upload.Root) : [] } };
        if (lost.Count == 0)
            return new();
        var batch = pins.BeginBatch();
        foreach (var pin in lost.Select(upload => CreateClaim(upload, request.Sender.ToPeerId())))
        {
            SpaceLog.RecoveringUpload(logger, pin.Cid, pin.Options.Name);
            batch.Add(PinScope.Background, pin.Cid, null, StateOperation.Put(pin));
        }

        await batch.CommitAsync(cancellationToken);
        return new();
    }

    private static DateTimeOffset GetArrival(V1.ReceivedUpload upload) => DateTimeOffset.FromUnixTimeMilliseconds(upload.ArrivalUnixMillis);

    /// <summary>Returns whether neither a lasting pin keeps the content, nor the pinset has seen a record of this very upload.</summary>
    private bool IsUnrecorded(V1.ReceivedUpload upload)
    {
        var cid = upload.Root.ToCid();
        var present = State.Find(cid);
        if (State.Sites.Current.FindDenial(cid) is not null || present is { Type: not PinType.Data })
            return false;
        if (present is not null && ClaimRule.GetOwn(present) is { MaxDepth: not 0, Options.HasExpiry: false })
            return false;
        var arrival = GetArrival(upload);
        return !ListWriteTimes(cid, present, arrival).Any(time => time >= arrival - MaxLead && time <= arrival + MaxCommitDelay);
    }

    /// <summary>Lists the dates of the claims on all blocks of a content that stand, or were removed after a given time.</summary>
    private List<DateTimeOffset> ListWriteTimes(Cid cid, Pin? present, DateTimeOffset removedAfter)
    {
        using var snapshot = State.CreateSnapshot();
        var removed = State.History.Find(cid) is { } last && last.RemovedAt >= removedAfter ? last.Pin : null;
        var claims = new[] { present, removed }.OfType<Pin>().Select(ClaimRule.GetOwn).OfType<Pin>().Where(static pin => pin.MaxDepth != 0);
        var ended = State.History.Requests.Find(cid, TimeSpan.MaxValue).Where(each => each.RemovedAt >= removedAfter);
        var requests = snapshot.Requests.ListAll(cid).Concat(ended.Select(static each => each.Request));
        var times = claims.Select(static pin => pin.Timestamp).Concat(requests.Select(static request => request.Id.Created));
        return [.. times.Where(static time => time.UnixSeconds > 0).Select(static time => time.ToDateTimeOffset())];
    }

    private Pin CreateClaim(V1.ReceivedUpload upload, PeerId sender)
    {
        var cid = upload.Root.ToCid();
        var name = $"recovered upload from {(metrics.PingOf(sender).PeerName is { Length: > 0 } known ? known : sender.ToString())}";
        if (upload.ArrivalUnixMillis > 0)
            name += string.Create(CultureInfo.InvariantCulture, $" at {GetArrival(upload):s}Z");
        var labels = new PinOptions { Name = name, Replication = options.DefaultReplication };
        var pin = Pin.WithOptions(cid, labels) with { Timestamp = GoTime.Now(timeProvider) };

        // Other claims keep the content for now, but they may end. Their holders and an administrator's labels stay.
        if (State.Find(cid) is { } present)
        {
            labels = ClaimRule.GetOwn(present)?.Options ?? labels;
            var lasting = labels with { Replication = present.Options.Replication, Mode = PinMode.Recursive, ExpireAt = GoTime.Zero };
            return ClaimRule.WithPlacement(pin with { Options = lasting }, present);
        }

        // Its rule is lost with its record, so this peer is the only one that is known to be allowed.
        if (upload.Kind == V1.UploadKind.Ruled)
            return pin with { Options = labels with { Replication = new(1, 1) }, Allocations = [local.Id], HasUserAllocations = true };
        if (upload.Kind == V1.UploadKind.Shard)
            pin = pin with { Type = PinType.Shard, MaxDepth = 1 };
        if (pin.IsOnAllPeers)
            return pin;

        // Too few peers may be left for the minimum, and one copy is better than none.
        pin = pin with { Allocations = [local.Id] };
        return planner.TryPlace(pin, pin) ?? pin;
    }
}
