using System.Text.RegularExpressions;

namespace Cluster.EndToEnd.Tests.Guides;

/// <summary>A page of the manual as the steps that its reader takes. docs/internals/developing.md describes the notation.</summary>
internal sealed partial record Guide(string Name, IReadOnlyList<Guide.Step> Steps)
{
    public bool IsSlow => Has("slow");

    /// <summary>Whether the page is left to the tests of deploy/, which have a container engine.</summary>
    public bool NeedsContainers => Has("containers");

    public static Guide Parse(string name, string page)
    {
        List<Step> steps = [];
        foreach (var part in Part().Matches(page).Select(static match => match.Groups))
        {
            if (part["verb"].Success)
                steps.Add(new Instruction(part["verb"].Value, part["arguments"].Value.Trim()));
            else if (part["language"].Value == "console")
                steps.AddRange(ParseCommands(part["text"].Value, fails: steps is [.., Instruction { Verb: "fails" }]));
            else if (part["language"].Value == "json" && steps is [.., Instruction { Verb: "configure" } configure])
                steps[^1] = new Settings(configure.Arguments.Split(' '), part["text"].Value);
            else if (steps is [.., Instruction { Verb: "save" } save] && save.Arguments.Split(' ') is [var machine, var path])
                steps[^1] = new SavedFile(machine, path, part["text"].Value);
        }

        return new Guide(name, steps);
    }

    private bool Has(string verb) => Steps.OfType<Instruction>().Any(step => step.Verb == verb);

    private static IEnumerable<Command> ParseCommands(string block, bool fails)
    {
        var prompts = Prompt().Matches(block);
        Assert.True(prompts is [{ Index: 0 }, ..], $"a console block must begin with a prompt:\n{block}");
        for (var i = 0; i < prompts.Count; i++)
        {
            var prompt = prompts[i];
            var output = block[(prompt.Index + prompt.Length)..(i + 1 < prompts.Count ? prompts[i + 1].Index : block.Length)];
            var machine = prompt.Groups["machine"].Value;
            yield return new Command(machine.Length > 0 ? machine : "one", prompt.Groups["text"].Value, output, fails);
        }
    }

    [GeneratedRegex(@"^<!-- test: (?<verb>\w+)(?<arguments>.*) -->$|^```(?<language>\w*)\n(?<text>(?s:.*?))^```", RegexOptions.Multiline)]
    private static partial Regex Part();

    // A backslash continues a command on the next line.
    [GeneratedRegex(@"^(?<machine>[a-z]*)\$ (?<text>(.*\\\n)*.*)\n", RegexOptions.Multiline)]
    private static partial Regex Prompt();

    internal abstract record Step;

    /// <summary>A command with the output that the page shows.</summary>
    internal sealed record Command(string Machine, string Text, string Output, bool Fails) : Step;

    /// <summary>An addition to the <c>service.json</c> of some machines.</summary>
    internal sealed record Settings(string[] Machines, string Json) : Step;

    /// <summary>Text that the reader adds to a file.</summary>
    internal sealed record SavedFile(string Machine, string Path, string Text) : Step;

    /// <summary>An action that the page describes in words, such as switching a machine off.</summary>
    internal sealed record Instruction(string Verb, string Arguments) : Step;
}
