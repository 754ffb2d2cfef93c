using Ipld;
using Libp2p;

namespace Cluster.Model;

/// <summary>A pin of the pinset.</summary>
public sealed record Pin
{
    public PinOptions Options { get; init; } = PinOptions.Default;

    public Cid Cid { get; init; }

    public PinType Type { get; init; }

    /// <summary>
    /// Peers that the pin is allocated to. Empty for pins on all peers and for meta pins. Null and empty are written differently.
    /// </summary>
    public IReadOnlyList<PeerId>? Allocations { get; init; }

    /// <summary>Those of the allocations that are removed when the others have confirmed their copies. Not part of the JSON form.</summary>
    public IReadOnlyList<PeerId> LeavingPeers { get; init; } = [];

    /// <summary>
    /// The former holders that may get the pin back: those that a repair has replaced while they were away, and the replacements that
    /// have left again. Not part of the JSON form.
    /// </summary>
    public IReadOnlyList<PeerId> ReplacedPeers { get; init; } = [];

    /// <summary>Whether a user chose the allocations, so that rebalancing leaves them alone. Not part of the JSON form.</summary>
    public bool HasUserAllocations { get; init; }

    /// <summary>The user who wrote the pin; empty if it is unknown. Not part of the JSON form.</summary>
    public string Author { get; init; } = string.Empty;

    /// <summary>Of a removed pin, the user who removed it through the local peer; otherwise empty. Not part of the JSON form.</summary>
    public string RemovedBy { get; init; } = string.Empty;

    /// <summary>
    /// What the pinset has computed the pin from; null if that can be read from the pin itself, as for every pin without requests. It is
    /// neither replicated nor part of the JSON form.
    /// </summary>
    public PinBasis? Basis { get; init; }

    /// <summary>Number of levels of the DAG to pin, or a constant of <see cref="PinDepth"/>.</summary>
    public int MaxDepth { get; init; }

    /// <summary>Of a meta pin its cluster DAG, of a cluster DAG its meta pin, of a shard the previous shard; otherwise undefined.</summary>
    public Cid Reference { get; init; }

    /// <summary>Time at which the pin was submitted. The pinset stores whole seconds.</summary>
    public GoTime Timestamp { get; init; }

    /// <summary>
    /// Of a pin that an administrator has repeated, the <see cref="Timestamp"/> of the first one; otherwise zero. A removal ends the
    /// series. Not part of the JSON form.
    /// </summary>
    public GoTime FirstTimestamp { get; init; }

    /// <summary>The chain of versions that the pin continues; null if it was made from no other. Not part of the JSON form.</summary>
    public PinAncestry? Ancestry { get; init; }

    /// <summary>Time since which the pin has existed without a break, as far as that is known.</summary>
    public GoTime KeptSince => FirstTimestamp.IsZero ? Timestamp : FirstTimestamp;

    /// <summary>The Unix time that orders the pins of one name. It undoes the second by which a restore dates a pin back.</summary>
    public long OrderTime => Timestamp.UnixSeconds + (KeptSince.UnixSeconds > Timestamp.UnixSeconds ? 1 : 0);

    /// <summary>Creates a data pin of <paramref name="cid"/> without allocations. Its depth follows from the mode of the options.</summary>
    public static Pin WithOptions(Cid cid, PinOptions options)
    {
        ArgumentNullException.ThrowIfNull(options);
        return new Pin { Cid = cid, Options = options, Type = PinType.Data, Allocations = [], MaxDepth = options.Mode.ToDepth() };
    }

    /// <summary>Whether all peers pin it. This follows from the replication factors; meta pins have no allocations either.</summary>
    public bool IsOnAllPeers => Options.Replication.IsAllPeers;

    /// <summary>Whether the pin is allocated to other peers only.</summary>
    public bool IsRemoteFor(PeerId peer)
    {
        if (Type == PinType.Meta || IsOnAllPeers)
            return false;
        return !IsAllocatedTo(peer);
    }

    /// <summary>Whether the pin is allocated to <paramref name="peer"/>.</summary>
    public bool IsAllocatedTo(PeerId peer)
    {
        if (Allocations is null)
            return false;
        for (var i = 0; i < Allocations.Count; i++)
        {
            if (Allocations[i].Equals(peer))
                return true;
        }

        return false;
    }

    public bool IsExpired(GoTime now) => Options.IsExpired(now);

    /// <summary>
    /// Whether the pins are equal by the rules of v1.1.6, which ignore the timestamp. See <see cref="PinOptions.IsEquivalentTo"/>.
    /// </summary>
    public bool IsEquivalentTo(Pin other)
    {
        ArgumentNullException.ThrowIfNull(other);
        return Cid.Equals(other.Cid) && Type == other.Type && MaxDepth == other.MaxDepth && Reference.Equals(other.Reference)
            && SameAllocations(Allocations ?? [], other.Allocations ?? []) && Options.IsEquivalentTo(other.Options);
    }

    private static bool SameAllocations(IReadOnlyList<PeerId> left, IReadOnlyList<PeerId> right) =>
        left.Count == right.Count && left.Select(p => p.ToString()).Order(StringComparer.Ordinal)
            .SequenceEqual(right.Select(p => p.ToString()).Order(StringComparer.Ordinal), StringComparer.Ordinal);
}
