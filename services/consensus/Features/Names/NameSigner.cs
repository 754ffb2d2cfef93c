using Cluster.Consensus.Replication;
using Cluster.Hosting.Workers;
using Cluster.Pinset.SystemRecords;

namespace Cluster.Consensus.Names;

/// <summary>
/// Points the IPNS name of each site to its served version, and renews the records. Runs on each peer with the secret, which it reads at
/// each step so that a corrected file takes effect without a restart.
/// </summary>
internal sealed class NameSigner(IConsensus consensus, NameWriter writer, ClusterOptions options, TimeProvider time)
    : NameWorker(consensus)
{
    private static readonly TimeSpan RenewalCheckInterval = TimeSpan.FromHours(1);

    private volatile string? _problem;

    /// <inheritdoc/>
    public override string Name => "name-signer";

    /// <summary>The reason why this peer does not sign; null if it does.</summary>
    public string? Problem => _problem;

    /// <inheritdoc/>
    protected override async Task<Pace> StepAsync(SiteCatalog sites, CancellationToken cancellationToken)
    {
        try
        {
            var pace = await SignAsync(sites, NameSecret.Read(options.NamesSecretPath), cancellationToken);
            _problem = null;
            return pace;
        }
        catch (ClusterException error)
        {
            _problem = error.Message;
            throw;
        }
    }

    private async Task<Pace> SignAsync(SiteCatalog sites, NameSecret secret, CancellationToken cancellationToken)
    {
        var named = sites.Sites.Where(static site => site.HasIpns)
            .Select(site => (Site: site, Key: secret.DeriveKey(site.Id), Current: Names.FindRecord(site.Id, NameUse.Own)))
            .ToList();
        var foreign = named.Where(static name => name.Current is not null && name.Current.Name != name.Key.PeerId).ToList();

        // A secret that fits no existing name must not create new ones either.
        var isWrong = foreign.Count > 0 && foreign.Count == named.Count(static name => name.Current is not null);
        if (!isWrong)
        {
            var signed = new List<SignedName>();
            foreach (var (site, key, current) in named.Except(foreign))
            {
                var record = current is not null && Names.IsRestored(site.Id)
                    ? NameRules.SignRestored(key, current, sites.GetServed(site.Id), time.GetUtcNow())
                    : NameRules.Sign(key, current, sites.GetServed(site.Id), time.GetUtcNow());
                if (record is not null)
                    signed.Add(new SignedName(site.Id, NameUse.Own, record));
            }

            await writer.PutAsync(signed, cancellationToken);
        }

        if (foreign is [var first, ..])
        {
            throw new ClusterException(
                ClusterErrorKind.FailedPrecondition,
                $"the IPNS name of the site {first.Site.Name} was made with another secret than that in this peer's names_secret_file. "
                + "Copy the file from the peer that signed it");
        }

        return named.Count == 0 ? Pace.Idle : Pace.IdleFor(RenewalCheckInterval);
    }
}
