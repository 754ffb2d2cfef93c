using Cluster.EndToEnd.Tests.Setup;

namespace Cluster.EndToEnd.Tests.Guides;

/// <summary>Types the commands of each guide as they stand, beside real Kubo, and compares their output with the page.</summary>
public sealed class GuideTests
{
    private static readonly string Folder = Path.Combine(RepositoryPaths.Root, "docs");

    public static TheoryData<string> QuickGuides => ListGuides(isSlow: false);

    public static TheoryData<string> SlowGuides => ListGuides(isSlow: true);

    [MachineTheory]
    [MemberData(nameof(QuickGuides))]
    public Task The_commands_of_a_guide_print_what_it_shows(string page) => FollowAsync(page);

    [MachineTheory]
    [Trait("Category", "Long")]
    [MemberData(nameof(SlowGuides))]
    public Task The_commands_of_a_slow_guide_print_what_it_shows(string page) => FollowAsync(page);

    [Theory]
    [InlineData("a  12D3KooWabc 2026-01-02 03:04:05\nb", "b\na 12D3KooWxyz 2027-11-12 13:14:15", true)]
    [InlineData("holder ...\n...", "holder two\nmore", true)]
    [InlineData("added Qmabc", "added Qmabd", false)]
    [InlineData("a", "a\nan error", false)]
    [InlineData("a\na", "a", false)]
    [InlineData("", "an error", false)]
    public void Output_may_differ_only_in_ids_times_order_and_marked_places(string shown, string actual, bool matches) =>
        Assert.Equal(matches, Screen.Matches(shown, actual));

    private static TheoryData<string> ListGuides(bool isSlow) =>
    [
        .. Directory.EnumerateFiles(Folder, "*.md", SearchOption.AllDirectories)
            .Select(static file => Path.GetRelativePath(Folder, file))
            .Where(page => Read(page) is { Steps.Count: > 0, NeedsContainers: false } guide && guide.IsSlow == isSlow)
            .Order(StringComparer.Ordinal),
    ];

    private static Guide Read(string page) => Guide.Parse(page, File.ReadAllText(Path.Combine(Folder, page)));

    private static async Task FollowAsync(string page)
    {
        await using var reader = await GuideFixture.CreateAsync();
        try
        {
            foreach (var step in Read(page).Steps)
                await reader.TakeAsync(step);
        }
        finally
        {
            var folder = Directory.CreateDirectory(Path.Combine(RepositoryPaths.Root, ".test", "guides")).FullName;
            await File.WriteAllTextAsync(Path.Combine(folder, Path.ChangeExtension(page.Replace('/', '-'), "txt")), reader.Transcript);
        }

        Assert.True(reader.Differences.Count == 0, string.Join('\n', reader.Differences));
    }
}
