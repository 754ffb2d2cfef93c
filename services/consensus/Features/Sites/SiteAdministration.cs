using Cluster.Consensus.Pinning;
using Cluster.Consensus.Replication;
using Cluster.Contracts;
using Cluster.Pinset;
using Cluster.Pinset.SystemRecords;
using Api = Cluster.Contracts.Api.V1;

namespace Cluster.Consensus.Sites;

/// <summary>Adds, changes and removes sites. Only a scope that may write the pinset gets these writes committed. Thread-safe.</summary>
internal sealed class SiteAdministration(SiteStore sites, PinStore state, PinPlanner planner, TimeProvider timeProvider, Random random)
{
    public Task<Site> CreateAsync(PinScope scope, Api.CreateSiteRequest request, CancellationToken cancellationToken) => sites.ChangeAsync(
        () =>
        {
            var id = new byte[16];
            random.NextBytes(id);
            var site = SiteSettingsRule.Create(request, new Guid(id), timeProvider.GetUtcNow());
            if (sites.Catalog.FindByName(site.Name) is not null)
                throw new ClusterException(ClusterErrorKind.AlreadyExists, $"the site {site.Name} exists: change it with 'sites set'")
                    .WithCause(ErrorCause.SiteExists, ("site", site.Name));
            if (sites.Catalog.Sites.Count >= SiteSettingsRule.MaxSites)
                throw Rejected($"a cluster has at most {SiteSettingsRule.MaxSites} sites: remove some");
            return PutAsync(scope, before: null, site);
        },
        cancellationToken);

    public Task<Site> UpdateAsync(PinScope scope, Api.UpdateSiteRequest request, CancellationToken cancellationToken) => sites.ChangeAsync(
        () =>
        {
            var before = sites.Get(scope, request.Name);
            return PutAsync(scope, before, SiteSettingsRule.Apply(before, request));
        },
        cancellationToken);

    /// <returns>The number of versions that were removed with the site.</returns>
    public Task<int> DeleteAsync(PinScope scope, string name, CancellationToken cancellationToken) => sites.ChangeAsync(
        async () =>
        {
            var site = sites.Get(scope, name);
            var versions = sites.Catalog.GetVersions(site.Id);
            await sites.WriteAsync(scope, [StateOperation.Remove(site.RecordCid), .. SiteStore.PlanRemoval(versions)]);
            return versions.Length;
        },
        cancellationToken);

    private static ClusterException Rejected(string text) => new(ClusterErrorKind.FailedPrecondition, text);

    private async Task<Site> PutAsync(PinScope scope, Site? before, Site site)
    {
        foreach (var host in site.Hosts.Except(before?.Hosts ?? []))
        {
            if (sites.Catalog.FindByHost(host) is { } other)
                throw new ClusterException(ClusterErrorKind.AlreadyExists, $"{host} is a host of the site {other.Name}: remove it there")
                    .WithCause(ErrorCause.HostTaken, ("host", host), ("site", other.Name));
        }

        if (site.Owner != before?.Owner || site.Replication != before.Replication)
            CheckOwnerAndFactors(site);
        await sites.WriteAsync(scope, StateOperation.Put(site.ToPin()));
        return site;
    }

    /// <summary>Rejects settings with which no version could be published.</summary>
    private void CheckOwnerAndFactors(Site site)
    {
        var factors = SiteSettingsRule.GetFactors(site, planner.DefaultReplication);
        if (factors != default && factors.Validate() is not null)
        {
            throw new ClusterException(
                ClusterErrorKind.InvalidArgument,
                $"{site.Replication} are no valid replication factors: give a minimum that is at most the maximum, or -1 for both");
        }

        if (site.Owner.Length == 0)
            return;
        if (state.Access.Current.Users.GetValueOrDefault(site.Owner) is not { Role: UserRole.Pin } owner)
            throw Rejected($"an owner is a user with the role pin, and {SiteSettingsRule.Shorten(site.Owner)} is not: see 'users ls'")
                .WithCause(ErrorCause.UserCannotOwn, ("user", SiteSettingsRule.Shorten(site.Owner)));
        if (owner.MaxReplication > 0 && (factors.IsAllPeers || factors.Maximum > owner.MaxReplication))
            throw Rejected($"the highest replication factor of {owner.Name} is {owner.MaxReplication}: raise it, or lower the site's");
    }
}
