using Markdig;
using Markdig.Extensions.AutoIdentifiers;
using Markdig.Renderers.Html;
using Markdig.Syntax;
using Markdig.Syntax.Inlines;

namespace Cluster.Repository.Tests;

/// <summary>Checks the links between the Markdown pages, with the anchors that GitHub gives to their headings.</summary>
public sealed class ManualLinkTests
{
    private static readonly MarkdownPipeline Pipeline =
        new MarkdownPipelineBuilder().UsePipeTables().UseAutoIdentifiers(AutoIdentifierOptions.GitHub).Build();

    private static readonly Dictionary<string, MarkdownDocument> Pages = RepositoryFiles.In("")
        .Where(static file => file.EndsWith(".md", StringComparison.Ordinal))
        .ToDictionary(static file => file, static file => Markdown.Parse(RepositoryFiles.Read(file), Pipeline));

    [Fact]
    public void Every_link_leads_to_a_file_and_to_a_heading_that_exist()
    {
        var links = Pages.Keys.SelectMany(static page => GetLinks(page).Select(link => (Page: page, Link: link))).ToArray();
        var broken = links.Where(static link => !Exists(link.Page, link.Link)).Select(static link => $"{link.Page}: {link.Link}").ToArray();

        Assert.NotEmpty(links);
        Assert.True(broken.Length == 0, $"these links lead nowhere:\n{string.Join('\n', broken)}");
    }

    [Fact]
    public void The_index_lists_every_page_of_the_manual()
    {
        const string Index = "docs/README.md";
        var listed = GetLinks(Index).Select(static link => Resolve(Index, link)).Append(Index);

        Assert.Empty(Pages.Keys.Where(static page => page.StartsWith("docs/", StringComparison.Ordinal)).Except(listed));
    }

    [Theory]
    [InlineData("docs/README.md#the-manual", true)]
    [InlineData("#try-it", true)]
    [InlineData("docs/README.md#no-such-heading", false)]
    [InlineData("docs/no-such-page", false)]
    public void A_link_exists_only_if_its_file_and_its_heading_do(string link, bool exists) =>
        Assert.Equal(exists, Exists("README.md", link));

    private static IEnumerable<string> GetLinks(string page) => Pages[page].Descendants<LinkInline>()
        .Select(static link => link.Url ?? "")
        .Where(static url => !url.Contains("://", StringComparison.Ordinal));

    private static bool Exists(string page, string link)
    {
        var file = Resolve(page, link);
        if (link.Split('#') is not [_, var anchor])
            return Path.Exists(Path.Combine(RepositoryFiles.Root, file));
        return Pages.TryGetValue(file, out var target)
            && target.Descendants<HeadingBlock>().Any(heading => heading.GetAttributes().Id == anchor);
    }

    private static string Resolve(string page, string link)
    {
        var path = link.Split('#')[0];
        return path.Length == 0
            ? page
            : Path.GetRelativePath(RepositoryFiles.Root, Path.Combine(RepositoryFiles.Root, Path.GetDirectoryName(page)!, path));
    }
}
