using System.Globalization;

namespace Cluster.Backup;

/// <summary>One of several equal parts of the packs, counted from 1. A pack's name decides, so it is always in the same part.</summary>
public sealed record PackSubset(int Part, int Parts)
{
    public static PackSubset All { get; } = new(1, 1);

    /// <summary>Reads a text such as <c>1/12</c>; null if it is none.</summary>
    public static PackSubset? Parse(string text) => text.Split('/') is [var first, var second]
        && int.TryParse(first, NumberStyles.None, CultureInfo.InvariantCulture, out var part)
        && int.TryParse(second, NumberStyles.None, CultureInfo.InvariantCulture, out var parts) && part >= 1 && part <= parts
            ? new(part, parts)
            : null;

    internal bool Contains(string pack) => Convert.ToUInt32(FileNames.GetHash(pack)[..8], 16) % Parts == Part - 1;
}
