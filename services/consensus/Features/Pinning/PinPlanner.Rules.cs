using Cluster.Consensus.Allocation;
using Cluster.Model;
using Cluster.Model.PinningService;
using Cluster.Pinset.Claims;

namespace Cluster.Consensus.Pinning;

// A placement rule belongs to the CID. Only an administrator sets it, and every later write of the CID keeps and obeys it.
public sealed partial class PinPlanner
{
    /// <summary>Rejects a placement rule that is invalid, or that contradicts the other options of its pin.</summary>
    public void ThrowIfRuleIsInvalid(Pin pin)
    {
        if (!PlacementKeys.AreIn(pin.Options.Metadata) || pin.Type is PinType.Shard or PinType.ClusterDag)
            return;
        if (!PlacementRule.TryParse(pin.Options.Metadata, allocator.GetMetrics().Tags, out var rule, out var error))
            throw RejectRule(error);
        if (rule.IsNone)
            return;
        if (pin.Type == PinType.Meta)
            throw RejectRule("content that is stored in shards cannot have a placement rule");
        if (settings.PinOnlyOnUntrustedPeers)
            throw RejectRule("a placement rule admits only trusted peers, so it cannot be used with pin_only_on_untrusted_peers");
        if (WithDefaults(pin).IsOnAllPeers)
        {
            throw RejectRule(
                $"a pin on all peers cannot have the rule \"{rule}\". Give the number of copies with --rmin and --rmax, and use "
                + "\"pin add\" if the content is on all peers already. The value none removes a rule");
        }

        rule.ThrowIfNotAdmitted(pin.Options.UserAllocations ?? []);
    }

    /// <summary>Rejects the keys of a rule in a request. The rules of two parties that want the same CID could conflict.</summary>
    internal static void ThrowIfRequestHasRule(Metadata? metadata)
    {
        if (PlacementKeys.AreIn(metadata))
            throw RejectRule("only an administrator can set a placement rule, and not through the Pinning Service API");
    }

    /// <summary>Returns a request that does not spread content with a rule over all peers.</summary>
    internal PinningRequest ConfineToRule(PinningRequest request, Pin? existing) =>
        request.Replication.IsAllPeers && HasRule(existing) ? request with { Replication = existing!.Options.Replication } : request;

    /// <summary>Returns a pin with the rule that the write gives, or else that of the existing pin, or else its own.</summary>
    /// <param name="pin">The pin to write.</param>
    /// <param name="given">The metadata that the caller has sent.</param>
    /// <param name="existing">The pin of the same CID; null if there is none.</param>
    /// <param name="mayChangeFactors">Whether the factor -1 yields to the factors of an existing pin with a rule.</param>
    internal Pin KeepRule(Pin pin, Metadata? given, Pin? existing, bool mayChangeFactors = true)
    {
        pin = PlacementKeys.Apply(pin, given, existing?.Options.Metadata, pin.Options.Metadata);
        if (!mayChangeFactors || !HasRule(pin) || !HasRule(existing) || !WithDefaults(pin).IsOnAllPeers)
            return pin;
        var factors = (ClaimRule.GetOwn(existing!) ?? existing!).Options.Replication;
        return pin with { Options = pin.Options with { Replication = factors }, Allocations = [] };
    }

    internal bool HasRule(Pin? pin) => !allocator.GetRule(pin).IsNone;

    private static ClusterException RejectRule(string reason) => new(ClusterErrorKind.InvalidArgument, reason);

    private void ThrowIfRuleIsInvalid(Pin claim, RequestTally requests)
    {
        ThrowIfRuleIsInvalid(claim);
        if (requests is { Count: > 0, Factors.IsAllPeers: true } && HasRule(claim))
            throw RejectRule("users or sites keep this content on all peers, so it cannot have a placement rule until they lower that");
    }

    /// <summary>
    /// Checks holders that were not allocated for this pin, such as the receivers of an upload or the holders of an older version. If
    /// the rule does not admit them all, the pin is allocated again, and they are only preferred.
    /// </summary>
    private Pin ObeyRule(Pin pin, Pin? existing)
    {
        if (allocator.GetRule(pin) is not { IsNone: false } rule || pin.IsOnAllPeers)
            return pin;
        var staying = pin.Allocations!.Except(pin.LeavingPeers).ToArray();
        var keepsRule = rule.ToString() == allocator.GetRule(existing).ToString();
        var accepted = keepsRule ? existing!.Allocations!.Except(existing.LeavingPeers) : [];
        if (staying.Except(accepted).All(peer => rule.Admits(peer, staying)))
        {
            // A peer that is giving up the old version must not fetch the new one.
            var leaving = pin.LeavingPeers.Intersect(existing?.Allocations ?? []).ToArray();
            return leaving.Length == pin.LeavingPeers.Count
                ? pin
                : pin with { Allocations = [.. staying, .. leaving], LeavingPeers = leaving };
        }

        return ClaimRule.WithPlacement(pin, Place(pin with { Options = pin.Options with { UserAllocations = staying } }, existing));
    }
}
