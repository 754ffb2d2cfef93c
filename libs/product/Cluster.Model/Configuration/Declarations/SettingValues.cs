using System.Collections.Immutable;

namespace Cluster.Model.Configuration;

/// <summary>The values of the declared settings of one section. Immutable.</summary>
internal sealed class SettingValues
{
    // It lacks the settings that have their defaults, so that equal sections have equal entries.
    private readonly ImmutableDictionary<Declaration, object?> _changed;

    private SettingValues(ImmutableDictionary<Declaration, object?> changed) => _changed = changed;

    public static SettingValues Defaults { get; } = new(ImmutableDictionary<Declaration, object?>.Empty);

    public T Get<T>(Declaration<T> setting) => _changed.TryGetValue(setting, out var value) ? (T)value! : setting.Default;

    public SettingValues With<T>(Declaration<T> setting, T value) =>
        new(Equals(value, setting.Default) ? _changed.Remove(setting) : _changed.SetItem(setting, value));

    public override bool Equals(object? obj) =>
        obj is SettingValues other && _changed.Count == other._changed.Count && _changed.All(other._changed.Contains);

    public override int GetHashCode() => _changed.Count;
}
