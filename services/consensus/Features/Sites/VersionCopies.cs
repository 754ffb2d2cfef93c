using Cluster.Consensus.Census;
using Cluster.Consensus.Replication;
using Cluster.Pinset.SystemRecords;
using Ipld;
using Libp2p;

namespace Cluster.Consensus.Sites;

/// <summary>Asks the holders how far the contents of waiting versions are. Thread-safe.</summary>
internal sealed class VersionCopies(IConsensus consensus, ICopyCensus census)
{
    /// <summary>The most versions in one call.</summary>
    public const int PageSize = 256;

    /// <summary>Returns the progress of each version whose content is in the pinset.</summary>
    public async Task<List<Progress>> CountAsync(IReadOnlyList<SiteVersion> versions, CancellationToken cancellationToken)
    {
        var counts = new Dictionary<Cid, PinCensus>();
        var query = new CensusQuery { Cids = [.. versions.Select(static version => version.Cid).Distinct()] };
        await census.TakeAsync(query, counted => new(counts.TryAdd(counted.Pin.Cid, counted)), cancellationToken);

        using var snapshot = consensus.State.CreateSnapshot();
        var progress = new List<Progress>();
        foreach (var version in versions)
        {
            if (!counts.TryGetValue(version.Cid, out var counted) || snapshot.Requests.FindRequest(version.Id) is not { } request)
                continue;

            // The shared pin may have the higher minimum of another party.
            var (good, needed) = VersionRule.CountCopies(request.Replication, counted, consensus.IsTrusted);
            var error = counted.Copies.Select(static copy => copy.Error).FirstOrDefault(static text => text.Length > 0);
            var holders = counted.Copies
                .Where(copy => copy.State.IsReportedWhole() && consensus.IsTrusted(copy.Peer));
            progress.Add(new(version, good, needed, error, [.. holders.Select(static copy => copy.Peer)]));
        }

        return progress;
    }

    /// <summary>The good and the needed copies of a version, the error of a holder if there is one, and its trusted holders.</summary>
    internal sealed record Progress(SiteVersion Version, int Good, int Needed, string? Error, IReadOnlyList<PeerId> Holders);
}
