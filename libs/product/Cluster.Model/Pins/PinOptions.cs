using Ipld;
using Libp2p;

namespace Cluster.Model;

/// <summary>Options that a user can set for a pin.</summary>
public sealed record PinOptions
{
    public static PinOptions Default { get; } = new();

    public ReplicationFactors Replication { get; init; }

    public string Name { get; init; } = string.Empty;

    /// <summary>Not stored; derived from the depth when a pin is read.</summary>
    public PinMode Mode { get; init; }

    /// <summary>Maximum size of a shard in bytes. Only for sharded adds.</summary>
    public ulong ShardSize { get; init; }

    /// <summary>Peers that the allocation prefers. Only part of requests, not stored. Null and empty are written differently.</summary>
    public IReadOnlyList<PeerId>? UserAllocations { get; init; }

    /// <summary>Time after which the pin is removed. The zero time and the Unix epoch mean "never".</summary>
    public GoTime ExpireAt { get; init; }

    public Metadata? Metadata { get; init; }

    /// <summary>CID whose pin is copied; undefined if the pin is not an update.</summary>
    public Cid PinUpdate { get; init; }

    /// <summary>An earlier version, whose placement rule new content inherits. Only part of requests, not stored.</summary>
    public Cid Base { get; init; }

    /// <summary>Without a <see cref="Base"/>, the name of that version's pin.</summary>
    public string BaseName { get; init; } = string.Empty;

    /// <summary>The placement rule and the factors that the base had when the upload began. Only part of requests.</summary>
    public PinOptions? BaseRule { get; init; }

    /// <summary>Whether the name is only that of an uploaded file, and yields to that of an existing pin. Only part of requests.</summary>
    public bool HasDefaultName { get; init; }

    /// <summary>Addresses, with peer IDs, of IPFS daemons that have the content. Null and empty are written differently.</summary>
    public IReadOnlyList<Multiaddr>? Origins { get; init; }

    /// <summary>Whether the pin has an expiry before <paramref name="now"/>.</summary>
    public bool IsExpired(GoTime now) => HasExpiry && ExpireAt < now;

    public bool HasExpiry => !ExpireAt.IsZero && !(ExpireAt.UnixSeconds == 0 && ExpireAt.Nanosecond == 0);

    /// <summary>Returns whether a pin with these options expires while one with the other options still lasts.</summary>
    public bool EndsBefore(PinOptions other) => HasExpiry && (!other.HasExpiry || ExpireAt < other.ExpireAt);

    /// <summary>
    /// Whether the options are equal by the rules of v1.1.6: metadata is compared in one direction only, <see cref="PinUpdate"/> is
    /// ignored, and user allocations may be in any order.
    /// </summary>
    public bool IsEquivalentTo(PinOptions other)
    {
        ArgumentNullException.ThrowIfNull(other);
        if (Name != other.Name || Mode != other.Mode || Replication != other.Replication || ShardSize != other.ShardSize
            || ExpireAt != other.ExpireAt)
        {
            return false;
        }

        if (!Peers.SameSet(UserAllocations, other.UserAllocations))
            return false;
        if (Metadata is not null)
        {
            foreach (var (key, value) in Metadata.Entries)
            {
                if ((other.Metadata is not null && other.Metadata.TryGetValue(key, out var otherValue) ? otherValue : string.Empty) != value)
                    return false;
            }
        }

        var (origins, otherOrigins) = (Origins ?? [], other.Origins ?? []);
        if (origins.Count != otherOrigins.Count)
            return false;
        for (var i = 0; i < origins.Count; i++)
        {
            if (!origins[i].Equals(otherOrigins[i]))
                return false;
        }

        return true;
    }

    private static class Peers
    {
        public static bool SameSet(IReadOnlyList<PeerId>? left, IReadOnlyList<PeerId>? right)
        {
            var (a, b) = (left ?? [], right ?? []);
            if (a.Count != b.Count)
                return false;
            var rest = b.ToList();
            return a.All(rest.Remove);
        }
    }
}
