using Cluster.Consensus.Allocation;
using Cluster.Contracts;
using Cluster.Model;
using Cluster.Model.PinningService;
using Cluster.Pinset.Claims;
using Ipld;
using Libp2p;

namespace Cluster.Consensus.Pinning;

// A placement rule belongs to the content. Only an administrator sets it, and every later write finds it through FindRuleSource.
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
                + "\"pin add\" if the content is on all peers already. The value none removes a rule")
                .WithCause(ErrorCause.RuleOnAllPeers);
        }

        rule.ThrowIfNotAdmitted(pin.Options.UserAllocations ?? []);
    }

    /// <summary>Returns the pin of an upload with the rule and the factors that it will get, as far as its CID is known yet.</summary>
    /// <param name="requested">The pin that will follow.</param>
    /// <param name="keeper">The contacted peer if it is to keep the blocks, as with <c>--local</c>; otherwise null.</param>
    /// <param name="isSharded">Whether the content is split into shards.</param>
    /// <exception cref="ClusterException">The upload would break that rule.</exception>
    public Pin CheckUpload(Pin requested, PeerId? keeper = null, bool isSharded = false)
    {
        var pin = KeepRule(requested, requested.Options.Metadata, requested.Cid.IsDefined ? state.Find(requested.Cid) : null);
        ThrowIfRuleIsInvalid(isSharded ? pin with { Type = PinType.Meta } : pin);
        if (keeper is { } peer && pin.Options.UserAllocations is not { Count: > 0 })
            allocator.GetRule(pin).ThrowIfNotAdmitted([peer]);
        return pin;
    }

    /// <summary>
    /// Rejects an upload whose base is not pinned if its name shows that it follows a version with a rule. Any other upload may lack its
    /// base, as in the first run of a script.
    /// </summary>
    public void ThrowIfRuleWouldBeLost(PinOptions options, string? owner)
    {
        if (!NamesBase(options) || options.Name.Length == 0 || options.BaseRule is not null || FindBase(options, owner) is not null)
            return;
        var namesake = FindBase(new() { BaseName = options.Name }, owner);
        string[] keys = [PlacementKeys.Only, PlacementKeys.OnePer];
        if (!HasRule(namesake) || !keys.Any(key => Has(namesake!.Options, key) && !Has(options, key)))
            return;
        var named = options.Base.IsDefined ? $"{options.Base}" : $"\"{options.BaseName}\"";
        throw RejectRule(
            $"you have no pin {named}, so this upload would not inherit the placement rule \"{allocator.GetRule(namesake)}\" of your pin "
            + $"\"{options.Name}\". Name that pin as the base");

        static bool Has(PinOptions options, string key) => options.Metadata?.ContainsKey(key) == true;
    }

    /// <summary>Returns the <see cref="PinOptions.BaseRule"/> for confined options; null if they name no base with a rule.</summary>
    public PinOptions? FindBaseRule(PinOptions options) => FindRuledBase(options) is { } earlier
        ? new()
        {
            Replication = (ClaimRule.GetOwn(earlier) ?? earlier).Options.Replication,
            Metadata = Metadata.From(earlier.Options.Metadata!.Where(PlacementKeys.IsRuleEntry)),
        }
        : null;

    /// <summary>Returns the options of a caller, in which a user's base is left only if the user keeps it.</summary>
    public PinOptions ConfineBase(PinOptions options, string? owner) =>
        owner is null || !NamesBase(options) ? options : options with { Base = FindBase(options, owner)?.Cid ?? default, BaseName = "" };

    /// <summary>Rejects the keys of a rule in a request. The rules of two parties that want the same CID could conflict.</summary>
    internal static void ThrowIfRequestHasRule(Metadata? metadata)
    {
        if (PlacementKeys.AreIn(metadata))
            throw RejectRule("only an administrator can set a placement rule, and not through the Pinning Service API");
    }

    /// <summary>Returns a request that does not spread content with a rule over all peers.</summary>
    internal PinningRequest ConfineToRule(PinningRequest request, Pin? existing, PinOptions? options = null) =>
        request.Replication.IsAllPeers && FindRuleSource(request.Cid, options ?? PinOptions.Default, existing) is { } source
            ? request with { Replication = source.Options.Replication }
            : request;

    /// <summary>Returns a pin with the rule that the write gives, or else that of <see cref="FindRuleSource"/>, or else its own.</summary>
    /// <param name="pin">The pin to write.</param>
    /// <param name="given">The metadata that the caller has sent.</param>
    /// <param name="existing">The pin of the same CID; null if there is none.</param>
    /// <param name="mayChangeFactors">Whether the factor -1 yields to the factors of the pin from which the rule comes.</param>
    internal Pin KeepRule(Pin pin, Metadata? given, Pin? existing, bool mayChangeFactors = true)
    {
        var source = pin.Type is PinType.Data or PinType.Meta ? FindRuleSource(pin.Cid, pin.Options, existing) : null;
        if (NamesBase(pin.Options) || pin.Options.BaseRule is not null)
            pin = pin with { Options = pin.Options with { Base = default, BaseName = string.Empty, BaseRule = null } };
        pin = PlacementKeys.Apply(pin, given, (source ?? existing)?.Options.Metadata, pin.Options.Metadata);
        if (!mayChangeFactors || source is null || !HasRule(pin) || !WithDefaults(pin).IsOnAllPeers)
            return pin;

        // The receivers of new content were chosen for these factors.
        var factors = (ClaimRule.GetOwn(source) ?? source).Options.Replication;
        return pin with { Options = pin.Options with { Replication = factors }, Allocations = existing is null ? pin.Allocations : [] };
    }

    public bool HasRule(Pin? pin) => !allocator.GetRule(pin).IsNone;

    private static bool NamesBase(PinOptions options) => options.Base.IsDefined || options.BaseName.Length > 0;

    private static ClusterException RejectRule(string reason) => new(ClusterErrorKind.InvalidArgument, reason);

    /// <summary>
    /// Returns the pin whose rule a write takes over; null if there is none. A CID that is pinned keeps the rule that it has, or its lack
    /// of one. A new CID gets that of the same content under the other CID version, or else that of its base.
    /// </summary>
    private Pin? FindRuleSource(Cid cid, PinOptions options, Pin? existing)
    {
        if (existing is not null)
            return HasRule(existing) ? existing : null;
        if (cid.IsDefined && cid.TryGetOtherVersion(out var other) && state.Find(other) is { } same && HasRule(same))
            return same;
        return FindRuledBase(options) ?? (options.BaseRule is { } rule ? Pin.WithOptions(cid, rule) : null);
    }

    /// <summary>Returns a write with the rule of its base if its CID has a rule too, so that a conflict between the two is found.</summary>
    private Pin InheritRule(Pin pin, Pin existing)
    {
        var inherited = HasRule(existing) ? FindRuledBase(pin.Options)?.Options ?? pin.Options.BaseRule : null;
        return inherited is null ? pin : PlacementKeys.Apply(pin, pin.Options.Metadata, inherited.Metadata);
    }

    private Pin? FindRuledBase(PinOptions options) =>
        NamesBase(options) && FindBase(options, owner: null) is { } earlier && HasRule(earlier) ? earlier : null;

    private Pin? FindBase(PinOptions options, string? owner)
    {
        using var snapshot = state.CreateSnapshot();
        return BaseRule.FindNamed(snapshot, owner, options);
    }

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
