namespace Cluster.Model.Configuration;

/// <summary>Type of a setting in JSON and in environment variables.</summary>
internal enum SettingKind
{
    Text,
    Boolean,
    Integer,
    Unsigned,
    Float,

    /// <summary>An array of strings.</summary>
    List,

    /// <summary>A string or an array of strings.</summary>
    TextOrList,

    /// <summary>An object with string values.</summary>
    Map,

    /// <summary>An object whose values are arrays of strings.</summary>
    ListMap,

    /// <summary>An array of numbers.</summary>
    Floats,

    /// <summary>An object with settings.</summary>
    Group,

    /// <summary>Any JSON, kept unchanged.</summary>
    Json,
}

/// <summary>Condition under which a setting is omitted from the written file.</summary>
internal enum OmitWhen
{
    Never,

    /// <summary>If it is empty, 0 or false.</summary>
    WhenEmpty,

    /// <summary>If it has its default value.</summary>
    WhenDefault,

    /// <summary>Always: the setting is only read.</summary>
    Always,
}

/// <summary>A setting of a component of <c>service.json</c>.</summary>
internal sealed record Setting(string Key, SettingKind Kind, OmitWhen Hidden = OmitWhen.Never)
{
    /// <summary>The settings of a <see cref="SettingKind.Group"/>.</summary>
    public IReadOnlyList<Setting> Members { get; init; } = [];

    /// <summary>The words of a setting that takes only fixed ones, such as "open or keys"; otherwise empty.</summary>
    public string Choices { get; init; } = string.Empty;

    /// <summary>Name of the group's type in Go, for error texts.</summary>
    public string GoType { get; init; } = string.Empty;

    /// <summary>Whether the value is displayed as <c>XXX_hidden_XXX</c>.</summary>
    public bool Secret { get; init; }

    /// <summary>Name of the field in Go, for error texts of environment variables.</summary>
    public string GoField => string.Concat(Key.Split('_').Select(Word));

    /// <summary>Last part of the name of the environment variable.</summary>
    public string EnvironmentName => Key.Replace("_", string.Empty, StringComparison.Ordinal).ToUpperInvariant();

    private static string Word(string word) => word switch
    {
        "id" => "ID",
        "http" or "https" or "ssl" or "cors" or "ipfs" or "mdns" or "ttl" or "gc" or "wal" or "l0" => word.ToUpperInvariant(),
        "" => string.Empty,
        _ => char.ToUpperInvariant(word[0]) + word[1..],
    };
}

/// <summary>The settings of a component in the order in which they are written.</summary>
internal sealed record Schema(string Section, string Name, string EnvironmentPrefix, string GoType, IReadOnlyList<Setting> Settings)
{
    /// <summary>Whether the settings are members of the section itself, which has no components.</summary>
    public bool IsTopLevel => Section == Name;

    /// <summary>The place of the component in the file, such as <c>api.restapi</c>.</summary>
    public string FullName => IsTopLevel ? Name : $"{Section}.{Name}";

    /// <summary>Returns the environment variable for one of the paths.</summary>
    public string GetVariable(string path) =>
        $"{EnvironmentPrefix}_{path.Replace("_", string.Empty, StringComparison.Ordinal).Replace('.', '_').ToUpperInvariant()}";

    /// <summary>Returns the keys of all settings; those of groups are joined with dots.</summary>
    public IEnumerable<string> GetPaths() => GetPaths(Settings, string.Empty);

    private static IEnumerable<string> GetPaths(IReadOnlyList<Setting> settings, string group) => settings.SelectMany(setting =>
        setting.Kind == SettingKind.Group ? GetPaths(setting.Members, group + setting.Key + ".") : [group + setting.Key]);
}
