using Cluster.Model;
using Cluster.Model.PinningService;
using Cluster.Pinset.Records;
using Cluster.Pinset.SystemRecords;

namespace Cluster.Pinset.Claims;

/// <summary>
/// Computes the pin of a CID from the claims of all parties that want it. No I/O.
/// </summary>
/// <remarks>
/// <para>
/// Each party writes only its own claim. The administrator's is the plain record, called <i>own</i> here, and every other claim is a
/// request. The <i>stored</i> write is the one that replication has selected for the CID. It decides that the pin exists and who holds it.
/// The <i>wanted</i> pin is what the claims add up to. The pinset <i>shows</i> the wanted pin, but never with fewer copies or less depth
/// than the stored write: a pin gets stronger at once, and weaker only by a write that chooses the holders that stay.
/// </para>
/// <para>Raft members apply this rule each on its own, so a change of its results needs a new kind of operation.</para>
/// </remarks>
public static class ClaimRule
{
    /// <summary>Returns whether requests can keep a pin of this type. They have no effect on the others.</summary>
    public static bool CanBeRequested(PinType type) => type is PinType.Data or PinType.Shard;

    /// <summary>Returns the administrator's claim that a plain write states; null if the write was made for requests alone.</summary>
    public static Pin? ReadOwn(Pin plain) =>
        RequestedContent.IsMarked(plain) ? RequestedContent.Release(plain, GoTime.FromUnix(0)) : plain;

    /// <summary>
    /// Returns the administrator's claim behind a pin of the pinset, with the holders of that pin; null if there is none.
    /// </summary>
    public static Pin? GetOwn(Pin shown) => shown.Basis switch
    {
        null => ReadOwn(shown),
        { Own: { } own } => WithPlacement(own, shown),
        _ => null,
    };

    /// <summary>Returns the stored write behind a pin of the pinset.</summary>
    public static Pin GetStored(Pin shown) => shown.Basis?.Stored ?? WithoutBasis(shown);

    /// <summary>Returns the pin that the pinset shows. It has a basis if the arguments cannot be read from the pin itself.</summary>
    public static Pin Compute(Pin stored, Pin? own, RequestTally requests)
    {
        if (ReferenceEquals(stored, own) && requests.Count == 0)
            return WithoutBasis(stored);
        stored = WithoutBasis(stored);
        var shown = GetWanted(stored, own, requests) is { } wanted ? Raise(wanted, stored.Options.Replication, stored.MaxDepth) : stored;
        var isStored = ReferenceEquals(shown, stored) || AreEqual(shown, stored);
        var isOwnReadable = own is null ? RequestedContent.IsOwned(shown) : ReadOwn(shown) is { } read && HaveSameTerms(read, own);
        return isStored && isOwnReadable
            ? shown
            : shown with { Basis = new PinBasis(own is null ? null : WithoutPlacement(own), isStored ? null : stored) };
    }

    /// <summary>Returns what the claims for a pin of the pinset add up to, with its present holders; null if no claim is left.</summary>
    public static Pin? GetWanted(Pin shown, RequestTally requests) => GetWanted(GetStored(shown), GetOwn(shown), requests);

    /// <summary>Returns the time at which the last claim for a pin of the pinset expires; zero if one of them never does.</summary>
    public static GoTime GetExpiry(Pin shown, IEnumerable<PinningRequest> requests)
    {
        var latest = GoTime.Zero;
        var own = GetOwn(shown) is { } claim ? [claim.Options] : (PinOptions[])[];
        foreach (var options in own.Concat(requests.Select(static request => new PinOptions { ExpireAt = request.ExpireAt })))
        {
            if (!options.HasExpiry)
                return GoTime.Zero;
            latest = latest < options.ExpireAt ? options.ExpireAt : latest;
        }

        return latest;
    }

    /// <summary>Returns whether no party wants a pin of the pinset any longer.</summary>
    public static bool IsAbandoned(Pin shown, RequestTally requests) => requests.Count == 0 && GetOwn(shown) is null;

    /// <summary>Returns whether a pin of the pinset needs a write, because its stored write is not what the claims add up to.</summary>
    public static bool NeedsReview(Pin shown, RequestTally requests)
    {
        var stored = GetStored(shown);
        if (GetWanted(stored, GetOwn(shown), requests) is not { } wanted || !HaveSameTerms(wanted, stored))
            return true;

        // An administrator's write carries the holders that the requests needed at the time.
        var staying = (stored.Allocations?.Count ?? 0) - stored.LeavingPeers.Count;
        return requests.Count == 0 && stored.Options.Replication.Maximum is > 0 and var maximum && staying > maximum;
    }

