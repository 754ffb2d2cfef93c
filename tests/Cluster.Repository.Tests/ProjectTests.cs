using System.Xml.Linq;

namespace Cluster.Repository.Tests;

public sealed class ProjectTests
{
    [Fact]
    public void Every_package_version_is_used_by_a_project()
    {
        var versions = Items(["Directory.Packages.props"], "PackageVersion").Select(static item => item.Name).ToArray();
        var used = Items(RepositoryFiles.Projects, "PackageReference").Select(static item => item.Name).ToHashSet(StringComparer.OrdinalIgnoreCase);
        Assert.NotEmpty(versions);
        Assert.DoesNotContain(versions, name => !used.Contains(name));
    }

    [Fact]
    public void No_service_references_the_project_of_another()
    {
        var references = ReferencesIn("services");
        Assert.NotEmpty(references);
        Assert.DoesNotContain(references, static r => r.Target.StartsWith("services/", StringComparison.Ordinal) && Service(r.Target) != Service(r.File));
    }

    [Theory]
    [InlineData("libs")]
    [InlineData("libs/general")]
    public void Libraries_reference_nothing_outside_their_folder(string folder)
    {
        var references = ReferencesIn(folder);
        Assert.NotEmpty(references);
        Assert.DoesNotContain(references, r => !r.Target.StartsWith(folder + "/", StringComparison.Ordinal));
    }

    private static (string File, string Target)[] ReferencesIn(string folder) =>
        Items(RepositoryFiles.In(folder).Where(static path => path.EndsWith(".csproj", StringComparison.Ordinal)), "ProjectReference")
            .Select(static item => (item.File, Target: Path.GetRelativePath(
                RepositoryFiles.Root, Path.GetFullPath(item.Name.Replace('\\', '/'), Path.Combine(RepositoryFiles.Root, Path.GetDirectoryName(item.File)!)))))
            .ToArray();

    private static string Service(string path) => path.Split('/')[1];

    private static IEnumerable<(string File, string Name)> Items(IEnumerable<string> files, string kind) =>
        from file in files
        from item in XDocument.Parse(RepositoryFiles.Read(file)).Descendants(kind)
        let names = item.Attribute("Include")?.Value
        where names is not null
        from name in names.Split(';', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries)
        select (file, name);
}
