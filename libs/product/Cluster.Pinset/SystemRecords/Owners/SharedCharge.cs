using Cluster.Model.PinningService;
using Ipld;

namespace Cluster.Pinset.SystemRecords;

/// <summary>The rule by which an owner pays only once for the blocks that a content shares with its ancestors. No I/O.</summary>
/// <remarks>
/// A content may rely only on ancestors of a lower generation. Every chain of ancestors therefore ends in a content that is charged whole,
/// and the sum of the charges never falls below the bytes of the distinct blocks.
/// </remarks>
public static class SharedCharge
{
    /// <summary>A comparison of two contents is not worth its calls if it can save no more than this.</summary>
    private const long MinSavedBytes = 16 << 10;

    /// <summary>Returns the bytes that a content costs: the least that it adds to a kept ancestor, or else its whole size.</summary>
    /// <param name="wholeBytes">The size of the content.</param>
    /// <param name="lineage">Its ancestors, if it has any.</param>
    /// <param name="getCharge">Returns the owner's charge for another content.</param>
    public static long GetCost(long wholeBytes, Lineage? lineage, Func<Cid, ContentCharge> getCharge)
    {
        var cost = wholeBytes;
        foreach (var (cid, addedBytes) in lineage?.Ancestors ?? [])
        {
            if (addedBytes >= cost || getCharge(cid) is not { Requests: > 0 } kept || kept.Generation >= lineage!.Generation)
                continue;

            // An ancestor that was only requested by its CID may be stored nowhere, so it saves no more than is paid for it.
            cost = kept.UploadedBytes > 0 ? addedBytes : Math.Clamp(wholeBytes - kept.WholeBytes, addedBytes, cost);
        }

        return cost;
    }

    /// <summary>Returns the lineage of a new content, which inherits the kept ancestors of its parents; null without parents.</summary>
    /// <param name="parents">The contents from which it was made.</param>
    /// <param name="getCharge">Returns the owner's charge for another content.</param>
    /// <param name="choose">Selects the ancestors to record if there are too many; by default the nearest.</param>
    public static Lineage? Derive(
        IReadOnlyList<Ancestor> parents, Func<Cid, ContentCharge> getCharge,
        Func<IReadOnlyList<Ancestor>, IReadOnlyList<Ancestor>>? choose = null)
    {
        if (parents.Count == 0)
            return null;
        var inherited = parents.SelectMany(parent => (getCharge(parent.Cid).Lineage?.Ancestors ?? [])
            .Where(ancestor => getCharge(ancestor.Cid).Requests > 0)
            .Select(ancestor => ancestor.Add(parent.AddedBytes)));
        IReadOnlyList<Ancestor> all = [.. parents, .. inherited];
        var generation = parents.Max(parent => getCharge(parent.Cid).Generation) + 1;
        return new(generation, [.. (choose?.Invoke(all) ?? all).Take(Lineage.MaxAncestors)]);
    }

    /// <summary>
    /// Adds to the lineage of a merge the nearest kept ancestors that both of its sides have. Beyond such an ancestor, it has at most what
    /// each side has added and its own new bytes.
    /// </summary>
    public static Lineage AddCommonAncestors(Lineage lineage, Cid one, Cid other, long newBytes, Func<Cid, ContentCharge> getCharge)
    {
        var common = from first in getCharge(one).Lineage?.Ancestors ?? []
                     join second in getCharge(other).Lineage?.Ancestors ?? [] on first.Cid equals second.Cid
                     where getCharge(first.Cid).Requests > 0
                     select first.Add(second.AddedBytes + newBytes);
        var ancestors = common.OrderBy(static each => each.AddedBytes).Take(Lineage.MaxAncestors / 2).Concat(lineage.Ancestors);
        return lineage with { Ancestors = [.. ancestors.DistinctBy(static each => each.Cid).Take(Lineage.MaxAncestors)] };
    }

    /// <summary>
    /// Returns the lineage of a content that links a part of an ancestor of its base, as when a file returns from an old version. It adds
    /// to that ancestor only what its base has added, and its own new blocks.
    /// </summary>
    public static Lineage CreditLinkedAncestor(Lineage lineage, Cid parent, Cid linked, long newBytes, Func<Cid, ContentCharge> getCharge)
    {
        var credited = (getCharge(parent).Lineage?.Ancestors ?? []).Where(each => each.Cid == linked)
            .Select(each => each.Add(newBytes));
        var ancestors = credited.Concat(lineage.Ancestors).DistinctBy(static each => each.Cid);
        return lineage with { Ancestors = [.. ancestors.Take(Lineage.MaxAncestors)] };
    }

    /// <summary>
    /// Returns the ancestor with which the holders should compare a content; undefined if its charge is as good as exact. The bound for a
    /// distant ancestor is the sum of all additions since, also of those that were replaced again.
    /// </summary>
    public static Cid FindAncestorToCompare(ContentCharge charge, Func<Cid, ContentCharge> getCharge)
    {
        var kept = (charge.Lineage?.Ancestors ?? []).Where(each => IsKept(getCharge(each.Cid))).ToList();
        if (kept.Count == 0 || charge.WholeBytes <= MinSavedBytes)
            return default;

        // The gateway has counted the uploaded bytes, so a bound that is no higher cannot be improved.
        var nearest = kept.MinBy(static each => each.AddedBytes);
        var isCompared = charge.Comparison is { IsFinal: true } done && done.Ancestor == nearest.Cid;
        return isCompared || nearest.AddedBytes <= charge.UploadedBytes + MinSavedBytes ? default : nearest.Cid;

        bool IsKept(ContentCharge ancestor) => ancestor.Requests > 0 && ancestor.Generation < charge.Generation;
    }

    /// <summary>Returns a lineage with the measured bound for one ancestor, and with the bounds that follow for older ones.</summary>
    public static Lineage Tighten(Lineage lineage, Ancestor measured, Func<Cid, ContentCharge> getCharge)
    {
        var bounds = (getCharge(measured.Cid).Lineage?.Ancestors ?? []).Select(each => each.Add(measured.AddedBytes)).Append(measured)
            .ToLookup(static each => each.Cid);
        var ancestors = lineage.Ancestors.Select(each => bounds[each.Cid].Prepend(each).MinBy(static bound => bound.AddedBytes));
        return lineage with { Ancestors = [.. ancestors] };
    }

    /// <summary>Returns the lineage that counts if two peers have each given one to a content. All peers choose the same.</summary>
    public static Lineage? Choose(Lineage? first, Lineage? second) => first is null || second is null
        ? first ?? second
        : string.CompareOrdinal(first.ToString(), second.ToString()) <= 0 ? first : second;
}
