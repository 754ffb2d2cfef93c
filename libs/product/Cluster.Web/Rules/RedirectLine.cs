using System.Globalization;
using Cluster.Model;

namespace Cluster.Web.Rules;

/// <summary>Parses one line of <c>_redirects</c>.</summary>
internal static class RedirectLine
{
    private const int DefaultStatus = 301;

    /// <summary>Returns null, and says what is wrong, if the line is unusable.</summary>
    public static RedirectRule? Parse(int line, string text, SiteStyle style, out string problem)
    {
        var words = text.Split((char[]?)null, StringSplitOptions.RemoveEmptyEntries);
        if (style == SiteStyle.Web)
            words = [.. words.TakeWhile(static word => !word.StartsWith('#'))];
        var parameterCount = style == SiteStyle.Web ? words.Skip(1).TakeWhile(IsAssignment).Count() : 0;
        var rest = words[(1 + parameterCount)..];
        problem = (style == SiteStyle.Web ? FindWebProblem(words, parameterCount, rest) : FindIpfsProblem(rest)) ?? "";
        if (problem.Length > 0 || PathPattern.Parse(words[0], style, out problem) is not { } from)
            return null;

        var parameters = words.Skip(1).Take(parameterCount).Select(UrlText.ReadParameter).ToArray();
        var placeholders = parameters.Select(static parameter => RedirectRule.FindPlaceholder(parameter.Value)).OfType<string>();
        if (RuleTarget.Parse(rest[0], from.Placeholders.Concat(placeholders), out problem) is not { } to)
            return null;

        var (status, isForced) = rest.Length > 1 ? ReadStatus(rest[1]) : (DefaultStatus, false);
        var rule = new RedirectRule(line, from, parameters, to, status, isForced);
        problem = FindStatusProblem(rule, rest[^1], style) ?? "";
        return problem.Length > 0 ? null : rule;
    }

    private static bool IsAssignment(string word) => !RuleTarget.IsTarget(word) && word.IndexOf('=', StringComparison.Ordinal) > 0;

    private static string? FindWebProblem(string[] words, int parameterCount, string[] rest)
    {
        if (words.Any(static word => TextFileDecoder.IsGarbled(word)))
            return RuleText.NotUtf8;
        if (rest.Skip(1).FirstOrDefault(IsAssignment) is { } condition)
            return $"the condition {Finding.Quote(UrlText.Cut(condition, '=').Before)} is not supported";
        if (parameterCount > RuleLimits.MaxPlaceholders)
            return $"the rule has more than {RuleLimits.MaxPlaceholders} parameters";
        return rest.Length is 1 or 2 ? null : "this is not a rule. Write it as FROM [name=:value] TO [STATUS[!]], with %20 for a space";
    }

    private static string? FindIpfsProblem(string[] rest) =>
        rest.Length is 1 or 2 ? null : "this is not a rule of the style ipfs. Write it as FROM TO [STATUS], with nothing after it";

    /// <summary>The status is 0 if the word is not a number.</summary>
    private static (int Status, bool IsForced) ReadStatus(string word)
    {
        var isForced = word.EndsWith('!');
        var isNumber = int.TryParse(isForced ? word[..^1] : word, NumberStyles.None, CultureInfo.InvariantCulture, out var status);
        return (isNumber ? status : 0, isForced);
    }

    private static string? FindStatusProblem(RedirectRule rule, string word, SiteStyle style)
    {
        var isError = style == SiteStyle.Web ? rule.Status is >= 400 and < 500 : rule.Status is 404 or 410 or 451;
        if (!isError && rule.Status is not (200 or 301 or 302 or 303 or 307 or 308))
        {
            var errors = style == SiteStyle.Web ? "or one from 400 to 499" : "404, 410 or 451";
            return $"the status {Finding.Quote(word)} is not supported. Use 200, 301, 302, 303, 307, 308, {errors}";
        }

        if (style == SiteStyle.Ipfs)
            return rule.IsForced ? "the style ipfs has no forced rules. Remove the !, or give the site the style web" : null;
        return rule.To.Host is null || rule.IsRedirect ? null : "proxying to another server is not supported. Redirect with 302 instead";
    }
}
