using System.Globalization;
using Cluster.CommandLine;
using Cluster.Contracts.Api.V1;
using Google.Protobuf.WellKnownTypes;

namespace Cluster.Ctl.Output;

/// <summary>Sites, their versions and denials as tables.</summary>
internal static class SiteOutput
{
    /// <summary>Returns a table, followed by a line for each thing about a site that needs more room than a cell.</summary>
    public static string Format(IReadOnlyCollection<Site> sites) =>
        FormatTable(["SITE", "VERSION", "KEEP", "OWNER", "HOSTS", "URL"], sites.Select(GetCells))
        + string.Concat(sites.SelectMany(site => ListRemarks(site).Select(line => TerminalText.Escape($"{site.Name}: {line}") + "\n")));

    public static string Format(IEnumerable<SiteVersion> versions) =>
        FormatTable(["VERSION", "STATE", "CID", "PUBLISHED", "BY", "NOTE"], versions.Select(GetCells));

    public static string Format(IEnumerable<Denial> denials) => FormatTable(
        ["CID", "DENIED", "BY", "REASON"],
        denials.Select(string[] (denial) => [denial.Cid, FormatTime(denial.CreateTime), OrDash(denial.Author), denial.Reason]));

    private static string[] GetCells(Site site) =>
        [site.Name, OrDash($"{site.Served?.Number}"), $"{site.Keep}", OrDash(site.Owner), OrDash(string.Join(',', site.Hosts)), site.Url];

    private static string[] GetCells(SiteVersion version) =>
    [
        $"{version.Number}",
        version.Served ? "served" : version.State.ToString().ToLowerInvariant(),
        version.Cid,
        FormatTime(version.CreateTime),
        OrDash(version.Author),
        version.Reason.Length == 0 && version.RestoredNumber > 0 ? $"rollback to {version.RestoredNumber}" : version.Reason,
    ];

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

    private static string OrDash(string text) => text.Length > 0 ? text : "-";

    private static string FormatTime(Timestamp time) => time.ToDateTime().ToString("s", CultureInfo.InvariantCulture) + "Z";

    private static string FormatTable(string[] titles, IEnumerable<string[]> rows) =>
        new Table(ushort.MaxValue, [.. titles.Select((title, i) => new Table.Column(title) { IsOptional = i == titles.Length - 1 })])
            .Format(rows);
}
