using System.Text.RegularExpressions;
using Cluster.EndToEnd.Tests.Guides;

namespace Cluster.Deployment.Tests;

/// <summary>Types the commands of the guides for Docker Compose, and compares their output with the page.</summary>
[Trait("Category", "Long")]
[Collection(nameof(Containers))]
public sealed partial class ContainerGuideTests(Containers containers, ComposeFixture compose)
    : IClassFixture<ComposeFixture>, IAsyncLifetime
{
    private readonly string _project = $"test{Guid.NewGuid():N}"[..16];

    public ValueTask InitializeAsync() => ValueTask.CompletedTask;

    public async ValueTask DisposeAsync()
    {
        foreach (var file in (string[])["compose.yaml", "deploy/compose-services.yaml"])
            await compose.RunAsync(_project, file, ["down", "--volumes", "--timeout", "5"]);
    }

    [ContainerFact]
    public Task The_commands_of_the_guide_print_what_it_shows() => GuideReader.CheckAsync(
        GuidePart.Compose, async (_, command) => await compose.TypeAsync(_project, await UsePublishedPortAsync(command)));

    [GeneratedRegex(@"127\.0\.0\.1:(?<port>\d+)")]
    private static partial Regex Address();

    /// <summary>The ports of the page may be in use on this machine, so the fixture has the system choose others.</summary>
    private async Task<string> UsePublishedPortAsync(string command)
    {
        if (Address().Match(command) is not { Success: true } address)
            return command;
        var published = await containers.PodmanAsync("port", $"{_project}-cluster0-1", $"{address.Groups["port"].Value}/tcp");
        return command.Replace(address.Value, published.Trim(), StringComparison.Ordinal);
    }
}
