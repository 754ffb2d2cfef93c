namespace Cluster.Model.Configuration;

/// <summary>
/// The declarations of one section, in the order in which they are written. The section fills it in the initializers of its static
/// fields, and has it read, check and write its values.
/// </summary>
/// <param name="fullName">The place of the section in the file, such as <c>api.content</c>.</param>
/// <param name="group">The prefix of the keys in their component, such as <c>console.</c>, if the section is only a group of one.</param>
internal sealed class SettingTable(string fullName, string group = "")
{
    private readonly List<Declaration> _declarations = [];
    private readonly List<Setting> _settings = [];

    /// <summary>The tables of all sections that v1.1.6 lacks.</summary>
    public static IEnumerable<SettingTable> All =>
        [ReplicasSection.Table, KuboSection.Table, MachineSection.Table, ContentApiSection.Table, ConsoleSettings.Table];

    public string FullName => fullName;

    public IReadOnlyList<Declaration> Declarations => _declarations;

    /// <summary>The settings for a <see cref="Schema"/>. The list includes those that are declared later.</summary>
    public IReadOnlyList<Setting> Settings => _settings;

    public Declaration<T> Add<T>(
        string key, SettingType<T> type, T byDefault, string description, OmitWhen omit = OmitWhen.Never, string? defaultText = null)
    {
        var declaration = new Declaration<T>(type, byDefault)
        {
            Setting = new(key, type.Kind, omit) { Choices = type.IsChoice ? type.Values : "" },
            Description = description,
            DefaultText = defaultText,
        };
        _declarations.Add(declaration);
        _settings.Add(declaration.Setting);
        return declaration;
    }

    /// <summary>Returns the values with those replaced that <paramref name="raw"/> has.</summary>
    /// <exception cref="ConfigurationException">A value is invalid.</exception>
    public SettingValues Apply(SettingValues values, RawSettings raw)
    {
        // Like those of v1.1.6, an error names the component without the section around it.
        var component = fullName[(fullName.IndexOf('.', StringComparison.Ordinal) + 1)..];
        foreach (var declaration in _declarations)
        {
            if (raw[group + declaration.Setting.Key] is { } value)
                values = declaration.Apply(values, value, $"{component}.{declaration.Setting.Key}");
        }

        return values;
    }

    /// <summary>Adds the values to <paramref name="raw"/>, and returns that.</summary>
    public RawSettings Write(SettingValues values, RawSettings raw)
    {
        foreach (var declaration in _declarations)
            raw[group + declaration.Setting.Key] = declaration.ToRaw(values);
        return raw;
    }
}
