using Cluster.Contracts;
using Cluster.Contracts.Api.V1;
using Google.Protobuf.Collections;
using Google.Protobuf.WellKnownTypes;
using Ipld;
using PinOptions = Cluster.Model.PinOptions;

namespace Cluster.Consensus.Pinning;

/// <summary>Describes the effect of a write on the pin that its caller had already. No I/O.</summary>
internal static class ExistingPinRule
{
    /// <param name="cid">The CID of the pin.</param>
    /// <param name="before">Its options before the write.</param>
    /// <param name="asked">The options of the write, with the default factors applied.</param>
    /// <param name="after">Its options after the write, without what other parties add.</param>
    public static ExistingPin Describe(Cid cid, PinOptions before, PinOptions asked, PinOptions after)
    {
        var existing = new ExistingPin
        {
            Cid = $"{cid}",
            Name = before.Name,
            MinCopies = before.Replication.Minimum,
            MaxCopies = before.Replication.Maximum,
            ExpireTime = before.HasExpiry ? new Timestamp { Seconds = before.ExpireAt.UnixSeconds } : null,
            Rule = string.Join(' ', KeepingRule.ListConditions(before).Select(static each => $"{each.Key}={each.Condition}")),
            ReplacedName = before.Name != after.Name ? before.Name : "",
        };
        var labels = KeepingRule.ListLabels(after).ToDictionary();
        var lostKeys = KeepingRule.ListLabels(before).Select(static entry => entry.Key).Where(key => !labels.ContainsKey(key));
        existing.DroppedKeys.Add(lostKeys.Take(ExistingPins.MaxKeys));

        Note(existing.Kept, PinTerm.Expiry, asked.EndsBefore(after));
        Note(existing.Kept, PinTerm.Copies, asked.Replication != after.Replication);
        Note(existing.Kept, PinTerm.Rule, IsRuleKept(asked, after));
        Note(existing.Kept, PinTerm.Name, asked is { Name.Length: > 0, HasDefaultName: false } && asked.Name != after.Name);
        Note(existing.Kept, PinTerm.Metadata, KeepingRule.ListLabels(asked).Except(labels).Any());
        Note(existing.Dropped, PinTerm.Expiry, after.EndsBefore(before));
        Note(existing.Dropped, PinTerm.Copies, KeepingRule.KeepFactors(after.Replication, before.Replication) != after.Replication);
        Note(existing.Dropped, PinTerm.Rule, KeepingRule.ListConditions(before).Except(KeepingRule.ListConditions(after)).Any());
        Note(existing.Dropped, PinTerm.Name, existing.ReplacedName.Length > 0);
        Note(existing.Dropped, PinTerm.Metadata, existing.DroppedKeys.Count > 0);
        Note(existing.Raised, PinTerm.Expiry, before.EndsBefore(after));
        Note(existing.Raised, PinTerm.Copies, after.Replication != before.Replication && !existing.Dropped.Contains(PinTerm.Copies));
        return existing;
    }

    /// <summary>Returns whether a write has named a part of a rule, and the pin has further conditions in that part.</summary>
    private static bool IsRuleKept(PinOptions asked, PinOptions after) => KeepingRule.ListConditions(after)
        .Except(KeepingRule.ListConditions(asked))
        .Any(each => asked.Metadata?.ContainsKey(each.Key) == true);

    private static void Note(RepeatedField<PinTerm> terms, PinTerm term, bool applies)
    {
        if (applies)
            terms.Add(term);
    }
}
