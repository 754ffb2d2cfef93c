using Cluster.Ctl.Mirroring;

namespace Cluster.Ctl.Pushing;

/// <summary>Joins and looks up the names of a pushed tree.</summary>
internal static class TreePaths
{
    public static string Join(string directory, string name) => directory.Length == 0 ? name : $"{directory}/{name}";

    /// <summary>Returns the entry with a name among some in ordinal order; null if there is none.</summary>
    public static CachedEntry? Find(this CachedEntry[] entries, string name) =>
        entries.AsSpan().BinarySearch(new NameKey(name)) is >= 0 and var index ? entries[index] : null;

    private readonly record struct NameKey(string Name) : IComparable<CachedEntry>
    {
        public int CompareTo(CachedEntry? other) => string.CompareOrdinal(Name, other?.Name);
    }
}
