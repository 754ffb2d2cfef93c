using System.Globalization;

namespace Cluster.Backup;

/// <summary>The packs whose data a verification reads.</summary>
public abstract record PackSubset
{
    public static PackSubset All { get; } = new Fixed(1, 1);

    /// <summary>Reads a text such as <c>1/12</c> or <c>2.5%</c>; null if it is neither.</summary>
    public static PackSubset? Parse(string text, Random random) => text.Split('/') switch
    {
        [var first, var second] when int.TryParse(first, NumberStyles.None, CultureInfo.InvariantCulture, out var part)
            && int.TryParse(second, NumberStyles.None, CultureInfo.InvariantCulture, out var parts) && part >= 1 && part <= parts =>
            new Fixed(part, parts),
        [[.. var number, '%']] when decimal.TryParse(number, NumberStyles.AllowDecimalPoint, CultureInfo.InvariantCulture, out var percent)
            && percent is > 0 and <= 100 => new Sample(percent, random),
        _ => null,
    };

    internal abstract List<Pack> Choose(List<Pack> packs);

    /// <summary>One of several equal parts, counted from 1. A pack's name decides, so it is always in the same part.</summary>
    internal sealed record Fixed(int Part, int Parts) : PackSubset
    {
        public override string ToString() => $"Part {Part} of {Parts}";

        internal override List<Pack> Choose(List<Pack> packs) =>
            packs.FindAll(pack => Convert.ToUInt32(FileNames.GetHash(pack.File!.Name)[..8], 16) % Parts == Part - 1);
    }

    /// <summary>A share of the packs that differs in each run, and has at least one.</summary>
    internal sealed record Sample(decimal Percent, Random Random) : PackSubset
    {
        public override string ToString() => FormattableString.Invariant($"A random {Percent}%");

        internal override List<Pack> Choose(List<Pack> packs) =>
            [.. packs.OrderBy(_ => Random.Next()).Take(Math.Max(1, (int)Math.Ceiling(packs.Count * Percent / 100)))];
    }
}
