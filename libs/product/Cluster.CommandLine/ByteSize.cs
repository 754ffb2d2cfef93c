using System.Globalization;

namespace Cluster.CommandLine;

/// <summary>Sizes as people write them: 500000, 20GB, 1.5 TiB.</summary>
public static class ByteSize
{
    private const string Prefixes = "KMGTP";

    public static bool TryParse(string text, out long bytes)
    {
        bytes = 0;
        var digits = text.TakeWhile(each => char.IsAsciiDigit(each) || each == '.').Count();
        var unit = text[digits..].Trim().ToUpperInvariant();
        var power = unit.Length == 0 ? 0 : Prefixes.IndexOf(unit[0], StringComparison.Ordinal) + 1;
        var factor = (long)Math.Pow(unit is [_, 'I', 'B'] ? 1024 : 1000, power);
        if (!(power == 0 ? unit is "" or "B" : unit[1..] is "" or "B" or "IB")
            || !decimal.TryParse(text[..digits], NumberStyles.AllowDecimalPoint, CultureInfo.InvariantCulture, out var number)
            || number > long.MaxValue / factor)
        {
            return false;
        }

        // Rounded down, a tiny quota would become none.
        bytes = (long)Math.Ceiling(number * factor);
        return true;
    }
}
