using Cluster.Contracts.Api.V1;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.Reach;

/// <summary>The search of one IPFS daemon for a CID.</summary>
/// <param name="IpfsId">The ID of the IPFS daemon.</param>
/// <param name="Result">The providers; null if the search has failed.</param>
/// <param name="Error">The reason for that failure.</param>
internal sealed record PeerSearch(string IpfsId, V1.ProviderSearch? Result, string Error);

/// <summary>The searches for a CID, and whether an IPFS daemon was left out because a search could crash it.</summary>
internal sealed record SearchResults(IReadOnlyList<PeerSearch> Searches, bool IsHeldBack);

/// <summary>
/// Decides who searches for a CID, and what the results mean. An IPFS daemon always finds itself, even if it has announced nothing, so
/// only the search of another one counts. Does no I/O.
/// </summary>
internal static class SearchRule
{
    /// <summary>Returns one peer without a copy, or else two holders that can search for each other.</summary>
    public static (PeerExposure[] Searchers, bool IsHeldBack) ChooseSearchers(
        IReadOnlyList<PeerExposure> reports, IReadOnlyList<PeerExposure> holders, bool isForced)
    {
        var capable = reports.Where(report => report.Exposure is { Network: V1.ExposedNetwork.Public, DhtPeers: > 0 } own
            && holders.Any(holder => holder.Exposure is { Network: V1.ExposedNetwork.Public } other && other.IpfsId != own.IpfsId))
            .ToList();
        var allowed = capable.Where(report => isForced || report.Exposure!.SearchesSafely)
            .OrderBy(report => (!report.Exposure!.SearchesSafely, holders.Contains(report))).ToList();
        return ([.. allowed.Take(allowed is [var first, ..] && holders.Contains(first) ? 2 : 1)], allowed.Count < capable.Count);
    }

    /// <summary>Returns whether the searches have found one of some holders.</summary>
    public static PublicFinding Check(SearchResults results, IReadOnlyList<PeerExposure> holders)
    {
        var check = PublicCheck.Search;
        var ids = holders.Select(static holder => holder.Exposure?.IpfsId).OfType<string>().ToHashSet();
        var searches = results.Searches.Where(search => ids.Any(id => id != search.IpfsId)).ToList();
        if (searches.Any(search => search.Result?.Providers.Any(id => id != search.IpfsId && ids.Contains(id)) == true))
            return check.Good("A search for the CID from another peer finds it.");

        // A holder of other shards may have searched, and be the very one that has the root.
        var complete = searches.FindAll(static search => search.Result is { IsTruncated: false });
        if (ids.Count > 0 && ids.All(id => complete.Any(search => search.IpfsId != id)))
        {
            return check.Failed(
                "A search for the CID from another peer did not find it within ten seconds.",
                "Run \"ipfs routing provide CID\" on its machine. New content needs a few minutes, or more if announcements lag.");
        }

        const string Elsewhere = "Run \"ipfs routing findprovs CID\" on a machine outside the cluster.";
        if (searches.Find(static search => search.Result is null) is { } failed)
            return check.Unknown($"The search for the CID failed: {PublicCheck.Cut(failed.Error)}", "Check again.");
        if (searches.Any(static search => search.Result!.IsTruncated))
            return check.Unknown("So many other nodes offer the CID that the search ended before it found this one.", Elsewhere);
        return results.IsHeldBack
            ? check.Unknown(
                "No peer searched for the CID, because that can crash a Kubo before 0.43.",
                "Upgrade Kubo, or accept the risk with \"health public --force-search CID\".")
            : check.Unknown("No other peer is in the DHT to search for the CID, and a Kubo always finds itself.", Elsewhere);
    }
}
