namespace Cluster.Web.Rules;

/// <summary>The limits of <c>_redirects</c> and <c>_headers</c>. They bound the work that a site can cause for each request.</summary>
public static class RuleLimits
{
    /// <summary>The most rules of a file in the style <c>web</c>.</summary>
    public const int MaxRules = 5_000;

    /// <summary>The most rules that may have a placeholder or an asterisk. Each request is compared with all of these.</summary>
    public const int MaxPatternRules = 500;

    /// <summary>The most placeholders and parameters of a rule, and the most uses of them in its target.</summary>
    public const int MaxPlaceholders = 32;

    /// <summary>The most headers under one path.</summary>
    public const int MaxHeadersOfPath = 100;

    /// <summary>The longest value of a header. Proxies refuse responses with much longer ones.</summary>
    public const int MaxHeaderLength = 8 * 1024;

    /// <summary>The largest rule file. To have a larger one refused, a caller need only pass the parser one byte more than this.</summary>
    public static int MaxBytes(SiteStyle style) => style == SiteStyle.Web ? 512 * 1024 : 64 * 1024;
}
