using Ipld;
using Libp2p;
using static System.FormattableString;

namespace Cluster.Model.Configuration;

/// <summary>The type and range of a declared setting.</summary>
/// <param name="Kind">Its form in the file and in a variable.</param>
/// <param name="Values">The valid values, as the manual and errors name them.</param>
/// <param name="Parse">Converts a raw value. It gets the name of the setting for its <see cref="ConfigurationException"/>.</param>
/// <param name="Format">Converts back to a raw value.</param>
internal sealed record SettingType<T>(SettingKind Kind, string Values, Func<object, string, T> Parse, Func<T, object?> Format)
{
    /// <summary>Whether an empty value or 0 counts as absent, and so leaves the setting as it was.</summary>
    public bool IgnoresEmpty { get; init; }

    /// <summary>Whether <see cref="Values"/> lists the only words that are valid.</summary>
    public bool IsChoice { get; init; }
}

/// <summary>The types that declared settings share.</summary>
internal static class SettingTypes
{
    public static SettingType<bool> Flag { get; } =
        new(SettingKind.Boolean, "true or false", static (raw, _) => (bool)raw, static value => value);

    public static SettingType<GoDuration> Duration { get; } =
        Text("0s or more", ParseDuration, static value => value.ToString()) with { IgnoresEmpty = true };

    public static SettingType<string> FilePath { get; } = Text("a path", static (text, _) => text, static value => value);

    public static SettingType<Multiaddr?> Address { get; } = Text(
        "an address",
        static (text, name) => text.Length == 0 ? null : MultiaddrSettings.Parse(text, $"error parsing {name}"),
        static value => value?.ToString() ?? "");

    public static SettingType<IReadOnlyList<Multiaddr>> Addresses { get; } = new(
        SettingKind.TextOrList,
        "one or more addresses",
        static (raw, name) => MultiaddrSettings.Parse((IReadOnlyList<string>)raw, $"error parsing {name}"),
        MultiaddrSettings.ToTexts)
    {
        IgnoresEmpty = true,
    };

    public static SettingType<int> Range(int min, int max) =>
        Number(min, max, Invariant($"{min} to {max}"), static n => (int)n, static n => n);

    public static SettingType<long> AtLeast(long min) =>
        Number(min, long.MaxValue, Invariant($"{min} or more"), static n => n, static n => n);

    /// <summary>Returns the type of one of several words, or of the empty text if none is chosen.</summary>
    public static SettingType<string> Choice(params string[] words)
    {
        var values = $"{string.Join(", ", words[..^1])} or {words[^1]}";
        var type = Text(
            values,
            (text, name) => text.Length == 0 || words.Contains(text)
                ? text
                : throw new ConfigurationException($"{name}: {GoQuote.Quote(text)} is unknown; use {values}"),
            static value => value);
        return type with { IsChoice = true };
    }

    /// <summary>Returns the type of the lower-case names of an enumeration, or of null if none is chosen.</summary>
    public static SettingType<T?> Choice<T>()
        where T : struct, Enum
    {
        var words = Choice([.. Enum.GetNames<T>().Select(static name => name.ToLowerInvariant())]);
        var type = Text<T?>(
            words.Values,
            (text, name) => words.Parse(text, name) is "" ? null : Enum.Parse<T>(text, ignoreCase: true),
            static value => value?.ToString().ToLowerInvariant() ?? "");
        return type with { IsChoice = true };
    }

    /// <summary>Returns a type that is written as a string. Its parser gets the text and the name of the setting.</summary>
    public static SettingType<T> Text<T>(string values, Func<string, string, T> parse, Func<T, string> format) =>
        new(SettingKind.Text, values, (raw, name) => parse((string)raw, name), format);

    /// <summary>Returns the type of a list of strings. Its parser gets an entry, its index and the name of the setting.</summary>
    public static SettingType<IReadOnlyList<string>> List(string values, Func<string, int, string, string> parse) => new(
        SettingKind.List,
        values,
        (raw, name) => [.. ((IReadOnlyList<string>)raw).Select((text, index) => parse(text, index, name))],
        static value => value);

    private static SettingType<T> Number<T>(long min, long max, string values, Func<long, T> narrow, Func<T, long> widen) => new(
        SettingKind.Integer,
        values,
        (raw, name) => raw is long number && number >= min && number <= max
            ? narrow(number)
            : throw new ConfigurationException($"{name} is out of range; use {values}"),
        value => widen(value));

    private static GoDuration ParseDuration(string text, string name) =>
        !GoDuration.TryParse(text, out var duration, out var error) ? throw new ConfigurationException($"error parsing {name}: {error}")
        : duration < GoDuration.Zero ? throw new ConfigurationException($"{name} is negative; use 0s or more")
        : duration;
}
