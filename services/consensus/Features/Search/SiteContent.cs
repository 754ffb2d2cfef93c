using Cluster.Model;
using Cluster.Pinset;
using Cluster.Pinset.Claims;
using Cluster.Pinset.SystemRecords;
using Ipld;

namespace Cluster.Consensus.Search;

/// <summary>
/// The pins that only versions of sites keep. Their claims decide that and not their names, because anyone can give a pin any name.
/// </summary>
internal sealed class SiteContent(StateSnapshot snapshot, SiteCatalog catalog, DateTimeOffset now)
{
    private readonly HashSet<Cid> _sites = [.. catalog.Sites.Select(static site => site.RecordCid)];

    public bool Contains(Pin pin)
    {
        if (_sites.Count == 0 || (ClaimRule.GetOwn(pin) is { } own && !own.IsExpired(GoTime.FromDateTimeOffset(now))))
            return false;
        if (snapshot.Requests.GetTally(pin.Cid.Bytes) is not { Count: > 0 } tally || tally.Hidden < tally.Count)
            return false;

        // Hidden requests also keep shards, and the replaced versions of the Pinning Service API.
        using var requests = snapshot.Requests.ListFor(pin.Cid);
        while (requests.MoveNext())
        {
            if (snapshot.Requests.FindRequest(requests.Id) is not { } request || !_sites.Contains(request.Parent))
                return false;
        }

        return true;
    }

    public long Count(CancellationToken cancellationToken)
    {
        long count = 0;
        foreach (var cid in _sites.SelectMany(site => snapshot.Requests.ListChildren(site)).Select(static child => child.Cid).Distinct())
        {
            cancellationToken.ThrowIfCancellationRequested();
            if (snapshot.Find(cid) is { } pin && Contains(pin))
                count++;
        }

        return count;
    }
}
