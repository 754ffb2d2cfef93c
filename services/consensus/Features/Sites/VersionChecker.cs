using Cluster.Consensus.Copies;
using Cluster.Hosting;
using Cluster.Hosting.Workers;
using Cluster.Model.PinningService;
using Cluster.Pinset.SystemRecords;
using Cluster.Web;
using Cluster.Web.Checks;
using Ipld;
using Libp2p;

namespace Cluster.Consensus.Sites;

/// <summary>Runs a <see cref="SiteCheck"/> on the blocks that the holders of a version have. Thread-safe.</summary>
internal sealed class VersionChecker(ClusterBlockReader blocks, TimeProvider timeProvider)
{
    private const string Unchecked = "the content was not checked, because only peers of v1.1.6 hold it";
    private const string Unfinished = "the check of targets and symbolic links was not finished";
    private const string BrokenRoutes = "because of these errors, the style ipfs answers 500 for every path that does not exist";

    /// <summary>It is longer than one call may take, so that a silent holder leaves time for the next one.</summary>
    private static readonly TimeSpan RulesTimeout = TimeSpan.FromSeconds(45);

    /// <summary>The time that is spent on warnings. A larger site goes live with those that were found until then.</summary>
    private static readonly TimeSpan ContentTimeout = TimeSpan.FromSeconds(10);

    /// <summary>A client waits for the check of a new style.</summary>
    private static readonly TimeSpan StyleTimeout = TimeSpan.FromSeconds(5);

    private readonly ExpiringCache<PinningRequestId, string> _obstacles = new(TimeSpan.FromMinutes(2), timeProvider);

    /// <summary>Returns why the local peer could not check a version a moment ago; null if it has not failed to.</summary>
    public string? FindObstacle(SiteVersion version) => _obstacles.TryGet(version.Id, out var obstacle) ? obstacle : null;

    /// <summary>Returns a waiting version as ready or as rejected. Returns null if its rule files cannot be read at the moment.</summary>
    public async Task<SiteVersion?> CheckAsync(
        Site site, SiteVersion version, IReadOnlyList<PeerId> holders, CancellationToken cancellationToken)
    {
        // A version that cannot be rejected is checked for the style in which it will be served, which an older peer does not record.
        var style = GetStyle(version.SkipsBadRules ? site.HasWebStyle : version.HasWebStyle);
        var hasOnlyOlderHolders = false;
        var check = CreateCheck(version, style, holders, () => hasOnlyOlderHolders = true);
        if (await TryAsync(check.CheckRulesAsync, RulesTimeout, cancellationToken) is { } obstacle)
        {
            if (hasOnlyOlderHolders)
                return version with { HadCopies = true, Warnings = Unchecked };
            _obstacles.Set(version.Id, $"it cannot be checked, because {obstacle}", timeProvider.GetTimestamp());
            return null;
        }

        if (check.Findings.HasErrors && !version.SkipsBadRules)
        {
            var errors = check.Findings.Kept.Where(static finding => finding.IsError);
            var warnings = Describe(check.Findings).Skip(errors.Count());
            return version with { Errors = string.Join('\n', errors), Warnings = string.Join('\n', warnings) };
        }

        var stopped = await TryAsync(token => check.CheckContentAsync(IsHost, token), ContentTimeout, cancellationToken);
        var lines = DescribeServed(check.Findings, style);
        if (stopped is not null)
            lines.Add($"{Unfinished}, because {stopped}");
        return version with { HadCopies = true, Warnings = string.Join('\n', lines) };

        // The domains of the gateways are not known here, so any NAME.DOMAIN may be a host.
        bool IsHost(string host) => site.Hosts.Contains(host) || host.StartsWith(site.Name + ".", StringComparison.Ordinal);
    }

    /// <summary>Returns what is wrong with the rule files of a version in the present style of its site.</summary>
    public async Task<List<string>> CheckStyleAsync(
        Site site, SiteVersion version, IReadOnlyList<PeerId> holders, CancellationToken cancellationToken)
    {
        var style = GetStyle(site.HasWebStyle);
        var check = CreateCheck(version, style, holders, null);
        return await TryAsync(check.CheckRulesAsync, StyleTimeout, cancellationToken) is { } obstacle
            ? [$"the live version was not checked for this style, because {obstacle}"]
            : DescribeServed(check.Findings, style);
    }

    private static SiteStyle GetStyle(bool isWeb) => isWeb ? SiteStyle.Web : SiteStyle.Ipfs;

    private static List<string> Describe(FindingList findings)
    {
        List<string> lines = [.. findings.Kept.Select(static finding => finding.ToString())];
        if (findings.Count > lines.Count)
            lines.Add($"further findings that are not shown: {findings.Count - lines.Count}");
        return lines;
    }

    /// <summary>Describes the findings of a version that is served in spite of its errors.</summary>
    private static List<string> DescribeServed(FindingList findings, SiteStyle style) =>
        findings.HasErrors && style == SiteStyle.Ipfs ? [.. Describe(findings), BrokenRoutes] : Describe(findings);

    private SiteCheck CreateCheck(SiteVersion version, SiteStyle style, IReadOnlyList<PeerId> holders, Action? onOnlyOlderHolders)
    {
        return new(version.Cid, style, ReadAsync);

        async Task<byte[]> ReadAsync(Cid cid, CancellationToken cancellationToken)
        {
            var read = await blocks.ReadOneAsync(new(version.Cid, cid), new() { Peers = holders }, cancellationToken);
            if (read.Outcome == BlockOutcome.Found)
                return read.Data.ToByteArray();
            if (holders.Count > 0 && read.Misses.All(static miss => miss.Kind == BlockMissKind.Unsupported))
                onOnlyOlderHolders?.Invoke();
            throw new ClusterException(ClusterErrorKind.Unavailable, $"no holder delivers the block {cid}");
        }
    }

    /// <summary>Runs a part of a check. Returns why it did not finish, or null if it did.</summary>
    private async Task<string?> TryAsync(Func<CancellationToken, Task> part, TimeSpan timeout, CancellationToken cancellationToken)
    {
        using var deadline = new Deadline(timeout, timeProvider, cancellationToken);
        try
        {
            await part(deadline.Token);
            return null;
        }
        catch (ClusterException error) when (error.Kind == ClusterErrorKind.Unavailable)
        {
            return error.Message;
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            return $"reading its blocks took more than {timeout.TotalSeconds} seconds";
        }
    }
}
