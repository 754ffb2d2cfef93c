using System.Text.Json.Nodes;

namespace Cluster.Repository.Tests;

public sealed class NoticeTests
{
    [Fact]
    public void Every_package_in_the_web_console_is_named_in_the_notices()
    {
        var bundled = JsonNode.Parse(RepositoryFiles.Read("console/package-lock.json"))!["packages"]!.AsObject()
            .Where(item => item.Key.Length > 0 && item.Value!["dev"] is null && item.Value["peer"] is null)
            .Select(item => item.Key.Split("node_modules/")[^1])
            .ToArray();

        Assert.Contains("uplot", bundled);
        Assert.Empty(bundled.Except(RepositoryFiles.Read("deploy/THIRD-PARTY-NOTICES").Split([", ", "\n"], StringSplitOptions.None)));
    }

    [Fact]
    public void Every_package_in_the_executable_is_named_in_the_notices()
    {
        // A restore lists the packages of a project with all that they need. Those without libraries are tools of the build.
        var bundled = RepositoryFiles.Projects.Where(project => project.Split('/')[0] is "services" or "cli")
            .Select(project => Path.Combine(RepositoryFiles.Root, Path.GetDirectoryName(project)!, "obj", "project.assets.json"))
            .Where(File.Exists)
            .SelectMany(assets => JsonNode.Parse(File.ReadAllText(assets))!["targets"]![0]!.AsObject())
            .Where(item => (string?)item.Value!["type"] == "package" && (item.Value["runtime"] ?? item.Value["runtimeTargets"]) is not null)
            .Select(item => item.Key.Split('/')[0])
            // The executable has these from ASP.NET Core.
            .Where(name => !name.StartsWith("Microsoft.Extensions.", StringComparison.Ordinal))
            .ToArray();

        Assert.Contains("libsodium", bundled);
        Assert.Empty(bundled.Except(RepositoryFiles.Read("deploy/THIRD-PARTY-NOTICES").Split([", ", "\n"], StringSplitOptions.None)));
    }
}
