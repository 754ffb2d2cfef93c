using Cluster.Pinset.SystemRecords;
using Google.Protobuf.WellKnownTypes;
using Api = Cluster.Contracts.Api.V1;

namespace Cluster.Consensus.Sites;

/// <summary>Turns sites and versions into the messages of the public API.</summary>
internal sealed class SiteMapper(TimeProvider timeProvider, ISiteNames names)
{
    public Api.Site ToMessage(SiteCatalog catalog, Site site)
    {
        var versions = catalog.GetVersions(site.Id);
        return new()
        {
            Name = site.Name,
            Id = site.Id.ToString("N"),
            Hosts = { site.Hosts },
            Owner = site.Owner,
            Keep = site.Keep,
            ReplicationMin = site.Replication.Minimum,
            ReplicationMax = site.Replication.Maximum,
            Ipns = site.HasIpns,
            Follow = site.Follow,
            AssetFallback = site.HasAssetFallback,
            Style = site.HasWebStyle ? Api.SiteStyle.Web : Api.SiteStyle.Ipfs,
            CreateTime = site.Created.ToTimestamp(),
            Served = catalog.GetServed(site.Id) is { } served ? ToMessage(catalog, served) : null,
            Latest = versions is [var latest, ..] ? ToMessage(catalog, latest) : null,
            VersionCount = versions.Length,
            IpnsName = names.GetIpnsName(site),
            NameStatus = names.GetStatus(site),
            Upload = new()
            {
                Name = SitePublisher.GetPinName(site),
                Ttl = SitePublisher.UploadTtl.ToDuration(),
                Base = VersionRule.FindBase(versions)?.Cid.ToString() ?? string.Empty,
            },
            Conflicts = { SiteSettingsRule.ListConflicts(catalog, site) },
        };
    }

    public Api.SiteVersion ToMessage(SiteCatalog catalog, SiteVersion version)
    {
        var failure = VersionRule.GetFailure(version, timeProvider.GetUtcNow());
        var site = catalog.FindById(version.SiteId);
        return new()
        {
            Number = version.Number,
            ShortNumber = VersionRule.GetShortNumber(catalog.GetVersions(version.SiteId), version),
            Id = version.Id.ToString(),
            Cid = version.Cid.ToString(),
            State = failure is not null ? Api.SiteVersionState.Failed
                : version.IsLive ? Api.SiteVersionState.Live
                : version.IsReady ? Api.SiteVersionState.Preview
                : Api.SiteVersionState.Waiting,
            Served = version.IsLive && catalog.GetServed(version.SiteId)?.Id == version.Id,
            Reason = failure ?? string.Empty,
            Author = version.Author,
            CreateTime = version.Created.ToTimestamp(),
            RestoredNumber = version.RestoredNumber,
            Message = version.Message,
            Preview = version.IsPreview,
            Errors = { version.Errors.Split('\n', StringSplitOptions.RemoveEmptyEntries) },
            Warnings = { version.Warnings.Split('\n', StringSplitOptions.RemoveEmptyEntries) },
            HostLabel = (site is null ? null : VersionHost.GetLabel(site, version)) ?? string.Empty,
            PreviewName = version.PreviewName,
            NamedHostLabel = (site is null ? null : VersionHost.GetNamedLabel(site, version)) ?? string.Empty,
        };
    }
}
