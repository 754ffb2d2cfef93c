using System.Text;
using Cluster.Pinset.Keys;

namespace Cluster.Pinset.SystemRecords;

/// <summary>Keys of the <see cref="ListIndex"/>. Times are microseconds since 1970.</summary>
internal static class ListKeys
{
    internal const byte Kind = (byte)'L';

    /// <summary>The widths of the periods that have a count, in bits: 65 ms, 17 s, 72 min and 13 days.</summary>
    internal static ReadOnlySpan<byte> PeriodBits => [16, 24, 32, 40];

    /// <summary>Returns the prefix of all keys. As a key, it has the position up to which the index is built.</summary>
    internal static byte[] GetPrefix(byte generation) => [(byte)(StateKeys.Generation0 + generation), Kind];

    /// <summary>Returns the key of the number of rows that the build has passed (8 bytes, little-endian). No name has 0xFF.</summary>
    internal static byte[] GetBuiltRows(byte generation) => [.. GetPrefix(generation), 0xFF];

    /// <summary>scope, term, time, key of the pin or request without its first byte → nothing.</summary>
    internal static KeyBuilder BeginTerm(this KeyBuilder key, byte generation, ListScope scope, ListTerm term) =>
        key.BeginScope(generation, scope).Add(0).AddNumber((ulong)(term.Hash >> 64)).AddNumber((ulong)term.Hash);

    /// <summary>scope, width, start of a period → number of its entries (8 bytes, little-endian).</summary>
    internal static KeyBuilder BeginPeriods(this KeyBuilder key, byte generation, ListScope scope, byte bits) =>
        key.BeginScope(generation, scope).Add(bits);

    internal static long GetPeriod(long time, byte bits) => time >> bits << bits;

    private static KeyBuilder BeginScope(this KeyBuilder key, byte generation, ListScope scope) =>
        key.Begin(generation, Kind).AddName(Encoding.UTF8.GetBytes(scope.Owner)).Add((byte)(scope.IsInPinset ? 1 : 0));
}
