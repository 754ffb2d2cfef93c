using Cluster.CommandLine;
using Cluster.Contracts.Api.V1;

namespace Cluster.Ctl.Output;

/// <summary>Sites, their versions and denials as tables.</summary>
internal static class SiteOutput
{
    /// <summary>Returns a table, followed by a line for each thing about a site that needs more room than a cell.</summary>
    public static string Format(IReadOnlyCollection<Site> sites) =>
        FormatTable(["SITE", "VERSION", "STYLE", "KEEP", "OWNER", "HOSTS", "URL"], sites.Select(GetCells))
        + ToLines(sites.SelectMany(site => ListRemarks(site).Select(line => $"{site.Name}: {line}")));

    /// <summary>Returns a table, followed by the addresses of the previews, and the warnings about those and the live version.</summary>
    public static string Format(IReadOnlyCollection<SiteVersion> versions, bool isTerminal)
    {
        // Scripts rely on the columns, the long numbers and the notes.
        if (!isTerminal)
            versions = [.. versions.Select(static version => new SiteVersion(version) { ShortNumber = 0, RolledBack = false })];
        string[] titles = ["NO", "VERSION", "STATE", "CID", "PUBLISHED", "BY", "NOTE"];
        var first = isTerminal ? 0 : 1;
        return FormatTable(titles[first..], versions.Select(version => GetCells(version, versions)[first..]))
            + ToLines(versions.SelectMany(version => ListRemarks(version).Select(line => $"{GetShortest(version)}: {line}")));
    }

    /// <summary>Returns the result of a command that has added a version, with the addresses at which readers get it.</summary>
    public static string FormatPublication(Site site, SiteVersion version)
    {
        var (state, links) = version switch
        {
            { Served: true } => ("is live", new[] { site.HostUrl, site.Url }),
            { State: SiteVersionState.Preview } => ("is a preview", [version.NamedUrl, version.Url]),
            { State: SiteVersionState.Live } => ("has its copies, but a newer one is live", []),
            _ => ("is waiting for its copies", Array.Empty<string>()),
        };
        return ToLines([$"Version {version.Number} of {site.Name} {state}: {version.Cid}", .. links.Except([""])]);
    }

    public static string FormatRejection(Site site, SiteVersion version) =>
        ToLines([$"Version {version.Number} of {site.Name} was rejected:", .. version.Errors.Select(static error => "  " + error)]);

    /// <summary>Says what the removal of a site takes away.</summary>
    public static string FormatLoss(Site site)
    {
        var addresses = site.Hosts.Count > 0 ? string.Join(", ", site.Hosts) : site.Url;
        var versions = site.VersionCount == 1 ? "its only version" : $"its {site.VersionCount} versions";
        return ToLines(new[]
        {
            $"The site {site.Name} will go offline{(addresses.Length > 0 ? $" at {addresses}" : "")}, and its settings will be lost.",
            site.VersionCount == 0 ? null : $"The content of {versions} will be unpinned, unless it has other pins.",
            site.IpnsName.Length == 0 ? null : $"Its name {site.IpnsName} will no longer be published.",
        }.OfType<string>());
    }

    public static string Format(IEnumerable<Denial> denials) => FormatTable(
        ["CID", "DENIED", "BY", "REASON"],
        denials.Select(string[] (denial) => [denial.Cid, HumanReadable.Time(denial.CreateTime), OrDash(denial.Author), denial.Reason]));

    private static string[] GetCells(Site site) =>
    [
        site.Name,
        OrDash($"{site.Served?.Number}"),
        site.Style == SiteStyle.Web ? "web" : "ipfs",
        $"{site.Keep}",
        OrDash(site.Owner),
        OrDash(string.Join(',', site.Hosts)),
        site.HostUrl.Length > 0 ? site.HostUrl : site.Url,
    ];

    private static string[] GetCells(SiteVersion version, IEnumerable<SiteVersion> all) =>
    [
        version.ShortNumber > 0 ? $"{version.ShortNumber}" : "-",
        $"{version.Number}",
        version switch
        {
            { Served: true } => "live",
            { State: SiteVersionState.Live } => "kept",
            { Errors.Count: > 0 } => "rejected",
            _ => version.State.ToString().ToLowerInvariant(),
        },
        version.Cid,
        HumanReadable.Time(version.CreateTime),
        OrDash(version.Author),
        string.Join("; ", new[] { GetNote(version, all), version.PreviewName, version.Message.Split('\n')[0] }.Except([""])),
    ];

    private static long GetShortest(SiteVersion version) => version.ShortNumber > 0 ? version.ShortNumber : version.Number;

    private static string GetNote(SiteVersion version, IEnumerable<SiteVersion> all) => version switch
    {
        { Errors: [var first, ..] } => first,
        { RolledBack: true } => "rolled back",
        { Reason.Length: 0, RestoredNumber: > 0 and var number } =>
            $"rollback to {all.Where(other => other.Number == number).Select(GetShortest).FirstOrDefault(number)}",
        _ => version.Reason,
    };

    private static IEnumerable<string> ListRemarks(SiteVersion version) => version switch
    {
        { State: SiteVersionState.Preview } => version.Warnings.Prepend(version.Url).Prepend(version.NamedUrl).Except([""]),
        { Served: true } => version.Warnings,
        _ => [],
    };

    private static IEnumerable<string> ListRemarks(Site site)
    {
        if (site.Latest is { State: SiteVersionState.Waiting } waiting)
            yield return $"version {waiting.Number} is waiting for its copies";
        if (site.Latest is { State: SiteVersionState.Failed } failed)
            yield return $"version {failed.Number} has failed: {failed.Reason}";
        if (site.IpnsName.Length > 0)
            yield return site.IpnsName;
        if (site.Follow.Length > 0)
            yield return $"follows {site.Follow}";
        if (site.NameStatus.Length > 0)
            yield return site.NameStatus;
        foreach (var conflict in site.Conflicts)
            yield return conflict;
    }

    public static string ToLines(IEnumerable<string> lines) =>
        string.Concat(lines.Select(static line => TerminalText.Escape(line) + "\n"));

    public static string OrDash(string text) => text.Length > 0 ? text : "-";

    public static string FormatTable(string[] titles, IEnumerable<string[]> rows) =>
        new Table(ushort.MaxValue, [.. titles.Select((title, i) => new Table.Column(title) { IsOptional = i == titles.Length - 1 })])
            .Format(rows);
}
