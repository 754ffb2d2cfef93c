using Cluster.Hosting.Configuration;
using Cluster.Hosting.Workers;
using Cluster.Pinset;
using Cluster.Pinset.SystemRecords;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.Names;

/// <summary>Finds the sites whose IPNS names no peer keeps current, for <c>doctor</c>. Thread-safe.</summary>
public sealed class NameDiagnosis(PinStore state, ClusterOptions options, TimeProvider timeProvider)
{
    private const int MaxFindings = 10;

    /// <summary>Time for another peer to sign a version that has just gone live.</summary>
    private static readonly TimeSpan SigningTimeout = TimeSpan.FromSeconds(3);

    /// <summary>Returns a finding for each of the first such sites. A follower has none, because its operator cannot help.</summary>
    public async Task<IEnumerable<V1.Finding>> RunAsync(CancellationToken cancellationToken)
    {
        if (options.FollowerMode)
            return [];
        using var deadline = new Deadline(SigningTimeout, timeProvider, cancellationToken);
        while (true)
        {
            cancellationToken.ThrowIfCancellationRequested();
            var changed = state.Names.WhenChanged;
            var findings = FindStaleNames();
            if (findings.Length == 0 || deadline.HasExpired)
                return findings;
            await changed.WaitAsync(deadline.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private V1.Finding[] FindStaleNames()
    {
        var sites = state.Sites.Current;
        return [.. sites.Sites.Where(static site => site.HasIpns).Select(Check).OfType<V1.Finding>().Take(MaxFindings)];

        V1.Finding? Check(Site site)
        {
            var record = state.Names.FindRecord(site.Id, NameUse.Own);
            if (NameRules.FindDefect(record, sites.GetServed(site.Id), timeProvider.GetUtcNow()) is not { } defect)
                return null;
            return Findings.Create(
                "names",
                $"no peer keeps the IPNS name of the site {site.Name} current: {defect}",
                "start a peer that has the names' secret, or restore that file and name it in api.content.names_secret_file");
        }
    }
}
