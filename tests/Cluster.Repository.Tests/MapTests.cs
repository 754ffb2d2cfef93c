using System.Text.RegularExpressions;

namespace Cluster.Repository.Tests;

/// <summary>Compares the tables in the READMEs of the source folders with what those folders contain.</summary>
public sealed class MapTests
{
    [Theory]
    [InlineData("services")]
    [InlineData("libs")]
    public void The_readme_of_a_folder_has_one_line_for_each_project(string folder)
    {
        var projects = RepositoryFiles.In(folder).Where(static file => Path.GetExtension(file) == ".csproj")
            .Select(file => Path.GetRelativePath(folder, Path.GetDirectoryName(file)!));

        Assert.Equal(projects.Order(), ReadRows(folder).Order());
    }

    [Fact]
    public void The_readme_of_the_contracts_has_one_line_for_each_contract_and_each_protocol()
    {
        const string Contracts = "protos/ipfscluster";
        var files = RepositoryFiles.In(Contracts).Select(static file => Path.GetRelativePath(Contracts, file));
        var protocols = RepositoryFiles.In("services").Concat(RepositoryFiles.In("libs"))
            .Where(static file => Path.GetExtension(file) == ".cs")
            .SelectMany(static file => Regex.Matches(RepositoryFiles.Read(file), "\"/cluster-micro/([a-z-]+)/"))
            .Select(static match => match.Groups[1].Value).Distinct();

        Assert.Equal(files.Concat(protocols).Order(), ReadRows("protos").Order());
    }

    private static IEnumerable<string> ReadRows(string folder) =>
        Regex.Matches(RepositoryFiles.Read($"{folder}/README.md"), @"^\| `([^`]+)` \|", RegexOptions.Multiline)
            .Select(static match => match.Groups[1].Value);
}
