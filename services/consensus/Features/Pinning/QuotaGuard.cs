using Cluster.Contracts;
using Cluster.Model.PinningService;
using Cluster.Pinset;
using Cluster.Pinset.SystemRecords;
using Ipld;

namespace Cluster.Consensus.Pinning;

/// <summary>Admits writes within quotas. It counts those that are being committed, so one peer never overshoots. Thread-safe.</summary>
internal sealed class QuotaGuard(PinStore state, TimeProvider timeProvider)
{
    /// <summary>Replaced versions do not count as pins, so they have a limit of their own, which is at least this.</summary>
    private const int MinReplacedVersions = 100;

    private readonly Lock _lock = new();
    private readonly Dictionary<string, Pending> _pending = [];

    /// <summary>Returns the error for a growth that a user has no room for, or null. The request is null before an upload.</summary>
    public ClusterException? FindError(
        User user, OwnerUsage usage, OwnerUsage growth, bool isNewContent, bool countsPending = false, PinningRequest? request = null)
    {
        if (FindExceeded(user, usage, growth, isNewContent) is null)
            return null;
        using var snapshot = state.CreateSnapshot();
        var credit = LimitCredit.Find(snapshot, user.Name, request, timeProvider.GetUtcNow());
        if (FindExceeded(user, usage.Add(-credit.Pins, -credit.Bytes), growth, isNewContent) is not { } quota)
            return null;

        var pending = countsPending ? ", counting what is just being pinned" : "";
        if (quota == Quotas.Pins)
        {
            var pins = $"{user.Name} has {usage.Pins} of {user.MaxPins} pins{pending}";
            return CreateError(user, quota, user.MaxPins, pins, AdviseOnFolders(snapshot, user) + Denials.BytesAdvice);
        }

        if (quota == Quotas.ReplacedVersions)
        {
            var versions = $"{user.Name} has {usage.Hidden} replaced versions whose successors lack their copies";
            return CreateError(user, quota, Math.Max(user.MaxPins, MinReplacedVersions), versions);
        }

        var more = growth.Bytes > 0 ? $", and this needs {SizeText.Format(growth.Bytes)}" : "";
        var text = $"{user.Name} uses {SizeText.Format(usage.Bytes)} of {SizeText.Format(user.MaxBytes)}{pending}{more}";
        return CreateError(
            user, quota, user.MaxBytes, text, AdviseOnPieces(user) + AdviseOnFolders(snapshot, user) + AdviseOnBytes(user, usage));
    }

    /// <summary>
    /// Returns the request of a user for a content that is being committed, so that a second pin of it is not charged again.
    /// </summary>
    public PinningRequest? FindPending(string owner, Cid content)
    {
        lock (_lock)
            return _pending.GetValueOrDefault(owner)?.Requests.GetValueOrDefault(content);
    }

    /// <summary>Counts a write until <see cref="Release"/>.</summary>
    /// <exception cref="ClusterException">It does not fit.</exception>
    public void Reserve(QuotaCharge write)
    {
        var user = write.User;
        lock (_lock)
        {
            var pending = _pending.GetValueOrDefault(user.Name) ?? new Pending();

            // Two replacements of one request free it only once.
            if (write.Replaced is { } replaced && (!Exists(replaced) || !pending.Replaced.Add(replaced)))
                throw new ClusterException(ClusterErrorKind.Unavailable, "the request is being replaced by another call: try again");
            var estimate = state.Owners.GetUsage(user.Name).Add(pending.Sum.Pins, pending.Sum.Bytes);
            var hasPending = pending.Writes.Count > 0;
            if (FindExceeded(user, estimate, write.Growth, write.IsNewContent) is not null
                && FindError(user, CountExactly(user.Name, pending), write.Growth, write.IsNewContent, hasPending, write.Request)
                    is { } error)
            {
                pending.Replaced.Remove(write.Replaced ?? default);
                throw error;
            }

            pending.Writes.Add(write);
            if (!write.Request.IsHidden)
                pending.Requests[write.Request.Cid] = write.Request;
            pending.Sum = pending.Sum.Add(write.Growth.Pins, Math.Max(0, write.Growth.Bytes));
            _pending[user.Name] = pending;
        }
    }

