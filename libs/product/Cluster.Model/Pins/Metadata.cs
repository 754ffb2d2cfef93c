using System.Collections;
using System.Diagnostics.CodeAnalysis;

namespace Cluster.Model;

/// <summary>An immutable map of strings, sorted by the UTF-8 bytes of the keys. It is written and stored in this order.</summary>
[SuppressMessage("Naming", "CA1710", Justification = "the field's own name")]
public sealed class Metadata : IReadOnlyDictionary<string, string>, IEquatable<Metadata>
{
    private readonly KeyValuePair<string, string>[] _entries;

    private Metadata(KeyValuePair<string, string>[] sorted) => _entries = sorted;

    public static Metadata Empty { get; } = new([]);

    public int Count => _entries.Length;

    public IEnumerable<string> Keys => _entries.Select(entry => entry.Key);

    public IEnumerable<string> Values => _entries.Select(entry => entry.Value);

    public string this[string key] => TryGetValue(key, out var value) ? value : throw new KeyNotFoundException(key);

    /// <summary>The sorted entries, for writers that must not allocate.</summary>
    public ReadOnlySpan<KeyValuePair<string, string>> Entries => _entries;

    /// <summary>Creates a map. If a key occurs several times, the last value is kept.</summary>
    public static Metadata From(IEnumerable<KeyValuePair<string, string>> entries)
    {
        ArgumentNullException.ThrowIfNull(entries);
        if (entries is Metadata metadata)
            return metadata;
        var list = entries.ToArray();
        if (list.Length == 0)
            return Empty;

        // Stored and replicated metadata is sorted already.
        var inOrder = 1;
        while (inOrder < list.Length && Utf8Comparer.Compare(list[inOrder - 1].Key, list[inOrder].Key) < 0)
            inOrder++;
        if (inOrder == list.Length)
            return new(list);

        var byKey = new Dictionary<string, string>(list.Length, StringComparer.Ordinal);
        foreach (var (key, value) in list)
            byKey[key] = value;
        var sorted = byKey.ToArray();
        Array.Sort(sorted, static (a, b) => Utf8Comparer.Compare(a.Key, b.Key));
        return new(sorted);
    }

    public bool ContainsKey(string key) => TryGetValue(key, out _);

    public bool TryGetValue(string key, [MaybeNullWhen(false)] out string value)
    {
        int low = 0, high = _entries.Length - 1;
        while (low <= high)
        {
            var middle = (low + high) >>> 1;
            switch (Utf8Comparer.Compare(_entries[middle].Key, key))
            {
                case 0:
                    value = _entries[middle].Value;
                    return true;
                case < 0: low = middle + 1; break;
                default: high = middle - 1; break;
            }
        }

        value = null;
        return false;
    }

    public IEnumerator<KeyValuePair<string, string>> GetEnumerator() => ((IEnumerable<KeyValuePair<string, string>>)_entries).GetEnumerator();

    IEnumerator IEnumerable.GetEnumerator() => GetEnumerator();

    public bool Equals(Metadata? other) => other is not null && _entries.AsSpan().SequenceEqual(other._entries);

    public override bool Equals(object? obj) => Equals(obj as Metadata);

    public override int GetHashCode()
    {
        var hash = default(HashCode);
        foreach (var (key, value) in _entries)
        {
            hash.Add(key, StringComparer.Ordinal);
            hash.Add(value, StringComparer.Ordinal);
        }

        return hash.ToHashCode();
    }
}
