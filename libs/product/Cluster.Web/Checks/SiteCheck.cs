using Cluster.Web.Routing;
using Cluster.Web.Rules;
using Ipld;

namespace Cluster.Web.Checks;

/// <summary>
/// Finds out whether the content of a site can work, with the parsers and the router of the gateway. Only <see cref="CheckRulesAsync"/>
/// finds errors, and they depend on nothing but the content and the style, so all peers come to the same verdict. Not thread-safe.
/// </summary>
public sealed class SiteCheck
{
    private readonly Cid _root;
    private readonly SiteStyle _style;
    private readonly CheckedContent _content;
    private HeaderRules _headers = HeaderRules.None;

    /// <param name="root">The root of the site.</param>
    /// <param name="style">The style in which it will be served.</param>
    /// <param name="readBlock">Returns the verified bytes of a block. Its exceptions reach the caller of the check.</param>
    public SiteCheck(Cid root, SiteStyle style, Func<Cid, CancellationToken, Task<byte[]>> readBlock) =>
        (_root, _style, _content) = (root, style, new CheckedContent(root, readBlock));

    public FindingList Findings { get; } = new();

    /// <summary>Reads the rule files.</summary>
    public async Task CheckRulesAsync(CancellationToken cancellationToken)
    {
        if (await ReadRuleFileAsync(RedirectRules.FileName, cancellationToken) is { } redirects)
        {
            _content.Redirects = RedirectRules.Parse(redirects, _style);
            Findings.AddRange(_content.Redirects.Findings);
        }

        if (_style == SiteStyle.Ipfs)
        {
            if (await HasEntryAsync(HeaderRules.FileName, cancellationToken))
                Findings.AddWarning(HeaderRules.FileName, 0, "the file has no effect, because the site has the style ipfs");
        }
        else if (await ReadRuleFileAsync(HeaderRules.FileName, cancellationToken) is { } headers)
        {
            _headers = HeaderRules.Parse(headers);
            Findings.AddRange(_headers.Findings);
        }
    }

    /// <summary>
    /// Adds warnings about the front page, the rules, symbolic links and links in pages. It follows <see cref="CheckRulesAsync"/>. It may
    /// read thousands of blocks, and what it has found stays valid if it is cancelled.
    /// </summary>
    /// <param name="isHost">Returns whether readers can reach the site under a host name.</param>
    /// <param name="cancellationToken">Ends the check.</param>
    public async Task CheckContentAsync(Func<string, bool> isHost, CancellationToken cancellationToken)
    {
        var front = new RouteRequest(_root, "/", _style) { AppliesRules = true };
        var answer = await _content.RouteAsync(known => SiteRouter.FindPage(front, known), cancellationToken);
        if (answer is ListingRoute)
            Findings.AddWarning(SiteRouter.IndexName, 0, "the file is missing, so the front page of the site is a list of its files");
        else if (answer is ErrorRoute { Status: 404 } or FileRoute { Status: 404 })
            Findings.AddWarning(SiteRouter.IndexName, 0, "the file is missing, so the front page of the site answers 404");

        WarnOfOtherHosts(RedirectRules.FileName, _content.Redirects.Rules.Select(static rule => (rule.Line, rule.From)), isHost);
        WarnOfOtherHosts(HeaderRules.FileName, _headers.Patterns, isHost);
        await new TargetCheck(front, _content, Findings).RunAsync(cancellationToken);
        await new IndexRuleCheck(front, _content, _headers, Findings).RunAsync(cancellationToken);
        foreach (var name in ForeignRules.FileNames)
            await WarnOfForeignRulesAsync(name, cancellationToken);
        var letterCase = new LetterCaseCheck(front, _content, Findings);
        await new LinkSearch(_style, _content, Findings, letterCase.Add).RunAsync(cancellationToken);
        await letterCase.RunAsync(cancellationToken);
    }

    private async Task WarnOfForeignRulesAsync(string name, CancellationToken cancellationToken)
    {
        try
        {
            if (await _content.FindAsync(walk => walk.Follow(walk.Root, name), cancellationToken) is { Node.IsFile: true } file
                && ForeignRules.HasRules(await _content.ReadFileAsync(file.Cid, ForeignRules.MaxBytes, cancellationToken)))
            {
                Findings.AddWarning(name, 0, ForeignRules.Warning);
            }
        }
        catch (Exception error) when (error is InvalidDataException or IpldDecodeException)
        {
            Findings.AddWarning(name, 0, $"the file is malformed: {Finding.Quote(error.Message)}");
        }
    }

    private void WarnOfOtherHosts(string file, IEnumerable<(int Line, PathPattern Pattern)> patterns, Func<string, bool> isHost)
    {
        foreach (var (line, pattern) in patterns)
        {
            if (pattern.Host is { } host && !isHost(host))
                Findings.AddWarning(file, line, $"the rule has no effect until {Finding.Quote(host)} is a host of the site");
        }
    }

    private async Task<bool> HasEntryAsync(string name, CancellationToken cancellationToken) =>
        await _content.FindAsync(walk => walk.FindChild(walk.Root, name), cancellationToken) is not null;

    private async Task<byte[]?> ReadRuleFileAsync(string name, CancellationToken cancellationToken)
    {
        if (!await HasEntryAsync(name, cancellationToken))
            return null;
        if (await _content.FindAsync(walk => walk.Follow(walk.Root, name), cancellationToken) is not { Node.IsFile: true } file)
        {
            Findings.AddError(name, 0, "this must be a file, but it is a directory or a symbolic link that leads to no file of the site");
            return null;
        }

        try
        {
            return await _content.ReadFileAsync(file.Cid, RuleLimits.MaxBytes(_style) + 1, cancellationToken);
        }
        catch (Exception error) when (error is InvalidDataException or IpldDecodeException)
        {
            Findings.AddError(name, 0, $"the file is malformed: {Finding.Quote(error.Message)}");
            return null;
        }
    }
}
