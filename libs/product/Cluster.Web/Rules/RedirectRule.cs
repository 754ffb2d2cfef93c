namespace Cluster.Web.Rules;

/// <summary>A usable line of <c>_redirects</c>.</summary>
/// <param name="Line">The line in the file.</param>
/// <param name="From">The paths to which the rule applies.</param>
/// <param name="Parameters">The parameters that a request must have. A value is a placeholder if it begins with a colon.</param>
/// <param name="To">The target.</param>
/// <param name="Status">The status of the answer.</param>
/// <param name="IsForced">Whether the rule also applies to a path that a file answers.</param>
internal sealed record RedirectRule(
    int Line, PathPattern From, IReadOnlyList<(string Name, string Value)> Parameters, RuleTarget To, int Status, bool IsForced)
{
    public bool IsRedirect => Status is >= 300 and < 400;

    public static string? FindPlaceholder(string parameterValue) => parameterValue is [':', _, ..] ? parameterValue[1..] : null;
}
