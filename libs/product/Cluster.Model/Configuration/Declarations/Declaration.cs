namespace Cluster.Model.Configuration;

/// <summary>All that is known about one of the settings that v1.1.6 lacks.</summary>
internal abstract class Declaration
{
    public required Setting Setting { get; init; }

    /// <summary>What the setting does, in Markdown for <c>docs/reference/configuration.md</c>.</summary>
    public required string Description { get; init; }

    /// <summary>The default as the manual explains it; null if the value says it all.</summary>
    public string? DefaultText { get; init; }

    public abstract string Values { get; }

    /// <summary>Returns the values with this setting replaced by a raw value from the file or a variable.</summary>
    /// <exception cref="ConfigurationException">The value is invalid.</exception>
    public abstract SettingValues Apply(SettingValues values, object raw, string name);

    public abstract object? ToRaw(SettingValues values);
}

/// <summary>A declaration with its type and default.</summary>
internal sealed class Declaration<T>(SettingType<T> type, T byDefault) : Declaration
{
    public T Default => byDefault;

    public override string Values => type.Values;

    public override SettingValues Apply(SettingValues values, object raw, string name) =>
        type.IgnoresEmpty && RawSettings.IsEmpty(raw) ? values : values.With(this, type.Parse(raw, name));

    public override object? ToRaw(SettingValues values) => type.Format(values.Get(this));
}
