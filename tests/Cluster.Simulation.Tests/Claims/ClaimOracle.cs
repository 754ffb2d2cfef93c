using System.Numerics;
using Cluster.Model;
using Ipld;

namespace Cluster.Simulation.Tests.Claims;

/// <summary>An acknowledged call. It states one version of a wish, or else it ends the versions that its peer knew.</summary>
/// <param name="Key">The wish: a party with a CID, or the ID of a request.</param>
internal sealed record Told(string Key)
{
    /// <summary>The wanted content; undefined if the call ends the wish.</summary>
    public Cid Content { get; init; }

    /// <summary>The user who pays; empty for the administrator and for requests without an owner.</summary>
    public string Owner { get; init; } = string.Empty;

    public bool IsAdministrators { get; init; }

    public int Copies { get; init; }

    public bool IsRecursive { get; init; } = true;

    public DateTimeOffset Until { get; init; } = DateTimeOffset.MaxValue;

    /// <summary>The key of the wish that has replaced this one.</summary>
    public string? Successor { get; init; }

    /// <summary>The content that an administrator has unpinned for everybody.</summary>
    public Cid Unpinned { get; init; }

    /// <summary>The content that an administrator has restored.</summary>
    public Cid Restored { get; init; }

    /// <summary>The number of the call. A set of calls is a number with these bits.</summary>
    public int Number { get; init; }

    /// <summary>The calls that its peer knew before.</summary>
    public BigInteger Seen { get; init; }

    public bool IsIn(BigInteger calls) => !((calls >> Number) & 1).IsZero;
}

/// <summary>The versions of a wish that no call has superseded. If there are several, any one may count.</summary>
/// <param name="Versions">The versions.</param>
/// <param name="HasLapsed">Whether one of them has expired or has been replaced for good.</param>
/// <param name="IsBinding">Whether the content must be kept for it.</param>
/// <param name="IsPossible">Whether the content may be kept for it.</param>
internal sealed record StandingWish(Told[] Versions, bool HasLapsed, bool IsBinding, bool IsPossible)
{
    public Told First => Versions[0];
}

/// <summary>Judges the pins that a peer shows by the calls that it knows. It never reads the replicated set.</summary>
/// <param name="unavailable">The content that nobody can fetch, so that a replacement by it never completes.</param>
/// <param name="clock">The true time.</param>
internal sealed class ClaimOracle(Cid unavailable, TimeProvider clock)
{
    private readonly List<Told> _told = [];

    /// <summary>Records what one call has acknowledged, and returns the calls that its peer knows with it.</summary>
    public BigInteger Record(BigInteger seen, params Told[] facts)
    {
        var number = _told.Count;
        _told.AddRange(facts.Select(fact => fact with { Number = number, Seen = seen }));
        return facts.Length == 0 ? seen : seen | (BigInteger.One << number);
    }

    public List<StandingWish> GetWishes(BigInteger known)
    {
        var (told, now) = (_told.FindAll(each => each.IsIn(known)), clock.GetUtcNow());
        var versions = told.Where(each => each.Content.IsDefined && !told.Exists(later => later.Key == each.Key && each.IsIn(later.Seen)))
            .ToLookup(each => each.Key);
        return [.. versions.Select(wish => Describe([.. wish]))];

        StandingWish Describe(Told[] wish)
        {
            // Requests outlive an administrator's unpin, and count again when anybody pins their content.
            var (content, hasLapsed) = (wish[0].Content, !wish.All(MustLast));
            var isPinned = told.Exists(each => (each.Content == content || each.Restored == content) && !IsUnpinned(each, content));
            var isBinding = !hasLapsed && wish.Any(each => !IsUnpinned(each, content) && !IsOvertaken(each));
            return new(wish, hasLapsed, isBinding, isPinned && wish.Any(MayLast));
        }

        // A replacement keeps the old version without a new hold, so it does not undo a removal or an unpin that it has not seen.
        bool IsOvertaken(Told version) => version.Successor is not null && told.Exists(other => !other.IsIn(version.Seen)
            && (other.Unpinned == version.Content || (other.Key == version.Key && !other.Content.IsDefined)));

        bool IsUnpinned(Told call, Cid content) => told.Exists(later => later.Unpinned == content && call.IsIn(later.Seen));

        bool MustLast(Told version) => version.Until > now && (version.Successor is not { } key
            || (versions.Contains(key) && versions[key].All(next => next.Content == unavailable && next.Successor is null)));

        bool MayLast(Told version) => version.Until > now && (version.Successor is not { } key || IsAwaitedByOthers(key)
            || versions[key].Any(next => next.Successor is null ? MayLackCopies(next) : MayLast(next)));

        // The holders keep an old version while any request waits for the content of its successor.
        bool IsAwaitedByOthers(string successor) => told.Exists(each => each.Key == successor && each.Content == unavailable)
            && versions.Any(wish => wish.Any(each => each.Content == unavailable && each.Successor is null));

        bool MayLackCopies(Told version) => version.Content == unavailable || IsUnpinned(version, version.Content);
    }

    /// <summary>Checks that a peer shows the content of every binding wish that it knows, with at least its copies and depth.</summary>
    public void CheckKept(BigInteger known, Func<Cid, Pin?> find)
    {
        foreach (var wish in GetWishes(known).Where(wish => wish.IsBinding))
        {
            var pin = find(wish.First.Content) ?? throw new ViolationException($"lost: {wish.First.Key}");
            if (!wish.Versions.Any(each => pin.Options.Replication.Minimum >= each.Copies && (pin.MaxDepth != 0 || !each.IsRecursive)))
                throw new ViolationException($"weaker than the wish: {wish.First.Key}");
        }
    }

    /// <summary>Checks that an expiry has removed no content for which all other peers knew a newer wish.</summary>
    public void CheckExpiry(Cid removed, BigInteger known, IEnumerable<BigInteger> others)
    {
        if (others.All(other => GetWishes(other).Exists(IsNewer)))
            throw new ViolationException("an expiry has overlooked a wish that a majority knew");

        bool IsNewer(StandingWish wish) => wish.First.Content == removed && wish.IsBinding && wish.Versions.Any(each => !each.IsIn(known));
    }

    /// <summary>Checks, after convergence, that a pin is wanted, is no stronger than its wishes, and is paid for by its users.</summary>
    public void CheckSettled(BigInteger known, Pin pin, Func<string, long> getChargedBytes)
    {
        var wishes = GetWishes(known).FindAll(wish => wish.First.Content == pin.Cid);
        if (!wishes.Exists(wish => wish.IsPossible))
            throw new ViolationException("a pin stays without a wish");

        // An administrator's expired claim stays until the last request goes.
        var versions = wishes.Where(wish => wish.IsPossible || wish.First.IsAdministrators).SelectMany(wish => wish.Versions).ToList();
        if (!versions.Exists(each => each.Copies >= pin.Options.Replication.Minimum))
            throw new ViolationException("a pin has more copies than its wishes");
        if (pin.MaxDepth != 0 && !versions.Exists(each => each.IsRecursive))
            throw new ViolationException("a pin is deeper than its wishes");
        var paying = wishes.Where(wish => wish.IsBinding && wish.First.Owner.Length > 0 && pin.Cid != unavailable);
        if (paying.FirstOrDefault(wish => getChargedBytes(wish.First.Owner) == 0) is { } free)
            throw new ViolationException($"not charged: {free.First.Key}");
    }
}
