namespace Cluster.Model.PinLists;

/// <summary>The lines of a list do not tell its <see cref="PinListFormat"/>. Each client adds how its user can give that.</summary>
public sealed class UnclearFormatException(int line, string reason)
    : FormatException(FormattableString.Invariant($"line {line}: {reason}"));
