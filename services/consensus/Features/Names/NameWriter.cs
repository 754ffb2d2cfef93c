using Cluster.Consensus.Pinning;
using Cluster.Consensus.Replication;
using Cluster.Model;
using Cluster.Pinset.SystemRecords;
using Ipld;

namespace Cluster.Consensus.Names;

/// <summary>Commits the entries of names. Thread-safe.</summary>
internal sealed class NameWriter(IConsensus consensus, RemovalGate gate, TimeProvider time)
{
    private const int MaxReportLength = 400;

    public Task PutAsync(IEnumerable<SignedName> names, CancellationToken cancellationToken) =>
        gate.CommitAsync([.. names.Select(name => StateOperation.Put(name.ToPin(GoTime.Now(time))))], cancellationToken);

    /// <summary>Removes the entries of names that no site has any more. Without a majority they stay.</summary>
    public async Task RemoveUnusedAsync(CancellationToken cancellationToken)
    {
        var candidates = ListUnused();
        if (await gate.TryGetPermitAsync(cancellationToken) is { } permit)
            await permit.TryCommitAsync([.. ListUnused().Intersect(candidates).Select(StateOperation.Remove)], cancellationToken);

        Cid[] ListUnused()
        {
            var sites = consensus.State.Sites.Current;
            var unused = consensus.State.Names.All.Where(entry => !NameRules.IsInUse(entry, sites.FindById(entry.SiteId)));
            return [.. unused.Select(static entry => entry.RecordCid)];
        }
    }

    /// <summary>Stores a report unless it is the same as the last one, so that a cluster at rest writes nothing.</summary>
    public Task ReportAsync(Guid site, NameUse use, string text, CancellationToken cancellationToken)
    {
        var line = string.Concat(text.ReplaceLineEndings(" ").EnumerateRunes().Take(MaxReportLength));
        return consensus.State.Names.FindReport(site, use) == line
            ? Task.CompletedTask
            : gate.CommitAsync([StateOperation.Put(new NameReport(site, use, line).ToPin(GoTime.Now(time)))], cancellationToken);
    }
}
