namespace Cluster.Model;

/// <summary>Compares strings by their UTF-8 bytes, like Go. UTF-16 sorts characters outside the basic plane differently.</summary>
internal static class Utf8Comparer
{
    public static int Compare(string left, string right)
    {
        var common = left.AsSpan().CommonPrefixLength(right);
        if (common == left.Length || common == right.Length)
            return left.Length.CompareTo(right.Length);
        var (a, b) = (left[common], right[common]);
        return char.IsSurrogate(a) == char.IsSurrogate(b) ? a.CompareTo(b) : char.IsSurrogate(a) ? 1 : -1;
    }
}
