namespace Cluster.Web.Rules;

/// <summary>The result of applying a rule of <c>_redirects</c> to a request.</summary>
/// <param name="Line">The line of the rule.</param>
/// <param name="Status">The status of the answer.</param>
/// <param name="IsForced">Whether the rule also applies if a file answers the path.</param>
public abstract record RuleMatch(int Line, int Status, bool IsForced)
{
    /// <summary>A redirect. <paramref name="Location"/> is ready for the header: it is escaped and has the reader's parameters.</summary>
    public sealed record Redirect(int Line, int Status, bool IsForced, string Location) : RuleMatch(Line, Status, IsForced);

    /// <summary>
    /// Another page of the site is sent, with the status 200 or 4xx. <paramref name="Path"/> is decoded, begins with a slash, and has no
    /// empty segments or dots. It is null if the target lies outside the site, and then no page may be sent.
    /// </summary>
    public sealed record Rewrite(int Line, int Status, bool IsForced, string? Path) : RuleMatch(Line, Status, IsForced);
}