    public void Release(List<QuotaCharge> writes)
    {
        lock (_lock)
        {
            foreach (var write in writes)
            {
                var pending = _pending[write.User.Name];
                pending.Writes.Remove(write);
                if (ReferenceEquals(pending.Requests.GetValueOrDefault(write.Request.Cid), write.Request))
                    pending.Requests.Remove(write.Request.Cid);
                pending.Replaced.Remove(write.Replaced ?? default);
                pending.Sum = pending.Sum.Add(-write.Growth.Pins, -Math.Max(0, write.Growth.Bytes));
                if (pending.Writes.Count == 0)
                    _pending.Remove(write.User.Name);
            }
        }
    }

    /// <summary>Returns the name of the quota that has no room for a growth; null if all have.</summary>
    private static string? FindExceeded(User user, OwnerUsage usage, OwnerUsage growth, bool isNewContent)
    {
        if (growth.Pins > 0 && user.MaxPins > 0 && usage.Pins + growth.Pins > user.MaxPins)
            return Quotas.Pins;
        if (growth.Hidden > 0 && user.MaxPins > 0 && usage.Hidden >= Math.Max(user.MaxPins, MinReplacedVersions))
            return Quotas.ReplacedVersions;

        // Content of an unknown size needs at least a byte.
        var needed = growth.Bytes + (growth.Bytes > 0 ? 0 : 1);
        return (isNewContent || growth.Bytes > 0) && user.MaxBytes > 0 && usage.Bytes + needed > user.MaxBytes ? Quotas.Bytes : null;
    }

    /// <summary>Lists of pins may show a folder only once, so its owner would not think of the old versions.</summary>
    private static string AdviseOnFolders(StateSnapshot snapshot, User user)
    {
        var folders = from history in snapshot.Folders.Histories.Values
                      where history.Key.Owner == user.Name
                      let count = LimitRule.ListLive(snapshot, history).Count(version => !history.Heads.Contains(version))
                      where count > 0
                      orderby count descending
                      select $"{count} of \"{history.Key.Name}\"";
        return string.Join(", ", folders.Take(3)) is { Length: > 0 } old
            ? $"unpin old versions ({old}) with 'folder set' or 'folder forget', "
            : string.Empty;
    }

    private static ClusterException CreateError(User user, string quota, long limit, string text, string advice = Denials.BytesAdvice) =>
        new(ClusterErrorKind.Denied, ErrorCause.QuotaExceeded, $"{Denials.QuotaExceeded}{text}: {advice}")
        {
            Facts = Quotas.CreateFacts(user.Name, quota, limit),
        };

    /// <summary>The versions of a site are no pins that its owner could remove.</summary>
    private string AdviseOnBytes(User user, OwnerUsage usage) => state.Sites.Current.Sites.Any(site => site.Owner == user.Name)
        ? $"drop old versions with 'sites drop', {(usage.Pins > 0 ? "remove pins, " : "")}or ask an administrator for more"
        : Denials.BytesAdvice;

    /// <summary>No list of pins shows the pieces of an interrupted upload, so their owner would not think of them.</summary>
    private string AdviseOnPieces(User user)
    {
        using var snapshot = state.CreateSnapshot();
        return snapshot.Uploads.List(new(user.Name, IsCharged: true)).Sum(static upload => upload.Bytes) is > 0 and var bytes
            ? $"free the {SizeText.Format(bytes)} of unfinished uploads with 'add --discard', "
            : string.Empty;
    }

    private bool Exists(PinningRequestId id)
    {
        using var snapshot = state.CreateSnapshot();
        return snapshot.Requests.FindRequest(id) is { IsHidden: false };
    }

    // A write is in the pinset a moment before it is released.
    private OwnerUsage CountExactly(string owner, Pending pending)
    {
        using var snapshot = state.CreateSnapshot();
        return pending.Writes.Where(write => snapshot.Requests.Find(write.Request.Id) is null)
            .Aggregate(snapshot.Owned.GetUsage(owner), (sum, write) => sum.Add(write.Growth.Pins, Math.Max(0, write.Growth.Bytes)));
    }

    private sealed class Pending
    {
        public HashSet<QuotaCharge> Writes { get; } = new(ReferenceEqualityComparer.Instance);

        public Dictionary<Cid, PinningRequest> Requests { get; } = [];

        public HashSet<PinningRequestId> Replaced { get; } = [];

        public OwnerUsage Sum { get; set; }
    }
}
