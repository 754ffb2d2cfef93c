using System.Text.RegularExpressions;

namespace Cluster.EndToEnd.Tests.Guides;

/// <summary>A page of the manual as the steps that its reader takes. tests/README.md describes the notation.</summary>
internal sealed partial record Guide(string Name, IReadOnlyList<Guide.Step> Steps)
{
    private static readonly string Folder = Path.Combine(RepositoryPaths.Root, "docs");

    /// <summary>Returns the pages that have commands in passages of one kind.</summary>
    public static IEnumerable<Guide> List(GuidePart part) => Directory.EnumerateFiles(Folder, "*.md", SearchOption.AllDirectories)
        .Select(static file => Path.GetRelativePath(Folder, file))
        .Order(StringComparer.Ordinal)
        .Select(Read)
        .Where(guide => guide.GetSteps(part).OfType<Command>().Any());

    /// <param name="name">The path of the page below <c>docs</c>.</param>
    public static Guide Read(string name) => Read(name, "crdt");

    /// <summary>Reads a page without the passages that are only for the other consensus mode.</summary>
    public static Guide Read(string name, string mode) => Parse(name, File.ReadAllText(Path.Combine(Folder, name)), mode);

    public static Guide Parse(string name, string page, string mode = "crdt")
    {
        List<Step> steps = [];
        var part = GuidePart.Quick;
        var applies = true;
        foreach (var item in Item().Matches(page).Select(static match => match.Groups))
        {
            var verb = item["verb"].Value;
            var language = item["language"].Value;
            var text = item["text"].Value;
            if (Enum.TryParse<GuidePart>(verb, ignoreCase: true, out var next))
                part = next;
            else if (verb is "crdt" or "raft" or "both")
                applies = verb == mode || verb == "both";
            else if (!applies)
                continue;
            else if (verb.Length > 0)
                steps.Add(new Instruction(part, verb, item["arguments"].Value.Trim()));
            else if (language == "console")
                steps.AddRange(ParseCommands(part, text, fails: steps is [.., Instruction { Verb: "fails" }]));
            else if (language == "json" && steps is [.., Instruction { Verb: "configure" } configure])
                steps[^1] = new Settings(part, configure.Arguments.Split(' '), text);
            else if (steps is [.., Instruction { Verb: "save" } save] && save.Arguments.Split(' ') is [var machine, var path])
                steps[^1] = new SavedFile(part, machine, path, text);
        }

        return new Guide(name, steps);
    }

    /// <summary>Wraps a command so that variables last in a file from one command to the next, as they do in the reader's shell.</summary>
    public static string KeepVariables(string file, string command) =>
        $"set +e -a; [ ! -e {file} ] || . {file}\n{command}\ncode=$?; export -p >{file}; exit $code";

    public IEnumerable<Step> GetSteps(params GuidePart[] parts) => Steps.Where(step => parts.Contains(step.Part));

    private static IEnumerable<Command> ParseCommands(GuidePart part, string block, bool fails)
    {
        var prompts = Prompt().Matches(block);
        Assert.True(prompts is [{ Index: 0 }, ..], $"a console block must begin with a prompt:\n{block}");
        for (var i = 0; i < prompts.Count; i++)
        {
            var prompt = prompts[i];
            var output = block[(prompt.Index + prompt.Length)..(i + 1 < prompts.Count ? prompts[i + 1].Index : block.Length)];
            var machine = prompt.Groups["machine"].Value;
            yield return new Command(part, machine.Length > 0 ? machine : "one", prompt.Groups["text"].Value, output, fails);
        }
    }

    [GeneratedRegex(@"^<!-- test: (?<verb>\w+)(?<arguments>.*) -->$|^```(?<language>\w*)\n(?<text>(?s:.*?))^```", RegexOptions.Multiline)]
    private static partial Regex Item();

    // A backslash continues a command on the next line.
    [GeneratedRegex(@"^(?<machine>[a-z]*)\$ (?<text>(.*\\\n)*.*)\n", RegexOptions.Multiline)]
    private static partial Regex Prompt();

    internal abstract record Step(GuidePart Part);

    /// <summary>A command with the output that the page shows.</summary>
    internal sealed record Command(GuidePart Part, string Machine, string Text, string Output, bool Fails) : Step(Part);

    /// <summary>An addition to the <c>service.json</c> of some machines.</summary>
    internal sealed record Settings(GuidePart Part, string[] Machines, string Json) : Step(Part);

    /// <summary>Text that the reader adds to a file.</summary>
    internal sealed record SavedFile(GuidePart Part, string Machine, string Path, string Text) : Step(Part)
    {
        public string Script => $"cat >>{Path} <<'END'\n{Text}END";
    }

    /// <summary>An action that the page describes in words, such as switching a machine off.</summary>
    internal sealed record Instruction(GuidePart Part, string Verb, string Arguments) : Step(Part);
}
