using System.Text;
using System.Text.RegularExpressions;
using Cluster.EndToEnd.Tests.Guides;

namespace Cluster.Deployment.Tests;

/// <summary>Types the commands of the guide for containers, and compares their output with the page.</summary>
[Trait("Category", "Long")]
[Collection(nameof(Containers))]
public sealed partial class ContainerGuideTests(Containers containers, ComposeFixture compose)
    : IClassFixture<ComposeFixture>, IAsyncLifetime
{
    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(3);

    private readonly string _project = $"test{Guid.NewGuid():N}"[..16];

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync()
    {
        foreach (var file in (string[])["compose.yaml", "deploy/compose-services.yaml"])
            await compose.RunAsync(_project, file, ["down", "--volumes", "--timeout", "5"]);
    }

    [ContainerFact]
    public async Task The_commands_of_the_guide_print_what_it_shows()
    {
        var page = await File.ReadAllTextAsync(Path.Combine(RepositoryPaths.Root, "docs", "operate", "containers.md"));
        var (transcript, differs) = (new StringBuilder(), false);
        foreach (var step in Guide.Parse("containers.md", page).Steps)
        {
            if (step is Guide.Instruction { Verb: "wait" } wait)
                await WaitAsync(wait.Arguments.Split(' ', 2)[1]);
            if (step is not Guide.Command command)
                continue;
            var (code, output, _) = await compose.TypeAsync(_project, await UsePublishedPortAsync(command.Text));
            var matches = code == 0 && Screen.Matches(command.Output, Screen.Render(output));
            differs |= !matches;
            transcript.Append($"$ {command.Text}\n{output}").Append(matches ? "" : $"\n(this differs; the exit code was {code})\n");
        }

        var folder = Directory.CreateDirectory(Path.Combine(RepositoryPaths.Root, ".test", "guides")).FullName;
        await File.WriteAllTextAsync(Path.Combine(folder, "operate-containers.txt"), transcript.ToString());
        Assert.False(differs || transcript.Length == 0, transcript.ToString());
    }

    [GeneratedRegex(@"127\.0\.0\.1:(?<port>\d+)")]
    private static partial Regex Address();

    private async Task WaitAsync(string command)
    {
        using var limit = new CancellationTokenSource(Timeout);
        while (await compose.TypeAsync(_project, command) is (not 0, var output, _))
        {
            Assert.False(limit.IsCancellationRequested, $"{command} still fails:\n{output}");
            await Task.Delay(500);
        }
    }

    /// <summary>The ports of the page may be in use on this machine, so the fixture has the system choose others.</summary>
    private async Task<string> UsePublishedPortAsync(string command)
    {
        if (Address().Match(command) is not { Success: true } address)
            return command;
        var published = await containers.PodmanAsync("port", $"{_project}-cluster0-1", $"{address.Groups["port"].Value}/tcp");
        return command.Replace(address.Value, published.Trim(), StringComparison.Ordinal);
    }
}
