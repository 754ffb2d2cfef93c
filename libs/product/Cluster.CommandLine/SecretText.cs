using System.Text.RegularExpressions;

namespace Cluster.CommandLine;

/// <summary>Keeps secrets out of the messages that quote a command line, which end up in CI logs and bug reports.</summary>
public static partial class SecretText
{
    private const string Placeholder = "SECRET";

    /// <summary>Hides the keys, invites and passwords of URLs in a message, wherever the user has typed them.</summary>
    public static string Hide(string text) => UrlPassword().Replace(KeyOrInvite().Replace(text, "${prefix}..."), "${prefix}...@");

    /// <summary>Returns true if a new directory would be named after a key or an invite, which every log would then repeat.</summary>
    public static bool IsMistakenForFolder(string path) => KeyOrInvite().IsMatch(path) && !Directory.Exists(path);

    /// <summary>
    /// Returns the secrets in an argument, each with its replacement. A cluster secret looks like a hash, so it only counts as a whole
    /// value, and keeps four digits by which the user can tell the arguments apart.
    /// </summary>
    internal static IEnumerable<(string Secret, string Shown)> Find(string argument) =>
        KeyOrInvite().Matches(argument).Concat(UrlPassword().Matches(argument)).Select(static match => (match.Value, Hide(match.Value)))
            .Concat(ClusterSecret().Matches(argument).Select(static match => (match.Value, match.Value[..4] + "...")));

    /// <summary>Returns a command line with a placeholder for the value of each secret option.</summary>
    internal static List<string> HideValues(IEnumerable<string> arguments, IEnumerable<Option> options)
    {
        var names = options.Where(static option => option.IsSecret).SelectMany(static option => option.Names).ToHashSet();
        var (shown, isValue) = (new List<string>(), false);
        foreach (var argument in arguments)
        {
            var parts = argument.Split('=', 2);
            var isOption = !isValue && argument.StartsWith('-') && names.Contains(parts[0].TrimStart('-'));
            shown.Add(isValue ? Placeholder : isOption && parts.Length == 2 ? $"{parts[0]}={Placeholder}" : argument);
            isValue = isOption && parts.Length == 1;
        }

        return shown;
    }

    [GeneratedRegex(@"(?<prefix>\bcmk_|\binvite1-)[\w-]{16,}|(?<prefix>(?i:AGE-SECRET-KEY-)|AGE-PLUGIN-|\bwhsec_)[\w+/=-]{32,}")]
    private static partial Regex KeyOrInvite();

    [GeneratedRegex(@"(?<=^|[=\s])[0-9a-fA-F]{64}(?=\s|$)")]
    private static partial Regex ClusterSecret();

    /// <summary>A secret key of AWS may contain slashes. In other URLs, a slash begins the path.</summary>
    [GeneratedRegex(@"(?<prefix>s3://\w+:)\S{1,256}@|(?<prefix>://[^\s/:]*:)[^\s/]+@")]
    private static partial Regex UrlPassword();
}
