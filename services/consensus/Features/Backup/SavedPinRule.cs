using Cluster.Consensus.Pinning;
using Cluster.Consensus.Undo;
using Cluster.Contracts;
using Cluster.Model;
using Cluster.Model.PinningService;
using Cluster.Pinset;
using Cluster.Pinset.Claims;
using Cluster.Pinset.SystemRecords;
using Ipld;
using Api = Cluster.Contracts.Api.V1;

namespace Cluster.Consensus.Backup;

/// <summary>Decides which claims of a saved pin a restore writes. It adds what the pinset lacks, and replaces nothing.</summary>
/// <param name="snapshot">The pinset.</param>
/// <param name="sites">Its sites and denials.</param>
/// <param name="owners">Its users.</param>
/// <param name="options">The options of the restore.</param>
/// <param name="defaults">The factors of a pin that has none.</param>
/// <param name="now">The current time.</param>
internal sealed class SavedPinRule(
    StateSnapshot snapshot, SiteCatalog sites, SavedOwners owners, Api.RestoreOptions options, ReplicationFactors defaults, GoTime now)
{
    private const string LacksSite = "versions of sites that do not exist were left out";

    /// <summary>Decides about the lines of one pin: the pin itself, and then its records.</summary>
    /// <exception cref="ClusterException">The lines are invalid, or the pinset stores the content in another way.</exception>
    public MissingClaims Decide(IReadOnlyList<Pin> lines)
    {
        if (lines is not [var first, ..] || SystemRecordKinds.IsRecord(first.Cid.Bytes))
            throw Invalid("the saved lines do not begin with a pin");
        var saved = Prepare(first);
        var isForUser = options.User.Length > 0;
        var owned = ReadRequests(lines, first).FindAll(request => !isForUser || request.Owner == options.User);
        var requests = owned.ConvertAll(owners.Assign);
        if (isForUser && requests.Count == 0)
            return new(RestoreResults.NotSelected);
        if (sites.FindDenial(saved.Cid) is not null)
            return new(RestoreResults.Skipped("an administrator has denied this CID", ErrorCause.CidDenied));

        var existing = snapshot.Find(saved.Cid);
        if (existing is not null && existing.Type != saved.Type)
        {
            var conflict = ShardRule.FindConflict(saved, existing) ?? $"it is in the pinset as a {existing.Type.ToText()}";
            throw new ClusterException(ClusterErrorKind.FailedPrecondition, conflict);
        }

        var lacksSite = requests.RemoveAll(IsOfMissingSite) > 0;
        var savedIds = requests.Select(static request => request.Id).ToHashSet();
        requests.RemoveAll(request => !RestoreInput.Lacks(snapshot, request, savedIds));
        var hasClaim = existing is not null && ClaimRule.GetOwn(existing) is not null;
        if (hasClaim && !ClaimRule.CanBeRequested(saved.Type))
            return new(RestoreResults.Restored()) { Pin = saved, Existing = existing, Requests = requests };
        var dormant = existing is null ? snapshot.Requests.GetTally(saved.Cid.Bytes) : RequestTally.Empty;
        var isKept = existing is not null || dormant.Count > 0;
        var plan = RestoreRule.Plan(isForUser || hasClaim ? ClaimRule.MarkAsRequested(saved) : saved, requests, isKept, options.Named, now);
        if (plan.Skipped is { } reason)
            return new(RestoreResults.Skipped(lacksSite ? "it is a version of a site that does not exist" : reason));
        var ids = plan.Requests.Select(static request => request.Id).ToHashSet();
        var former = plan.Requests.Select(static request => request.Owner).Except(owned.Select(static request => request.Owner));
        var notes = former.Select(static name => $"it stays with the removed user {name}").Concat(lacksSite ? [LacksSite] : []);
        return new(RestoreResults.Restored(string.Join("; ", notes)))
        {
            Pin = plan.Pin,
            IsClaim = plan.IsClaim,
            Existing = existing,
            Dormant = ClaimRule.CanBeRequested(saved.Type) ? dormant : RequestTally.Empty,
            Requests = plan.Requests,
            Versions = [.. lines.Where(line => SiteRecordCodec.ReadVersion(line) is { } version && ids.Contains(version.Id))],
        };
    }

    private static ClusterException Invalid(string text) => new(ClusterErrorKind.InvalidArgument, text);

    /// <summary>Returns a saved pin without its old holders, and with the factors of the options.</summary>
    private Pin Prepare(Pin saved)
    {
        // Every peer keeps the list of a sharded file, whose pages are pinned as raw blocks.
        var isList = saved.Type == PinType.ClusterDag || (saved.Type == PinType.Shard && saved.Cid.Codec == Multicodec.Raw);
        var factors = isList ? saved.Options.Replication : GetFactors(saved.Options.Replication, defaults);
        var pin = saved with { Allocations = [], Options = saved.Options with { Replication = factors, UserAllocations = null } };
        return PinValidation.CheckType(pin) is { } wrong ? throw Invalid(wrong) : pin;
    }

    private List<PinningRequest> ReadRequests(IReadOnlyList<Pin> lines, Pin saved)
    {
        var requests = new List<PinningRequest>();
        foreach (var line in lines)
        {
            // A request of an older version has no factors, and relies on those of the pin.
            if (PinningRequest.TryFromPin(line, out var request) && request!.HeldCid == saved.Cid)
                requests.Add(request with { Replication = GetFactors(request.Replication, saved.Options.Replication) });
        }

        // The upload that has kept a base is over by now, so nothing would end that request again.
        return requests.FindAll(static request => request.GetUpload() is null);
    }

    private ReplicationFactors GetFactors(ReplicationFactors saved, ReplicationFactors fallback)
    {
        var factors = RestoreInput.Override(saved.WithDefaults(fallback.WithDefaults(defaults)), options);
        return factors.Validate() is { } wrong ? throw Invalid(wrong) : factors;
    }

    /// <summary>Returns whether a request keeps a version of a missing site. The check of a whole restore comes before its sites.</summary>
    private bool IsOfMissingSite(PinningRequest request) => request.IsHidden && SiteRecordCodec.IsSite(request.Parent)
        && (options.Named || !options.ValidateOnly) && !sites.Sites.Any(site => site.RecordCid == request.Parent);
}
