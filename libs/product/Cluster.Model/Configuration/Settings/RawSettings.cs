using System.Text.Json;

namespace Cluster.Model.Configuration;

/// <summary>
/// Values of a component from the file or the environment, before validation. Missing values are Go's zero values. The keys of groups are
/// joined with dots: <c>connection_manager.high_water</c>.
/// </summary>
internal sealed class RawSettings
{
    private readonly Dictionary<string, object?> _values = new(StringComparer.Ordinal);

    public object? this[string path]
    {
        get => _values.GetValueOrDefault(path);
        set => _values[path] = value;
    }

    /// <summary>Compares two values of one setting.</summary>
    public static bool AreEqual(object? value, object? other) => (value, other) switch
    {
        (JsonElement json, JsonElement otherJson) => JsonElement.DeepEquals(json, otherJson),
        (IEnumerable<string> list, IEnumerable<string> otherList) => list.SequenceEqual(otherList),
        (IEnumerable<double> list, IEnumerable<double> otherList) => list.SequenceEqual(otherList),
        (IReadOnlyDictionary<string, string> map, IReadOnlyDictionary<string, string> otherMap) => HaveEqualEntries(map, otherMap),
        (IReadOnlyDictionary<string, IReadOnlyList<string>> map, IReadOnlyDictionary<string, IReadOnlyList<string>> otherMap) =>
            HaveEqualEntries(map, otherMap),
        _ => Equals(value, other),
    };

    /// <summary>Whether a value is one of Go's zero values.</summary>
    public static bool IsEmpty(object? value) =>
        value is null or "" or false or 0L or 0UL or 0d or IReadOnlyCollection<string> { Count: 0 };

    /// <summary>Whether the key or group exists.</summary>
    public bool Has(string path) => _values.ContainsKey(path);

    public string Text(string path) => this[path] as string ?? string.Empty;

    public bool Boolean(string path) => this[path] is true;

    public long Integer(string path) => this[path] is long value ? value : 0;

    public int Int(string path) => (int)Math.Clamp(Integer(path), int.MinValue, int.MaxValue);

    public ulong Unsigned(string path) => this[path] is ulong value ? value : 0;

    public double Float(string path) => this[path] is double value ? value : 0;

    public IReadOnlyList<string>? List(string path) => this[path] as IReadOnlyList<string>;

    public IReadOnlyDictionary<string, string>? Map(string path) => this[path] as IReadOnlyDictionary<string, string>;

    public IReadOnlyDictionary<string, IReadOnlyList<string>>? ListMap(string path) =>
        this[path] as IReadOnlyDictionary<string, IReadOnlyList<string>>;

    /// <summary>Returns the string, or the fallback if it is empty.</summary>
    public string TextOr(string path, string fallback) => Text(path) is { Length: > 0 } text ? text : fallback;

    /// <summary>Returns the number, or the fallback if it is 0.</summary>
    public int IntOr(string path, int fallback) => Int(path) is var value && value != 0 ? value : fallback;

    /// <summary>Returns the duration, or the fallback if it is missing.</summary>
    /// <exception cref="ConfigurationException">The duration is invalid: <c>error parsing component.name: time: invalid duration
    /// …</c>.</exception>
    public GoDuration Duration(string path, string component, GoDuration fallback, string? name = null)
    {
        var text = Text(path);
        if (text.Length == 0)
            return fallback;
        return GoDuration.TryParse(text, out var duration, out var error)
            ? duration
            : throw new ConfigurationException($"error parsing {component}.{name ?? path}: {error}");
    }

    /// <summary>Returns the duration, or 0 if it is invalid.</summary>
    public GoDuration DurationOrZero(string path) => GoDuration.TryParse(Text(path), out var duration, out _) ? duration : GoDuration.Zero;

    private static bool HaveEqualEntries<T>(IReadOnlyDictionary<string, T> map, IReadOnlyDictionary<string, T> other) =>
        map.Count == other.Count && map.All(entry => other.TryGetValue(entry.Key, out var value) && AreEqual(entry.Value, value));
}
