using System.Text.RegularExpressions;
using Cluster.EndToEnd.Tests.Guides;
using Markdig;
using Markdig.Syntax;

namespace Cluster.Repository.Tests;

/// <summary>Checks that the guides have commands only where the tests of the guides find them. There are no exceptions.</summary>
public sealed partial class GuideBlockTests
{
    private static readonly string[] Folders = ["start", "content", "operate", "share", "clients"];

    /// <summary>The languages of blocks that hold a file, code or output.</summary>
    private static readonly string[] OtherLanguages = ["caddyfile", "ini", "js", "json", "nginx", "text"];

    [Fact]
    public void A_test_types_every_command_of_every_guide()
    {
        string[] pages = [.. Folders.SelectMany(static folder => RepositoryFiles.In($"docs/{folder}"))];
        string[] untyped = [.. pages.SelectMany(static page => FindUntyped(RepositoryFiles.Read(page)).Select(line => $"{page}:{line}"))];

        Assert.NotEmpty(pages);
        Assert.True(
            untyped.Length == 0,
            $"no test types these blocks. Write commands as an unindented console block with prompts:\n{string.Join('\n', untyped)}");
    }

    [Theory]
    [InlineData("```console\n$ ls\nfile\ntwo$ ls\n```\n", true)]
    [InlineData("```json\n{}\n```\n", true)]
    [InlineData("```sh\nls\n```\n", false)]
    [InlineData("```\nls\n```\n", false)]
    [InlineData("Run:\n\n    ls\n", false)]
    [InlineData("```text\n$ ls\n```\n", false)]
    [InlineData("```text\nipfs-cluster-ctl id\n```\n", false)]
    [InlineData("- Run:\n\n  ```console\n  $ ls\n  ```\n", false)]
    [InlineData("~~~console\n$ ls\n~~~\n", false)]
    public void Commands_pass_only_in_a_block_that_the_tests_read(string page, bool passes) =>
        Assert.Equal(passes, !FindUntyped(page).Any());

    /// <summary>Returns the line numbers of the blocks that may hold commands and that the parser of the guides leaves out.</summary>
    private static IEnumerable<int> FindUntyped(string page) => Markdown.Parse(page).Descendants<CodeBlock>()
        .Where(block => (block as FencedCodeBlock)?.Info is var language && language == "console"
            ? Guide.Parse("", page[(block.Span.Start - block.Column)..(block.Span.End + 1)]).Steps.Count == 0
            : !OtherLanguages.Contains(language) || CommandLine().IsMatch(block.Lines.ToString()))
        .Select(static block => block.Line + 1);

    [GeneratedRegex(@"^\s*([a-z]*\$|\./\S+|ipfs[\w-]*|curl|docker|kubectl|systemctl|sudo) ", RegexOptions.Multiline)]
    private static partial Regex CommandLine();
}
