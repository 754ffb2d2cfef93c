using Cluster.Contracts.Api.V1;
using Cluster.Hosting.PublicApi;
using Cluster.Model.Configuration;
using Google.Protobuf;
using Google.Protobuf.Reflection;
using Grpc.Core;

namespace Cluster.Gateway.PublicApi.Relay;

/// <summary>
/// Adds to the sites and versions of a response the URLs under which the local content gateway serves them. It also keeps a site from
/// taking the host of <c>public_url</c>, because on a site's host every path belongs to the site, and the links to all pins would break.
/// </summary>
/// <param name="gateway">The settings of the local content gateway; null if it is off.</param>
internal sealed class SiteUrlHook(ContentApiSection? gateway) : IRelayHook
{
    private const string Consequence = "which is the host of api.content.public_url, so the links to pins would not work";

    public bool AppliesTo(MethodDescriptor method) => method.Service == SiteService.Descriptor;

    public void Before(IMessage request, ServerCallContext context)
    {
        if (request is CreateSiteRequest site && FindOwnHost(site.Name, []) is { } byName)
            throw ApiStatus.InvalidArgument("name", $"the site would be served as {byName}, {Consequence}. Choose another name");
        var (field, hosts) = request switch
        {
            CreateSiteRequest create => ("hosts", create.Hosts),
            UpdateSiteRequest update => ("add_hosts", update.AddHosts),
            _ => ("", null),
        };
        if (hosts is not null && FindOwnHost(name: null, hosts) is { } host)
            throw ApiStatus.InvalidArgument(field, $"the site would be served as {host}, {Consequence}. Choose another host");
    }

    public Task AfterAsync(IMessage request, IMessage response, ServerCallContext context)
    {
        IEnumerable<IMessage> items = response switch
        {
            ListSitesResponse list => list.Sites,
            ListSiteVersionsResponse list => list.Versions,
            _ => new[] { response },
        };
        foreach (var item in items)
        {
            if (item is Site site)
                Complete(site);
            else
                Complete(item as SiteVersion);
        }

        return Task.CompletedTask;
    }

    private void Complete(Site site)
    {
        site.Url = SiteUrlBuilder.Build(gateway, site.Name, site.Hosts.FirstOrDefault());
        if (gateway is not null && site is { Url.Length: > 0, Hosts: [var first, ..] })
            site.HostUrl = SiteUrlBuilder.BuildOwn(gateway, first);
        Complete(site.Served);
        Complete(site.Latest);

        // The site may be older than the setting, or may have been added through a peer that has another one.
        if (FindOwnHost(site.Name, site.Hosts) is { } host)
            site.Conflicts.Add($"it is served as {host}, which is the host of api.content.public_url, so the links to pins do not work");
    }

    private void Complete(SiteVersion? version)
    {
        if (version is { HostLabel.Length: > 0 })
            version.Url = SiteUrlBuilder.Build(gateway, version.HostLabel, host: null);
        if (version is { NamedHostLabel.Length: > 0 })
            version.NamedUrl = SiteUrlBuilder.Build(gateway, version.NamedHostLabel, host: null);
    }

    /// <summary>Returns the host of the links to pins, if a site with this name or with one of these hosts is served under it.</summary>
    private string? FindOwnHost(string? name, IEnumerable<string> hosts)
    {
        if (gateway is not { PublicUrl.Length: > 0, Serve: not ServedContent.Sites })
            return null;
        var own = new Uri(gateway.PublicUrl).IdnHost;
        return (name is not null && own == $"{name}.{gateway.Domain}") || hosts.Any(host => Normalize(host) == own) ? own : null;
    }

    // Consensus rejects a text that is no host, so this need not.
    private static string? Normalize(string host) =>
        Uri.CheckHostName(host) == UriHostNameType.Dns && Uri.TryCreate($"http://{host}", UriKind.Absolute, out var url)
            ? url.IdnHost.TrimEnd('.')
            : null;
}
