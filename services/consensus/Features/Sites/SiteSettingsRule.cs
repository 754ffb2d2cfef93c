using System.Globalization;
using Cluster.Contracts;
using Cluster.Model;
using Cluster.Pinset.SystemRecords;
using Libp2p;
using Api = Cluster.Contracts.Api.V1;

namespace Cluster.Consensus.Sites;

/// <summary>Parses and checks the settings of a site. It does no I/O, and rejects with a <see cref="ClusterException"/>.</summary>
internal static class SiteSettingsRule
{
    public const int MaxSites = 1000;
    public const int MaxHosts = 20;

    /// <summary>A site that keeps this many versions still has room for the next one.</summary>
    public const int MaxKeep = VersionRule.MaxVersions - 1;

    private const int MaxLabelLength = 63;
    private const int MaxHostLength = 253;
    private const string NamePrefix = "/ipns/";

    /// <summary>Returns the site that a request describes.</summary>
    public static Site Create(Api.CreateSiteRequest request, Guid id, DateTimeOffset now)
    {
        // A gateway uses the labels "ipfs" and "ipns" under its domain for CIDs and names.
        if (!IsLabel(request.Name) || request.Name is "ipfs" or "ipns")
        {
            throw Invalid($"the name of a site is part of its host name, so it has 1 to {MaxLabelLength} lower-case letters, digits and "
                + "inner hyphens, and is neither ipfs nor ipns");
        }

        return Apply(new Site(id, request.Name, DateTimeOffset.FromUnixTimeMilliseconds(now.ToUnixTimeMilliseconds())), new()
        {
            AddHosts = { request.Hosts },
            Owner = request.Owner,
            Keep = request.Keep == 0 ? Site.DefaultKeep : request.Keep,
            ReplicationMin = request.ReplicationMin,
            ReplicationMax = request.ReplicationMax,
            Ipns = request.Ipns,
            Follow = request.Follow,
            AssetFallback = !request.HasAssetFallback || request.AssetFallback,

            // The content of a followed name was made for IPFS gateways.
            Style = request.Style != Api.SiteStyle.Unspecified ? request.Style
                : request.Follow.Length > 0 ? Api.SiteStyle.Ipfs
                : Api.SiteStyle.Web,
        });
    }

    /// <summary>Returns a site with the changes of a request.</summary>
    public static Site Apply(Site site, Api.UpdateSiteRequest change)
    {
        if (change.HasKeep && change.Keep is < 1 or > MaxKeep)
            throw Invalid($"a site keeps 1 to {MaxKeep} versions");
        return site with
        {
            Hosts = ChangeHosts(site, change),
            Owner = change.HasOwner ? change.Owner : site.Owner,
            Keep = change.HasKeep ? change.Keep : site.Keep,
            Replication = new(
                change.HasReplicationMin ? change.ReplicationMin : site.Replication.Minimum,
                change.HasReplicationMax ? change.ReplicationMax : site.Replication.Maximum),
            HasIpns = change.HasIpns ? change.Ipns : site.HasIpns,
            Follow = change.HasFollow ? ParseFollow(change.Follow) : site.Follow,
            HasAssetFallback = change.HasAssetFallback ? change.AssetFallback : site.HasAssetFallback,
            HasWebStyle = change.Style switch
            {
                Api.SiteStyle.Unspecified => site.HasWebStyle,
                Api.SiteStyle.Ipfs => false,
                Api.SiteStyle.Web => true,
                _ => throw Invalid("the style of a site is web or ipfs"),
            },
        };
    }

    /// <summary>Returns the factors of a new version. They are 0 where the defaults of the cluster or of the owner apply.</summary>
    public static ReplicationFactors GetFactors(Site site, ReplicationFactors defaults) =>
        site.Replication == default ? default : site.Replication.CompleteWith(defaults);

    /// <summary>Returns a host name as browsers send it: in lower case, in ASCII and without a final dot.</summary>
    public static string ParseHost(string text)
    {
        var host = text.Length <= MaxHostLength + 1 ? ToAscii(text.EndsWith('.') ? text[..^1] : text) : null;
        var labels = host?.Split('.') ?? [];

        // No top-level domain is a number, so this excludes IPv4 addresses.
        return host is { Length: <= MaxHostLength } && labels.Length > 1 && labels.All(IsLabel) && !labels[^1].All(char.IsAsciiDigit)
            ? host
            : throw Invalid($"\"{Shorten(text)}\" is not a host name: give one such as docs.example.org, without a scheme, port or path");
    }

    /// <summary>Describes the names and hosts of a site that lead to an older one. Only concurrent changes can cause that.</summary>
    public static IEnumerable<string> ListConflicts(SiteCatalog catalog, Site site)
    {
        if (catalog.FindByName(site.Name) is { } namesake && namesake.Id != site.Id)
            yield return $"an older site is also named {site.Name}; refer to this one by its ID {site.Id:N}";
        foreach (var host in site.Hosts)
        {
            if (catalog.FindByHost(host) is { } older && older.Id != site.Id)
                yield return $"the host {host} belongs to the older site {older.Name}";
        }
    }

    /// <summary>Cuts a text of a client, so that an error can quote it.</summary>
    public static string Shorten(string text) => text.Length > 80 ? string.Concat(text.EnumerateRunes().Take(80)) + "..." : text;

    private static string[] ChangeHosts(Site site, Api.UpdateSiteRequest change)
    {
        if (Math.Max(change.AddHosts.Count, change.RemoveHosts.Count) > MaxHosts)
            throw Invalid($"a site has at most {MaxHosts} hosts");
        string[] removed = [.. change.RemoveHosts.Select(ParseHost)];
        if (removed.Except(site.Hosts).FirstOrDefault() is { } unknown)
            throw Invalid($"{unknown} is not a host of the site {site.Name}: see 'sites ls'")
                .WithCause(ErrorCause.HostNotFound, ("host", unknown));
        string[] hosts = [.. site.Hosts.Except(removed).Union(change.AddHosts.Select(ParseHost))];
        return hosts.Length <= MaxHosts ? hosts : throw Invalid($"a site has at most {MaxHosts} hosts");
    }

    private static string ParseFollow(string text)
    {
        if (text.Length == 0)
            return text;
        var name = (text.Split('/', 3) is ["", "ipns", var rest] ? rest : text.Split("://", 2) is ["ipns", var target] ? target : text)
            .TrimEnd('/');
        if (name.Contains('.') && !name.Contains('/'))
            return NamePrefix + ParseHost(name);
        return name.Length <= MaxHostLength && PeerId.TryParse(name, out _, out _)
            ? NamePrefix + name
            : throw Invalid($"\"{Shorten(text)}\" is not a name to follow: give /ipns/k51... or /ipns/example.org, without a path");
    }

    private static string? ToAscii(string host)
    {
        try
        {
            return new IdnMapping().GetAscii(host.ToLowerInvariant());
        }
        catch (ArgumentException)
        {
            return null;
        }
    }

    private static bool IsLabel(string label) => label is { Length: <= MaxLabelLength } and [not '-', ..] and [.., not '-']
        && label.All(static letter => char.IsAsciiLetterLower(letter) || char.IsAsciiDigit(letter) || letter == '-');

    private static ClusterException Invalid(string text) => new(ClusterErrorKind.InvalidArgument, text);
}
