using Cluster.Contracts;
using Cluster.Model;
using Cluster.Model.PinningService;
using Cluster.Pinset.SystemRecords;

namespace Cluster.Consensus.Pinning;

/// <summary>
/// The rule that only <c>pin add</c> and an edit may weaken a pin. A party has one pin of a CID, and the sender of any other write cannot
/// know that it meets one: a preview that expires may have the same bytes as the live site. No I/O.
/// </summary>
public static class KeepingRule
{
    /// <summary>The beginning of the names of a site's pins, and of the uploads for its next version.</summary>
    public const string SitePrefix = "site ";

    private static readonly string[] RuleKeys = [PlacementKeys.Only, PlacementKeys.OnePer];

    /// <summary>Returns whether options are those that clients are told to give the upload of a site's next version.</summary>
    public static bool IsForSite(PinOptions options) => options.HasExpiry && options.Name.StartsWith(SitePrefix, StringComparison.Ordinal);

    /// <summary>Returns the options of a write with the later expiry, the higher factors, the rule and the other labels of a pin.</summary>
    /// <param name="wanted">The options of the write, with the default factors applied.</param>
    /// <param name="own">The options that the same party has given the CID before.</param>
    /// <param name="overwrite">The kind of the write.</param>
    /// <exception cref="ClusterException">The placement rules of the two contradict each other.</exception>
    public static PinOptions Keep(PinOptions wanted, PinOptions own, Overwrite overwrite)
    {
        if (overwrite == Overwrite.Replace)
            return wanted;

        var isBorrowed = overwrite == Overwrite.Version && wanted.Name != own.Name;

        // A pin that outlives the upload also keeps its labels. A lasting pin named "preview" would invite its removal.
        var yields = isBorrowed || (overwrite != Overwrite.Update && wanted.EndsBefore(own));
        var labelled = KeepLabels(yields ? wanted with { Metadata = null } : wanted, own);
        var metadata = Metadata.From([.. labelled.Metadata?.Where(IsLabel) ?? [], .. JoinRules(wanted, own)]);
        return KeepStrength(labelled, own) with
        {
            Name = yields ? own.Name : labelled.Name,
            Metadata = metadata.Count > 0 ? metadata : null,
        };

        static bool IsLabel(KeyValuePair<string, string> entry) => !PlacementKeys.IsRuleEntry(entry);
    }

    /// <summary>Returns the options of a write with the later expiry and the higher factors of itself and a pin.</summary>
    public static PinOptions KeepStrength(PinOptions wanted, PinOptions own) => wanted with
    {
        Replication = KeepFactors(wanted.Replication, own.Replication),
        ExpireAt = wanted.EndsBefore(own) ? own.ExpireAt : wanted.ExpireAt,
    };

    /// <summary>Returns the options of a write with the name, the metadata and the origins of a pin that it does not set.</summary>
    public static PinOptions KeepLabels(PinOptions wanted, PinOptions own)
    {
        var setsName = wanted is { Name.Length: > 0, HasDefaultName: false };
        var metadata = Metadata.From((wanted.Metadata ?? Metadata.Empty).UnionBy(own.Metadata ?? Metadata.Empty, static each => each.Key));
        return wanted with
        {
            Name = setsName || own.Name.Length == 0 ? wanted.Name : own.Name,
            Metadata = metadata.Count > 0 ? metadata : null,
            Origins = own.Origins is { Count: > 0 } origins ? [.. origins.Union(wanted.Origins ?? [])] : wanted.Origins,
        };
    }

    /// <summary>Returns the factors that a write leaves. The factor -1 promises two copies, so a higher minimum outlasts it.</summary>
    public static ReplicationFactors KeepFactors(ReplicationFactors wanted, ReplicationFactors own)
    {
        // Invalid factors must reach the validation as they were sent.
        if (wanted.Validate() is not null)
            return wanted;
        return wanted.IsAllPeers && own.Minimum > SecondCopies.Promised ? own : StrengtheningRule.Max(wanted, own);
    }

    /// <summary>Returns what a <c>pin update</c> asks for: the options of its source, with the name and the expiry that it gives.</summary>
    public static PinOptions Inherit(PinOptions source, PinOptions given) => source with
    {
        Name = given.Name.Length > 0 ? given.Name : source.Name,
        ExpireAt = given.HasExpiry ? given.ExpireAt : source.ExpireAt,
    };

    /// <summary>Returns the entries of the rule that has the conditions of both. The value <c>none</c> removes none of the pin's.</summary>
    /// <exception cref="ClusterException">They need different values of one tag.</exception>
    public static List<KeyValuePair<string, string>> JoinRules(PinOptions wanted, PinOptions own)
    {
        List<KeyValuePair<string, string>> entries = [];
        foreach (var key in RuleKeys)
        {
            var asked = wanted.Metadata?.GetValueOrDefault(key);
            var kept = own.Metadata?.GetValueOrDefault(key);
            if ((kept is null ? asked : asked is null or PlacementKeys.None ? kept : Join(key, asked, kept)) is { } value)
                entries.Add(new(key, value));
        }

        return entries;
    }

    /// <summary>Lists the entries of metadata that the party has set as labels, and so neither its rule nor a mark.</summary>
    public static IEnumerable<KeyValuePair<string, string>> ListLabels(PinOptions options) =>
        MarkCodec.Omit(options.Metadata).Where(static entry => !PlacementKeys.IsRuleEntry(entry));

    /// <summary>Lists the conditions of the placement rule in some options, each with its key.</summary>
    public static IEnumerable<(string Key, string Condition)> ListConditions(PinOptions options) =>
        from key in RuleKeys
        from condition in Split(options.Metadata?.GetValueOrDefault(key) ?? PlacementKeys.None)
        select (key, condition);

    private static string Join(string key, string asked, string kept)
    {
        var conditions = Split(kept);
        string[] added = [.. Split(asked).Except(conditions)];
        if (added.Select(GetTag).Intersect(conditions.Select(GetTag)).Any())
        {
            var text = $"this content is pinned already with the placement rule {key}={kept}, which conflicts with {asked}. "
                + "Change the rule of that pin with 'pin add CID --only', or leave the content where it is";
            throw new ClusterException(ClusterErrorKind.FailedPrecondition, ErrorCause.PlacementRule, text);
        }

        return added.Length == 0 ? kept : string.Join(',', [.. conditions, .. added]);

        static string GetTag(string condition) => condition.Split('=')[0];
    }

    private static string[] Split(string value) => value == PlacementKeys.None
        ? []
        : Array.ConvertAll(value.Split(','), static condition => string.Join('=', condition.Split('=', StringSplitOptions.TrimEntries)));
}