    /// <summary>
    /// Returns the write of a strengthening: the present pin with the copies, holders and origins that it lacks of the planned one.
    /// </summary>
    /// <param name="shown">The pin in the pinset when the strengthening is carried out; null if there is none.</param>
    /// <param name="planned">The pin that one request would get alone.</param>
    public static Pin Strengthen(Pin? shown, Pin planned)
    {
        if (shown is null)
            return planned;
        var present = WithoutBasis(shown);
        if (present.Type == PinType.Shard && planned.Type == PinType.Shard)
        {
            var asData = StrengtheningRule.Merge(present with { Type = PinType.Data }, planned);
            return asData with { Type = PinType.Shard, MaxDepth = present.MaxDepth };
        }

        var merged = StrengtheningRule.Merge(present, planned);

        // As in v1.1.6, the newest request names the pin, unless that request comes from the role pin or the pin from an administrator.
        var labels = planned.Options;
        var metadata = planned.Options.Metadata ?? Metadata.Empty;
        var isNamed = labels.Name == merged.Options.Name && metadata.Equals(merged.Options.Metadata);
        var keepsLabels = RequestedContent.IsMetered(metadata) && !RequestedContent.IsRelabeled(metadata);
        if (isNamed || merged.Type != PinType.Data || keepsLabels || GetOwn(shown) is not null)
            return merged;
        return merged with
        {
            Timestamp = planned.Timestamp,
            Author = planned.Author,
            Options = merged.Options with { Name = labels.Name, Metadata = labels.Metadata },
        };
    }

    /// <summary>Returns a pin with the mark that it exists for requests alone, and so without an expiry.</summary>
    public static Pin MarkAsRequested(Pin pin) => RequestedContent.IsOwned(pin)
        ? WithoutBasis(pin)
        : RequestedContent.Mark(pin with { Basis = null, Options = pin.Options with { ExpireAt = GoTime.Zero } });

    /// <summary>Returns a pin with the allocations, the leaving peers and the user's choice of another.</summary>
    public static Pin WithPlacement(Pin pin, Pin placed) => ReferenceEquals(pin, placed) ? pin : pin with
    {
        Allocations = placed.Allocations,
        LeavingPeers = placed.LeavingPeers,
        ReplacedPeers = placed.ReplacedPeers,
        HasUserAllocations = placed.HasUserAllocations,
    };

    private static Pin? GetWanted(Pin stored, Pin? own, RequestTally requests)
    {
        if (requests.Count == 0 || !CanBeRequested((own ?? stored).Type))
        {
            // A claim that was joined with one for all peers has none of the holders of its write.
            return own is null ? null : own.IsOnAllPeers && !stored.IsOnAllPeers ? WithoutPlacement(own) : WithPlacement(own, stored);
        }

        // A request of an older version may rely on all the copies that the pin has.
        var factors = requests.HasUnknownFactors ? StrengtheningRule.Max(requests.Factors, stored.Options.Replication) : requests.Factors;
        var pin = own is null ? WithFactors(MarkAsRequested(stored), factors) : PostponeExpiry(own, stored);
        return Raise(pin, factors, pin.Type == PinType.Data ? PinDepth.Recursive : pin.MaxDepth);
    }

    /// <summary>
    /// Returns the administrator's claim as it stands while requests exist: with their origins, and its expiry in the mark.
    /// </summary>
    private static Pin PostponeExpiry(Pin own, Pin stored)
    {
        var pin = WithPlacement(own, stored) with { Options = own.Options with { Origins = stored.Options.Origins } };
        return pin.Options.HasExpiry ? RequestedContent.Mark(pin) : pin;
    }

    /// <summary>Returns a pin with at least these factors, and with this depth if it is direct itself.</summary>
    private static Pin Raise(Pin pin, ReplicationFactors factors, int depth)
    {
        var raised = WithFactors(pin, StrengtheningRule.Max(pin.Options.Replication, factors));
        return raised is { Type: PinType.Data, MaxDepth: 0 } && depth != 0
            ? raised with { MaxDepth = depth, Options = raised.Options with { Mode = PinDepth.ToMode(depth) } }
            : raised;
    }

    private static Pin WithFactors(Pin pin, ReplicationFactors factors)
    {
        if (factors == pin.Options.Replication)
            return pin;
        var changed = pin with { Options = pin.Options with { Replication = factors } };
        return factors.IsAllPeers ? changed with { Allocations = [], LeavingPeers = [] } : changed;
    }

    private static bool HaveSameTerms(Pin a, Pin b) => ReferenceEquals(a, b) || AreEqual(WithoutPlacement(a), WithoutPlacement(b));

    private static bool AreEqual(Pin a, Pin b) => ToComparedBytes(a).AsSpan().SequenceEqual(ToComparedBytes(b));

    // Older peers drop the first timestamp and the ancestry, and must come to the same results.
    private static byte[] ToComparedBytes(Pin pin) => PinRecord.ToBytes(
        pin is { FirstTimestamp.IsZero: true, Ancestry: null } ? pin : pin with { FirstTimestamp = default, Ancestry = null });

    private static Pin WithoutPlacement(Pin pin) =>
        pin with { Allocations = [], LeavingPeers = [], ReplacedPeers = [], HasUserAllocations = false, Basis = null };

    private static Pin WithoutBasis(Pin pin) => pin.Basis is null ? pin : pin with { Basis = null };
}
