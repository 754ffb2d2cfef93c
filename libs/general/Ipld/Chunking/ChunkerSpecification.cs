using System.Globalization;

namespace Ipld;

/// <summary>Parses the <c>chunker</c> parameter; errors are those of boxo.</summary>
internal static class ChunkerSpecification
{
    private static readonly string TooLarge = string.Create(CultureInfo.InvariantCulture, $"chunker parameters may not exceed the maximum chunk size of {Chunker.MaxChunkSize}");

    public static Func<Stream, Chunker> Parse(string specification)
    {
        if (specification is "" or "default")
        {
            return source => new SizeChunker(source, Chunker.DefaultChunkSize);
        }

        var parts = specification.Split('-');
        return parts[0] switch
        {
            "size" => ParseSize(parts),
            "rabin" => ParseRabin(parts),
            "buzhash" => source => new BuzhashChunker(source),
            _ => throw ImportException.InvalidOption("unrecognized chunker option: " + specification),
        };
    }

    private static Func<Stream, Chunker> ParseSize(string[] parts)
    {
        if (parts.Length != 2)
        {
            throw ImportException.InvalidOption("incorrect chunker string format (expected size-{size})");
        }

        var size = ParseInteger(parts[1]);
        if (size <= 0)
        {
            throw ImportException.InvalidOption("chunker size must be greater than 0");
        }

        ThrowIf(size > Chunker.MaxChunkSize, TooLarge);
        return source => new SizeChunker(source, (int)size);
    }

    private static Func<Stream, Chunker> ParseRabin(string[] parts)
    {
        switch (parts.Length)
        {
            case 1:
                return source => new RabinChunker(source, Chunker.DefaultChunkSize);
            case 2:
                var size = ParseInteger(parts[1]);
                ThrowIf((long)((float)size * 1.5f) > Chunker.MaxChunkSize, TooLarge);
                return source => new RabinChunker(source, size);
            case 4:
                var min = ParseLabelled(parts[1], "min", "first label must be min");
                ThrowIf(min < 16, "rabin min must be greater than 16");
                var average = ParseLabelled(parts[2], "avg", "second label must be avg");
                var max = ParseLabelled(parts[3], "max", "final label must be max");
                ThrowIf(min >= average, "incorrect format: rabin-min must be smaller than rabin-avg");
                ThrowIf(average >= max, "incorrect format: rabin-avg must be smaller than rabin-max");
                ThrowIf(max > Chunker.MaxChunkSize, TooLarge);
                return source => new RabinChunker(source, min, average, max);
            default:
                throw ImportException.InvalidOption("incorrect format (expected 'rabin' 'rabin-[avg]' or 'rabin-[min]-[avg]-[max]'");
        }
    }

    private static long ParseLabelled(string part, string label, string wrongLabel)
    {
        var labelled = part.Split(':');
        ThrowIf(labelled.Length > 1 && labelled[0] != label, wrongLabel);
        return ParseInteger(labelled[^1]);
    }

    // Go's strconv.Atoi: an optional sign and decimal digits, 64 bits.
    private static long ParseInteger(string text)
    {
        var digits = text.StartsWith('-') || text.StartsWith('+') ? text.AsSpan(1) : text;
        if (digits.IsEmpty || digits.ContainsAnyExceptInRange('0', '9'))
        {
            throw ImportException.InvalidOption($"strconv.Atoi: parsing {GoQuote.Quote(text)}: invalid syntax");
        }

        return long.TryParse(text, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out var value)
            ? value
            : throw ImportException.InvalidOption($"strconv.Atoi: parsing {GoQuote.Quote(text)}: value out of range");
    }

    private static void ThrowIf(bool condition, string message)
    {
        if (condition)
        {
            throw ImportException.InvalidOption(message);
        }
    }
}
