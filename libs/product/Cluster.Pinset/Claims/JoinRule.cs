using Cluster.Model;
using Cluster.Model.PinningService;
using Cluster.Pinset.SystemRecords;

namespace Cluster.Pinset.Claims;

/// <summary>
/// Joins an administrator's write with a claim that was made at the same time. The administrators have one record for a CID, so the write
/// would otherwise replace that claim: a preview that expires could end a lasting pin of the same bytes. No I/O.
/// </summary>
/// <remarks>
/// The planner has given a write all terms of the claim that it saw, so joining the two changes nothing. Replication therefore need not
/// know which writes were concurrent. Every peer applies this rule on its own, so a change of its results needs a new kind of operation.
/// </remarks>
public static class JoinRule
{
    /// <summary>The copies that the factor -1 promises, so that a higher minimum outlasts it.</summary>
    private const int CopiesOfAllPeers = 2;

    /// <summary>Returns a write with the later expiry, the higher factors, the depth and the placement rule of another claim.</summary>
    /// <returns>The same instance if the write lacks nothing.</returns>
    public static Pin Join(Pin written, ClaimJoin join, Pin? other)
    {
        if (join == ClaimJoin.None || written.Type != PinType.Data || other is not { Type: PinType.Data })
            return written;
        var pin = written;
        if (pin.Options.Name != other.Options.Name && (join == ClaimJoin.Borrowing || pin.Options.Name.Length == 0))
            pin = TakeLabels(pin, other);
        if (pin.Options.EndsBefore(other.Options))
            pin = pin with { Options = pin.Options with { ExpireAt = other.Options.ExpireAt } };
        if (pin.MaxDepth == 0 && other.MaxDepth != 0)
            pin = pin with { MaxDepth = other.MaxDepth, Options = pin.Options with { Mode = other.Options.Mode } };

        var ruled = AddConditions(AddConditions(pin, other, PlacementKeys.Only), other, PlacementKeys.OnePer);
        var factors = JoinFactors(pin.Options.Replication, other.Options.Replication, PlacementKeys.AreIn(ruled.Options.Metadata));
        if (ReferenceEquals(ruled, pin) && factors == pin.Options.Replication)
            return pin;

        // The holders of both stay, until a review has chosen among them.
        return ruled with
        {
            Options = ruled.Options with { Replication = factors },
            Allocations = factors.IsAllPeers ? [] : [.. (other.Allocations ?? []).Union(pin.Allocations ?? [])],
            LeavingPeers = factors.IsAllPeers ? [] : [.. other.LeavingPeers.Except(pin.Allocations ?? [])],
        };
    }

    /// <summary>A pin with a placement rule cannot have the factor -1.</summary>
    private static ReplicationFactors JoinFactors(ReplicationFactors written, ReplicationFactors other, bool hasRule)
    {
        var counted = written.IsAllPeers ? other : written;
        if (written.IsAllPeers != other.IsAllPeers && hasRule)
            return counted;
        return written.IsAllPeers && other.Minimum > CopiesOfAllPeers ? other : StrengtheningRule.Max(written, other);
    }

    /// <summary>The date goes with the name, because a name without a history means its newest pin.</summary>
    private static Pin TakeLabels(Pin pin, Pin other)
    {
        var labels = (other.Options.Metadata ?? Metadata.Empty).Where(IsLabel);
        var metadata = Metadata.From(labels.Concat((pin.Options.Metadata ?? Metadata.Empty).Where(static entry => !IsLabel(entry))));
        return pin with
        {
            Timestamp = other.Timestamp,
            FirstTimestamp = other.FirstTimestamp,
            Options = pin.Options with { Name = other.Options.Name, Metadata = metadata.Count > 0 ? metadata : null },
        };

        static bool IsLabel(KeyValuePair<string, string> entry) => !PlacementKeys.IsRuleEntry(entry) && !MarkCodec.IsKey(entry.Key);
    }

    /// <summary>Of two conditions on one tag only the write's counts. Both are acknowledged, so neither can be rejected.</summary>
    private static Pin AddConditions(Pin pin, Pin other, string key)
    {
        var own = List(pin);
        string[] added = [.. List(other).ExceptBy(own.Select(GetTag), GetTag)];
        if (added.Length == 0)
            return pin;
        var entries = (pin.Options.Metadata ?? Metadata.Empty).Where(entry => entry.Key != key);
        var metadata = Metadata.From(entries.Append(new(key, string.Join(',', own.Concat(added)))));
        return pin with { Options = pin.Options with { Metadata = metadata } };

        string[] List(Pin each) =>
            each.Options.Metadata?.GetValueOrDefault(key) is { } rule and not PlacementKeys.None ? rule.Split(',') : [];

        static string GetTag(string condition) => condition.Split('=')[0].Trim();
    }
}
