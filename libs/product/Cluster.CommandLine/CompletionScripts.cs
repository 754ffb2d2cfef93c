using System.Text;

namespace Cluster.CommandLine;

/// <summary>Creates completion scripts for shells from the commands and options of a program.</summary>
internal static class CompletionScripts
{
    /// <summary>Returns the script for a shell; null if the shell is unknown.</summary>
    public static string? Create(CommandLineApplication program, string shell) => shell switch
    {
        "bash" => Bash(program),
        "zsh" => Zsh(program),
        "fish" => Fish(program),
        _ => null,
    };

    /// <summary>A command with the words that lead to it, such as <c>" pin add"</c>; the program itself has none.</summary>
    private sealed record Level(string Path, IReadOnlyList<Command> Commands, IReadOnlyList<Option> Options);

    private static IEnumerable<Level> Levels(CommandLineApplication program)
    {
        yield return new(string.Empty, Visible(program.Commands), Visible(Help.GetOptions(program)));
        foreach (var level in program.Commands.SelectMany(command => Levels(string.Empty, command)))
            yield return level;
    }

    private static IEnumerable<Level> Levels(string parent, Command command)
    {
        var path = parent + " " + command.Name;
        yield return new(path, Visible(command.Subcommands), Visible([.. command.Options, Help.HelpOption]));
        foreach (var level in command.Subcommands.SelectMany(sub => Levels(path, sub)))
            yield return level;
    }

    private static Command[] Visible(IReadOnlyList<Command> commands) => [.. commands.Where(static command => !command.Hidden)];

    private static Option[] Visible(IReadOnlyList<Option> options) => [.. options.Where(static option => !option.Hidden)];

    private static string Function(CommandLineApplication program) => "_" + program.Name.Replace('-', '_');

    private static string Bash(CommandLineApplication program)
    {
        var levels = Levels(program).ToArray();
        var script = new StringBuilder();
        script.Append($"# bash completion for {program.Name}: source <({program.Name} completion bash)\n{Function(program)}() {{\n");
        script.Append("  local at= known= word i\n  for ((i = 1; i < COMP_CWORD; i++)); do\n    word=${COMP_WORDS[i]}\n    case \"$at $word\" in\n");
        script.Append($"      {string.Join(" | ", levels.Skip(1).Select(static level => $"'{level.Path}'"))}) at=\"$at $word\" ;;\n    esac\n  done\n  case \"$at\" in\n");
        foreach (var level in levels)
        {
            var words = level.Commands.Select(static command => command.Name).Concat(level.Options.SelectMany(static option => option.Names).Select(UsageAdvice.Dash));
            script.Append($"    '{level.Path}') known='{string.Join(' ', words)}' ;;\n");
        }

        // Where nothing matches, bash completes names of files.
        script.Append("  esac\n  COMPREPLY=($(compgen -W \"$known\" -- \"${COMP_WORDS[COMP_CWORD]}\"))\n}\n");
        return script.Append($"complete -o default -F {Function(program)} {program.Name}\n").ToString();
    }

    private static string Zsh(CommandLineApplication program)
    {
        // The name of the file that zsh loads it from: of the package, or of the user.
        var function = "_" + program.Name;
        var levels = Levels(program).ToArray();
        var script = new StringBuilder();
        script.Append($"#compdef {program.Name}\n# zsh completion: source <({program.Name} completion zsh)\n{function}() {{\n");
        script.Append("  local at= word\n  local -a known options\n  for word in ${words[2,CURRENT-1]}; do\n    case \"$at $word\" in\n");
        script.Append($"      ({string.Join('|', levels.Skip(1).Select(static level => $"'{level.Path}'"))}) at=\"$at $word\" ;;\n    esac\n  done\n  case \"$at\" in\n");
        foreach (var level in levels)
        {
            var commands = level.Commands.Select(static command => Described(command.Name, command.Usage));
            var options = level.Options.SelectMany(static option => option.Names.Select(name => Described(UsageAdvice.Dash(name), option.Usage)));
            script.Append($"    ('{level.Path}') known=({string.Join(' ', commands)}) options=({string.Join(' ', options)}) ;;\n");
        }

        script.Append("  esac\n  if [[ $PREFIX == -* ]]; then _describe -o option options\n");
        script.Append("  elif (( $#known )); then _describe command known\n  else _files\n  fi\n}\n");
        // In a folder of $fpath the file is the function's body.
        return script.Append($"if [[ $funcstack[1] == {function} ]]; then {function} \"$@\"; else compdef {function} {program.Name}; fi\n").ToString();

        static string Described(string name, string usage) => Quoted($"{name}:{FirstLine(usage).Replace(":", "\\:", StringComparison.Ordinal)}");
    }

    private static string Fish(CommandLineApplication program)
    {
        var script = new StringBuilder($"# fish completion: {program.Name} completion fish | source\n");
        foreach (var level in Levels(program))
        {
            var path = level.Path.Split(' ', StringSplitOptions.RemoveEmptyEntries);
            var condition = path.Length == 0
                ? "__fish_use_subcommand"
                : string.Join("; and ", path.Select(static word => $"__fish_seen_subcommand_from {word}"));
            var inside = level.Commands.Count > 0 && path.Length > 0
                ? $"{condition}; and not __fish_seen_subcommand_from {string.Join(' ', level.Commands.Select(static command => command.Name))}"
                : condition;
            var start = $"complete -c {program.Name} -n ";
            foreach (var command in level.Commands)
                script.Append($"{start}{Quoted(inside)} -f -a {command.Name} -d {Quoted(FirstLine(command.Usage))}\n");
            foreach (var option in level.Options)
            {
                var names = string.Concat(option.Names.Select(static name => name.Length == 1 ? $" -s {name}" : $" -l {name}"));
                script.Append($"{start}{Quoted(inside)}{names}{(option.Kind == OptionKind.Boolean ? "" : " -r")} -d {Quoted(FirstLine(option.Usage))}\n");
            }
        }

        return script.ToString();
    }

    private static string FirstLine(string usage) => usage.Split('\n')[0].Replace("`", string.Empty, StringComparison.Ordinal);

    private static string Quoted(string text) => $"'{text.Replace("'", "'\\''", StringComparison.Ordinal)}'";
}
