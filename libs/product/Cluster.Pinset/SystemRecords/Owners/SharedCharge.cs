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
            .Select(ancestor => ancestor with { AddedBytes = ancestor.AddedBytes + parent.AddedBytes }));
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
                     select new Ancestor(first.Cid, first.AddedBytes + second.AddedBytes + newBytes);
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
            .Select(each => each with { AddedBytes = each.AddedBytes + newBytes });
        var ancestors = credited.Concat(lineage.Ancestors).DistinctBy(static each => each.Cid);
        return lineage with { Ancestors = [.. ancestors.Take(Lineage.MaxAncestors)] };
    }

    /// <summary>Returns the lineage that counts if two peers have each given one to a content. All peers choose the same.</summary>
    public static Lineage? Choose(Lineage? first, Lineage? second) => first is null || second is null
        ? first ?? second
        : string.CompareOrdinal(first.ToString(), second.ToString()) <= 0 ? first : second;
}
