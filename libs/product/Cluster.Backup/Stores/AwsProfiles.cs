namespace Cluster.Backup;

/// <summary>The files <c>config</c> and <c>credentials</c> of the AWS tools, as they were at one moment. Immutable.</summary>
internal sealed class AwsProfiles(string? configPath, string? credentialsPath)
{
    public const string Default = "default";

    private static readonly string[] CommentStarts = [" #", " ;", "\t"];

    private readonly (DateTime, DateTime) _writeTimes = (GetWriteTime(configPath), GetWriteTime(credentialsPath));
    private readonly string[] _config = ReadLines(configPath);
    private readonly string[] _credentials = ReadLines(credentialsPath);

    /// <summary>The paths of the files, for messages.</summary>
    public string Locations => $"{configPath ?? "~/.aws/config"} or {credentialsPath ?? "~/.aws/credentials"}";

    public bool HasChanged => _writeTimes != (GetWriteTime(configPath), GetWriteTime(credentialsPath));

    public bool Contains(string name) => _config.Concat(_credentials).Any(line => IsHeaderOf(line, name) == true);

    /// <summary>Returns a setting of a section; null if it has none. The file of credentials wins.</summary>
    public string? Find(string name, string key) => FindInCredentials(name, key) ?? Find(_config, name, key);

    public string? FindInCredentials(string name, string key) => Find(_credentials, name, key);

    /// <summary>Returns the settings of a section without their comments. A nested key is <c>parent.key</c>.</summary>
    internal static IEnumerable<(string Key, string Value)> ReadProfile(IEnumerable<string> lines, string name)
    {
        var (isInside, parent) = (false, string.Empty);
        foreach (var line in lines)
        {
            if (IsHeaderOf(line, name) is { } matches)
            {
                (isInside, parent) = (matches, string.Empty);
            }
            else if (isInside && line.Split(['=', ':'], 2, StringSplitOptions.TrimEntries) is [[not ('#' or ';'), ..] key, var value])
            {
                parent = value.Length == 0 ? key + "." : char.IsWhiteSpace(line[0]) ? parent : string.Empty;
                if (value.Length > 0)
                    yield return (parent + key, value.Split(CommentStarts, StringSplitOptions.TrimEntries)[0]);
            }
        }
    }

    /// <summary>Returns null for a line that begins no section.</summary>
    private static bool? IsHeaderOf(string line, string name)
    {
        if (line.Trim() is not ['[', .. var header])
            return null;
        var section = header.Split(']')[0].Trim();
        return section == name || (section.Split(' ', 2) is ["profile", var profile] && profile.Trim().Trim('"', '\'') == name);
    }

    private static string? Find(string[] lines, string name, string key) =>
        ReadProfile(lines, name).LastOrDefault(setting => setting.Key.Equals(key, StringComparison.OrdinalIgnoreCase)).Value;

    private static DateTime GetWriteTime(string? path) => File.Exists(path) ? File.GetLastWriteTimeUtc(path) : default;

    private static string[] ReadLines(string? path) => File.Exists(path) ? File.ReadAllLines(path) : [];
}
