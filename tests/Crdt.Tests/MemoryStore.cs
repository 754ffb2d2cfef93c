using System.Diagnostics.CodeAnalysis;
using System.Text;

namespace Crdt.Tests;

/// <summary>A store in memory, ordered by bytes; writes are committed immediately.</summary>
internal sealed class MemoryStore : ICrdtTransaction
{
    // Keys are Latin-1 text, whose ordinal order is that of the bytes.
    private Dictionary<string, byte[]> _entries = [];

    public int Count => _entries.Count;

    public MemoryStore Copy() => new() { _entries = new(_entries) };

    public bool TryGet(ReadOnlySpan<byte> key, [NotNullWhen(true)] out byte[]? value) => _entries.TryGetValue(ToText(key), out value);

    public void Put(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value) => _entries[ToText(key)] = value.ToArray();

    public void Delete(ReadOnlySpan<byte> key) => _entries.Remove(ToText(key));

    public IEnumerable<KeyValuePair<byte[], byte[]>> Scan(ReadOnlyMemory<byte> prefix)
    {
        var start = ToText(prefix.Span);
        return _entries.Keys.Where(key => key.StartsWith(start, StringComparison.Ordinal)).Order(StringComparer.Ordinal)
            .Select(key => KeyValuePair.Create(Encoding.Latin1.GetBytes(key), _entries[key])).ToArray();
    }

    private static string ToText(ReadOnlySpan<byte> key) => Encoding.Latin1.GetString(key);
}
