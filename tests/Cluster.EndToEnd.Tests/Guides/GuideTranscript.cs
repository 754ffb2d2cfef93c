using System.Text;
using System.Text.RegularExpressions;

namespace Cluster.EndToEnd.Tests.Guides;

/// <summary>The commands that a reader has typed, with their output in the notation of the pages.</summary>
internal sealed partial class GuideTranscript
{
    private readonly StringBuilder _text = new();

    /// <summary>The commands whose output or exit code is not that of the page.</summary>
    public List<string> Differences { get; } = [];

    /// <summary>Returns the text of a command, with each abbreviation replaced by the word that the reader would copy.</summary>
    public string Complete(Guide.Command command) => Abbreviation().Replace(command.Text, match =>
    {
        var beginning = match.Groups["beginning"].Value;
        var word = Regex.Match(_text.ToString(), Regex.Escape(beginning) + @"[\w-]+", RegexOptions.RightToLeft);
        Assert.True(word.Success, $"no earlier output has a word that begins with {beginning}");
        return word.Value;
    });

    /// <summary>Records the result of a command, and compares it with the page.</summary>
    public void Add(Guide.Command command, int exitCode, string output)
    {
        output = Screen.Render(output);
        _text.Append($"{command.Machine}$ {command.Text}\n{output}");
        if (exitCode != 0 != command.Fails || !Screen.Matches(command.Output, output))
            Differences.Add($"$ {command.Text}\nThe page shows:\n{command.Output}It exited with {exitCode} and printed:\n{output}");
    }

    /// <summary>Writes the transcript to <c>.test/guides</c>, from where an author can copy new output.</summary>
    public Task SaveAsync(Guide guide, GuidePart part, string mode = "crdt")
    {
        var folder = Directory.CreateDirectory(Path.Combine(RepositoryPaths.Root, ".test", "guides")).FullName;
        var name = Path.ChangeExtension(guide.Name.Replace('/', '-'), $"{part}{(mode == "crdt" ? "" : $".{mode}")}.txt".ToLowerInvariant());
        return File.WriteAllTextAsync(Path.Combine(folder, name), _text.ToString());
    }

    [GeneratedRegex(@"(?<beginning>[\w-]+)\.\.\.")]
    private static partial Regex Abbreviation();
}
