using System.Text.RegularExpressions;

namespace Cluster.Repository.Tests;

/// <summary>Comments and pages refer only to documents that a clone of this repository has.</summary>
public sealed partial class DocumentReferenceTests
{
    [Fact]
    public void No_text_refers_to_a_document_that_a_clone_lacks()
    {
        // The examples below are no references.
        var files = RepositoryFiles.In("").Where(static file => IsText(file) && Path.GetFileName(file) != $"{nameof(DocumentReferenceTests)}.cs").ToArray();
        Assert.NotEmpty(files);
        var missing = files.SelectMany(static file => Missing(file, RepositoryFiles.Read(file))).ToArray();
        Assert.True(missing.Length == 0, $"say in place what these refer to, or leave the reference out:\n{string.Join('\n', missing)}");
    }

    [Theory]
    [InlineData("// Retried as in v1.1.6 (spec/behaviour.md 2.1).", "spec/behaviour.md")]
    [InlineData("/// <summary>Hashes (<c>../shared/design.md</c>).</summary>", "../shared")]
    [InlineData("x = 1; // see the design, section 6", "the design, section 6")]
    [InlineData("// See README.md and https://example.org/guide.md.", null)]
    [InlineData("var link = \"spec/behaviour.md\";", null)]
    public void A_reference_to_a_missing_document_is_found(string line, string? expected) =>
        Assert.Equal(expected is null ? [] : [$"libs/Any.cs:1: {expected}"], Missing("libs/Any.cs", line).Take(1));

    private static IEnumerable<string> Missing(string file, string text)
    {
        var number = 0;
        foreach (var line in text.Split('\n'))
        {
            number++;
            var prose = file.EndsWith(".cs", StringComparison.Ordinal) ? Comment().Match(line).Value : line;
            foreach (Match reference in Reference().Matches(prose))
            {
                var document = reference.Groups["page"];
                if (!document.Success || !Exists(file, document.Value))
                    yield return $"{file}:{number}: {reference.Value}";
            }
        }
    }

    private static bool Exists(string file, string document) =>
        File.Exists(Path.Combine(RepositoryFiles.Root, document))
        || File.Exists(Path.Combine(RepositoryFiles.Root, Path.GetDirectoryName(file)!, document));

    private static bool IsText(string path) =>
        Path.GetExtension(path) is "" or ".cs" or ".csproj" or ".md" or ".mjs" or ".props" or ".proto" or ".sh" or ".targets" or ".yaml" or ".yml";

    // A // that does not belong to an address.
    [GeneratedRegex("(?<!:)//.*")]
    private static partial Regex Comment();

    [GeneratedRegex(@"\.\./shared|\b[Tt]he design,? section \d+|\b[Dd]esign section|(?<![\w/:.-])(?<page>(?:[\w.-]+/)*[\w.-]+\.md)\b")]
    private static partial Regex Reference();
}
