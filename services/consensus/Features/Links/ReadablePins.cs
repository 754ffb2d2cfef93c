using Cluster.Consensus.Serving;
using Cluster.Model;
using Cluster.Pinset;
using Cluster.Pinset.Claims;
using Ipld;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.Links;

/// <summary>Finds the pins that a user may read from the content gateway. Thread-safe.</summary>
internal sealed class ReadablePins(PinStore state, SharedCatchUp catchUp)
{
    /// <summary>
    /// Returns a claim by which a user may read either version of a CID, or null. The pin may be a moment old, so the other peers are asked
    /// before null is returned. They are also asked if another user has the pin, so that the time of the answer does not reveal it.
    /// </summary>
    /// <param name="owner">The user if it reaches only its own pins; otherwise null.</param>
    /// <param name="cid">The root.</param>
    /// <param name="link">The link whose claim is wanted; null for any claim.</param>
    /// <param name="cancellationToken">Cancels the wait for the other peers.</param>
    public async Task<ReadableClaim?> FindAsync(string? owner, Cid cid, V1.LinkTerms? link, CancellationToken cancellationToken)
    {
        if (FindEither() is { } found)
            return found;
        await catchUp.WaitAsync(cancellationToken);
        return FindEither();

        ReadableClaim? FindEither() => Find(cid) ?? (cid.TryGetOtherVersion(out var other) ? Find(other) : null);

        ReadableClaim? Find(Cid version) => List(owner, version).FirstOrDefault(claim => link is null || claim.Matches(link));
    }

    /// <summary>Returns whether a user may read a CID with its own key. Unlike a link, that also reaches a replaced version.</summary>
    public async Task<bool> IsKeptAsync(string owner, Cid cid, CancellationToken cancellationToken)
    {
        using (var snapshot = state.CreateSnapshot())
        {
            if (IsKept(cid) || (cid.TryGetOtherVersion(out var other) && IsKept(other)))
                return true;

            bool IsKept(Cid version) =>
                snapshot.Owned.FindReadable(owner, version) is { IsHidden: true } && snapshot.Find(version) is not null;
        }

        return await FindAsync(owner, cid, link: null, cancellationToken) is not null;
    }

    private static ReadableClaim ToClaim(Pin pin) => new(pin, ToMicroseconds(pin.Timestamp));

    private static long ToMicroseconds(GoTime time) => time.UnixSeconds * TimeSpan.MicrosecondsPerSecond;

    /// <summary>Lists the claims in the order in which a new link prefers them: the administrator's, then the longest requests.</summary>
    private IEnumerable<ReadableClaim> List(string? owner, Cid cid)
    {
        using var snapshot = state.CreateSnapshot();
        if (snapshot.Find(cid) is not { } pin)
            yield break;
        if (owner is null && ClaimRule.GetOwn(pin) is { } own)
        {
            var claim = ToClaim(own with { MaxDepth = pin.MaxDepth, Options = own.Options with { Mode = pin.Options.Mode } });
            yield return claim with { FirstTime = ToMicroseconds(own.KeptSince) };
        }

        var requests = (owner is null ? snapshot.Requests.ListVisible(cid) : snapshot.Owned.ListRequests(owner, cid))
            .Where(static request => request.Failure.Length == 0)
            .Select(request => new ReadableClaim(request.ToOwnedPin(pin), request.Id.Microseconds) { FirstTime = request.KeptSince });
        foreach (var request in requests.OrderByDescending(static claim => claim.Expires))
            yield return request;

        // Hidden requests, such as those of the versions of a site, come and go while the pin stays.
        if (owner is null)
            yield return ToClaim(pin);
    }
}
