using Cluster.Model;
using Ipld;

namespace Cluster.CommandLine;

/// <summary>Options and arguments taken apart with the rules and complaints of Go's package <c>flag</c>.</summary>
internal sealed class ParsedOptions
{
    private readonly Dictionary<Option, List<string>> _given = [];
    private readonly IReadOnlyList<Option> _options;

    private ParsedOptions(IReadOnlyList<Option> options) => _options = options;

    public List<string> Arguments { get; } = [];

    /// <summary>The error in the command line, or null.</summary>
    public string? Error { get; private set; }

    /// <summary>The same error in a user's words, with advice; null if the error is the option <see cref="Unknown"/>.</summary>
    public string? Explanation { get; private set; }

    /// <summary>Index and name of the first unknown option; null if all are known. Behind an argument such an option is no error.</summary>
    public (int Index, string Name)? Unknown { get; private set; }

    /// <param name="options">The known options.</param>
    /// <param name="arguments">The command line, without the command's name.</param>
    /// <param name="mixed">Whether known options may follow arguments. An unknown one there counts as an argument.</param>
    /// <param name="environment">For options with a variable.</param>
    public static ParsedOptions Parse(
        IReadOnlyList<Option> options, IReadOnlyList<string> arguments, bool mixed, IReadOnlyDictionary<string, string> environment)
    {
        var parsed = new ParsedOptions(options);
        foreach (var option in options)
        {
            if (option.Environment.Length > 0 && environment.TryGetValue(option.Environment, out var value) && value.Length > 0)
                parsed._given[option] = [value];
        }

        parsed.Read(arguments, mixed);
        return parsed;
    }

    public bool Contains(string name) => Find(name) is not null;

    public bool IsGiven(string name) => Find(name) is { } option && _given.ContainsKey(option);

    public string Value(string name) => Find(name) is not { } option ? string.Empty
        : _given.TryGetValue(option, out var values) ? values[^1]
        : option.Default;

    public IReadOnlyList<string> Values(string name) => Find(name) is { } option && _given.TryGetValue(option, out var values) ? values : [];

    private Option? Find(string name) => _options.FirstOrDefault(option => option.Names.Contains(name));

    private void Read(IReadOnlyList<string> arguments, bool mixed)
    {
        // A value from the environment gives way to the command line.
        var fromCommandLine = new HashSet<Option>();
        for (var i = 0; i < arguments.Count; i++)
        {
            var argument = arguments[i];
            if (argument == "--")
            {
                Arguments.AddRange(arguments.Skip(Arguments.Count == 0 ? i + 1 : i));
                return;
            }

            if (argument.Length < 2 || argument[0] != '-')
            {
                Arguments.Add(argument);
                if (mixed)
                    continue;
                Arguments.AddRange(arguments.Skip(i + 1));
                return;
            }

            var name = argument[(argument[1] == '-' ? 2 : 1)..];
            var equals = name.IndexOf('=', StringComparison.Ordinal);
            var value = equals < 0 ? null : name[(equals + 1)..];
            name = equals < 0 ? name : name[..equals];
            if (argument[1] != '-' && Find(name) is null && UsageAdvice.IsShortOptions(name, _options)
                && name[..^1].Select(letter => Find(letter.ToString())!).ToList() is var flags
                && flags.TrueForAll(static flag => flag.Kind == OptionKind.Boolean))
            {
                // Short options combine, as in -rQ. The last one may take a value.
                flags.ForEach(flag => _given[flag] = ["true"]);
                name = name[^1..];
            }

            var option = Find(name);
            if (option is null && name.Length > 0)
                Unknown ??= (i, name);
            if (option is null && Arguments.Count > 0)
            {
                Arguments.Add(argument);
                continue;
            }

            if (name.Length == 0 || name[0] is '-' or '=')
            {
                Error = "bad flag syntax: " + argument;
                Explanation = $"\"{argument}\" is no option. An option has one or two dashes and a name, such as --help.";
                return;
            }

            if (option is null)
            {
                Error = "flag provided but not defined: -" + name;
                return;
            }

            if (option.Kind == OptionKind.Boolean)
            {
                value ??= "true";
                if (option.Validate(value) is { } wrong)
                {
                    Error = $"invalid boolean value {GoQuote.Quote(value)} for -{name}: {wrong}";
                    Explanation = UsageAdvice.ForValue(option, name, value);
                    return;
                }
            }
            else
            {
                if (value is null)
                {
                    if (++i >= arguments.Count)
                    {
                        Error = "flag needs an argument: -" + name;
                        Explanation = $"{UsageAdvice.Dash(name)} needs a value ({option.Usage.Replace("`", "", StringComparison.Ordinal)}).";
                        return;
                    }

                    value = arguments[i];
                }

                value = option.WithUnit(value);
                if (option.Validate(value) is { } wrong)
                {
                    Error = $"invalid value {GoQuote.Quote(value)} for flag -{name}: {wrong}";
                    Explanation = UsageAdvice.ForValue(option, name, value);
                    return;
                }
            }

            if (fromCommandLine.Add(option))
                _given[option] = [];
            _given[option].Add(value);
        }
    }
}
